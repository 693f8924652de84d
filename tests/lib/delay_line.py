#!/usr/bin/env python3
"""A cable with a delay, for kernels without netem: delay_line.py TAP TAP FILE

Passes Ethernet frames between two existing tap devices, in order. FILE holds the delay of each
direction in milliseconds, and may be replaced at any time. A quarter of it is jitter.
"""
import collections
import fcntl
import os
import random
import select
import struct
import sys
import time

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000
FRAMES_MAX = 10000  # Further ones are lost, as in a switch.


def attach(name):
    fd = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(fd, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    return fd


def delay_s(path):
    with open(path, encoding="ascii") as file:
        return int(file.read()) / 1000 * random.uniform(0.75, 1)


def main():
    one, two = attach(sys.argv[1]), attach(sys.argv[2])
    other = {one: two, two: one}
    frames = collections.deque()
    while True:
        wait_s = max(0, frames[0][0] - time.monotonic()) if frames else None
        for fd in select.select([one, two], [], [], wait_s)[0]:
            frame = os.read(fd, 65536)
            if len(frames) < FRAMES_MAX:
                frames.append((time.monotonic() + delay_s(sys.argv[3]), other[fd], frame))
        while frames and frames[0][0] <= time.monotonic():
            os.write(*frames.popleft()[1:])


main()
