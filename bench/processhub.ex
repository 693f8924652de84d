# Children moved between two nodes of ProcessHub on loopback. Compiled and run by processhub.sh.
#
# ProcessHub has no request that moves children. So twice as many start on one node, and a second
# one, whose hub runs already, is connected and takes about half of them.

defmodule Bench.Blob do
  use GenServer
  use ProcessHub.Strategy.Migration.HotSwap

  def start_link(bytes), do: GenServer.start_link(__MODULE__, bytes)

  def init(bytes) do
    Process.put(:began_ms, System.os_time(:millisecond))
    {:ok, {node(), :rand.bytes(bytes)}}
  end

  # Where its state was made, and when this instance began.
  def handle_call(:origin, _from, state),
    do: {:reply, {elem(state, 0), Process.get(:began_ms)}, state}
end

defmodule Bench.Node do
  alias ProcessHub.Strategy.Migration.{ColdSwap, HotSwap}

  @patience_ms 600_000
  @quiet_ms 2000

  def start_hub(mode) do
    {:ok, _} = Application.ensure_all_started(:logger)

    # The time limits are raised, so that a large move is not cut short.
    hot = %HotSwap{handover: true, retention: @patience_ms, child_migration_timeout: @patience_ms}

    hub = %ProcessHub{
      hub_id: :bench,
      migration_strategy: if(mode == "hot", do: hot, else: %ColdSwap{}),
      migr_base_timeout: @patience_ms,
      deadlock_recovery_timeout: @patience_ms
    }

    {:ok, supervisor} =
      Supervisor.start_link([ProcessHub.child_spec(hub)], strategy: :one_for_one)

    Process.unlink(supervisor)
  end

  def start_children(count, bytes) do
    for numbers <- Enum.chunk_every(1..count, 1000) do
      specs = for n <- numbers, do: %{id: "w-#{n}", start: {Bench.Blob, :start_link, [bytes]}}
      future = ProcessHub.start_children(:bench, specs, awaitable: true, timeout: @patience_ms)
      %{status: :ok} = ProcessHub.Future.await(future)
    end

    :ok
  end

  def children do
    Enum.filter(Process.list(), &(:proc_lib.translate_initial_call(&1) == {Bench.Blob, :init, 1}))
  end

  def origins, do: Enum.map(children(), &GenServer.call(&1, :origin))

  # The time runs from the connection until the last child has ended here and begun there.
  def move_to(target) do
    Enum.each(children(), &Process.monitor/1)
    start_ms = System.os_time(:millisecond)
    true = Node.connect(target)
    {origins, ended_ms} = await_rest(target, 0, start_ms)
    {nodes, began_ms} = Enum.unzip(origins)

    %{
      moved: length(nodes),
      kept: Enum.count(nodes, &(&1 == node())),
      ms: Enum.max([ended_ms | began_ms]) - start_ms
    }
  end

  # The target is asked only after a pause, which takes no processor time from the move.
  defp await_rest(target, ended, ended_ms) do
    receive do
      {:DOWN, _, :process, _, _} -> await_rest(target, ended + 1, System.os_time(:millisecond))
    after
      @quiet_ms ->
        origins =
          if ProcessHub.is_locked?(:bench),
            do: [],
            else: :erpc.call(target, __MODULE__, :origins, [])

        if ended > 0 and length(origins) == ended,
          do: {origins, ended_ms},
          else: await_rest(target, ended, ended_ms)
    end
  end
end

defmodule Bench do
  @switches [children: :integer, state: :integer, mode: :string, rounds: :integer]
  @defaults %{children: 10_000, state: 64, mode: "cold", rounds: 3}
  @patience_ms 900_000

  def main(argv) do
    {given, rest, invalid} = OptionParser.parse(argv, strict: @switches)
    options = Enum.into(given, @defaults)

    unless rest ++ invalid == [] and options.mode in ["cold", "hot"] and options.children >= 10 and
             options.state >= 0 and options.rounds > 0 do
      IO.puts(
        :stderr,
        "use --children N (10 or more), --state BYTES, --mode cold|hot, --rounds N"
      )

      System.halt(2)
    end

    consolidate()
    IO.puts("MODE\tMOVED\tWITH_STATE\tMS\tCHILDREN/S")

    for _ <- 1..options.rounds do
      %{moved: moved, kept: kept, ms: ms} = measure(options)
      IO.puts(Enum.join([options.mode, moved, kept, ms, div(moved * 1000, max(ms, 1))], "\t"))
    end
  end

  defp built, do: Path.dirname(:code.which(__MODULE__))

  # As Mix does for a release. Calls through protocols would be slower without it.
  defp consolidate do
    paths = [to_charlist(built()), :code.lib_dir(:elixir) ++ ~c"/ebin"]

    for protocol <- Protocol.extract_protocols(paths) do
      {:ok, code} = Protocol.consolidate(protocol, Protocol.extract_impls(protocol, paths))
      File.write!(Path.join(built(), "#{protocol}.beam"), code)
    end
  end

  defp measure(options) do
    {port, cookie} = {free_port(), Base.encode16(:crypto.strong_rand_bytes(16))}
    {source, _} = start_node(1, port, cookie, options.mode)
    {target, name} = start_node(2, port, cookie, options.mode)
    call(source, :start_children, [2 * options.children, options.state])
    result = call(source, :move_to, [name])
    Enum.each([source, target], &:peer.stop/1)
    result
  end

  defp free_port do
    {:ok, socket} = :gen_tcp.listen(0, ip: {127, 0, 0, 1})
    {:ok, port} = :inet.port(socket)
    :gen_tcp.close(socket)
    port
  end

  # With one port on two addresses no epmd is needed, which would stay behind.
  defp start_node(number, port, cookie, mode) do
    args =
      ~w(+P 4000000 -start_epmd false -erl_epmd_port #{port} -setcookie #{cookie}) ++
        ~w(-kernel inet_dist_use_interface {127,0,0,#{number}}) ++
        ["-pa", built(), "-pz" | :code.get_path()]

    {:ok, peer, name} =
      :peer.start_link(%{
        name: :bench,
        host: ~c"127.0.0.#{number}",
        longnames: true,
        connection: :standard_io,
        args: Enum.map(args, &to_charlist/1)
      })

    call(peer, :start_hub, [mode])
    {peer, name}
  end

  defp call(peer, function, args), do: :peer.call(peer, Bench.Node, function, args, @patience_ms)
end
