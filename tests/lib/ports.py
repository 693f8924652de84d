"""Reserves a TCP port of 127.0.0.1 for a server that starts later. As a program: prints one."""
import socket


def reserve():
    """A port that was only closed may be the kernel's next choice for someone else. This one is left in
    TIME_WAIT: for a minute only a server that asks for it by number, with SO_REUSEADDR, gets it."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        with socket.create_connection(server.getsockname()) as client:
            server.accept()[0].close()
            client.recv(1)
        return server.getsockname()[1]


if __name__ == "__main__":
    print(reserve())
