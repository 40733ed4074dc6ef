package io.concordkv.bench;

import io.concordkv.bench.report.TablePrinter;
import io.concordkv.proto.v1.Priority;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Runs [ContentionBench], and then measures the commit protocol with two keyspaces on three nodes.
///
/// Environment variables: SECONDS_PER (5 seconds for each figure), PREPARE (15 seconds of load
/// before, so that the JVM compiles the hot code), WORKLOADS (`clients` or `protocol`; both if
/// empty), BENCH_DIR.
public final class TransactionsBench {
  private static final String[] ONE = {"orders", "orders"};
  private static final String[] TWO = TransactionCalls.KEYSPACES.toArray(String[]::new);
  private static final int DEADLOCKS = 20;

  /// A multiple of the number of members.
  private static final int IDLE_ROUNDS = 9;

  private final TablePrinter table = new TablePrinter(System.out);
  private final TransactionCalls calls;
  private final double seconds;

  private TransactionsBench(TransactionCalls calls, double seconds) {
    this.calls = calls;
    this.seconds = seconds;
  }

  public static void main(String[] arguments) throws IOException {
    var environment = System.getenv();
    var only = environment.getOrDefault("WORKLOADS", "");
    if (!only.equals("protocol")) {
      new ContentionBench().run();
      System.out.println();
    }
    if (only.equals("clients")) {
      System.exit(0);
    }
    double seconds = Double.parseDouble(environment.getOrDefault("SECONDS_PER", "5"));
    double prepare = Double.parseDouble(environment.getOrDefault("PREPARE", "15"));
    try (var cluster = BenchCluster.ofThisBuild("transactions");
        var channels = cluster.connect(600)) {
      var calls = new TransactionCalls(channels);
      calls.createKeyspaces();
      new TransactionsBench(calls, seconds).run(prepare);
    }
    System.exit(0);
  }

  private void run(double prepare) {
    var _ =
        ClosedLoop.run(
            16,
            prepare,
            client -> {
              calls.put(client);
              calls.commit(client, Priority.NORMAL, ONE);
              calls.commit(client, Priority.NORMAL, TWO);
              calls.increment(client);
            });
    idle();
    parallel();
    hot();
    deadlock();
    overload();
  }

  /// One client asks the members one after the other, since both times depend on which shards that
  /// member leads.
  private void idle() {
    var puts = new ArrayList<ClosedLoop>();
    var commits = new ArrayList<ClosedLoop>();
    for (int round = 0; round < IDLE_ROUNDS; round++) {
      int client = round;
      double time = seconds / IDLE_ROUNDS;
      puts.add(ClosedLoop.run(1, time, _ -> calls.put(client)));
      commits.add(ClosedLoop.run(1, time, _ -> calls.commit(client, Priority.NORMAL, TWO)));
    }
    var put = ClosedLoop.joined(puts);
    var commit = ClosedLoop.joined(commits);
    print("1 client", "p50 of a transaction, ms", commit.millis(0.5), 2);
    print("", "p50 of a put, ms", put.millis(0.5), 2);
    print("", "ratio", commit.millis(0.5) / put.millis(0.5), 2);
  }

  private void parallel() {
    var one = ClosedLoop.run(100, seconds, client -> calls.commit(client, Priority.NORMAL, ONE));
    var two = ClosedLoop.run(100, seconds, client -> calls.commit(client, Priority.NORMAL, TWO));
    print("100 clients, no conflicts", "transactions/s", two.rate(), 0);
    print("", "transactions/s within one shard", one.rate(), 0);
    print("", "ratio, %", 100 * two.rate() / one.rate(), 0);
  }

  private void hot() {
    for (int clients : List.of(1, 8, 32)) {
      var hot = ClosedLoop.run(clients, seconds, calls::increment);
      var load = clients + (clients == 1 ? " client" : " clients") + ", two hot keys";
      print(load, "transactions/s", hot.rate(), 0);
      print("", "slowest, ms", hot.millis(1), 0);
    }
  }

  /// Two clients lock a, b and b, a.
  private void deadlock() {
    var a = List.of(TransactionCalls.key("orders", "a"));
    var b = List.of(TransactionCalls.key("shipping", "b"));
    double slowest = 0;
    var reason = "";
    for (int i = 0; i < DEADLOCKS; i++) {
      var first = calls.lock(0, null, a, List.of()).getRank();
      var second = calls.lock(1, null, b, List.of()).getRank();
      var failures = new ConcurrentLinkedQueue<StatusRuntimeException>();
      long start = System.nanoTime();
      var ends = new ConcurrentLinkedQueue<Long>();
      var other =
          Thread.startVirtualThread(
              () -> lock(() -> calls.lock(0, first, b, List.of()), failures, ends));
      lock(() -> calls.lock(1, second, a, List.of()), failures, ends);
      BenchWaits.await(other::join);
      if (failures.size() != 1) {
        throw new IllegalStateException("one of two must end, not " + failures.size());
      }
      slowest = Math.max(slowest, (ends.element() - start) / 1e6);
      reason = String.valueOf(failures.element().getStatus().getDescription());
      calls.release(0, first, second);
    }
    print(DEADLOCKS + " deadlocks of two clients", "slowest abort, ms", slowest, 0);
    System.err.println(reason);
  }

  private static void lock(
      Runnable request,
      ConcurrentLinkedQueue<StatusRuntimeException> failures,
      ConcurrentLinkedQueue<Long> ends) {
    try {
      request.run();
    } catch (StatusRuntimeException refused) {
      ends.add(System.nanoTime());
      failures.add(refused);
    }
  }

  private void overload() {
    // The first commits all arrive at once.
    overload(new ConcurrentLinkedQueue<>(), new ConcurrentLinkedQueue<>());
    var high = new ConcurrentLinkedQueue<Long>();
    var low = new ConcurrentLinkedQueue<Long>();
    var all = overload(high, low);
    var highs = new ClosedLoop(high.stream().sorted().toList(), all.seconds());
    var lows = new ClosedLoop(low.stream().sorted().toList(), all.seconds());
    print("600 clients, two priorities", "p99 of `HIGH`, ms", highs.millis(0.99), 0);
    print("", "p99 of `LOW`, ms", lows.millis(0.99), 0);
    print("", "ratio", highs.millis(0.99) / lows.millis(0.99), 2);
    print("", "transactions/s", all.rate(), 0);
    print("", "transactions/s of `LOW`", lows.rate(), 0);
  }

  /// Half of the clients have a high priority.
  private ClosedLoop overload(Queue<Long> high, Queue<Long> low) {
    return ClosedLoop.run(
        600,
        2 * seconds,
        client -> {
          boolean first = client % 2 == 0;
          long from = System.nanoTime();
          calls.commit(client, first ? Priority.HIGH : Priority.LOW, TWO);
          (first ? high : low).add(System.nanoTime() - from);
        });
  }

  /// Prints a row. An empty `load` continues the previous one.
  private void print(String load, String figure, double value, int decimals) {
    table.text("load", load).text("figure", figure).number("result", value, decimals).endRow();
  }
}
