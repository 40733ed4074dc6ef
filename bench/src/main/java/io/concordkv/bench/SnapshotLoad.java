package io.concordkv.bench;

import io.concordkv.bench.report.TablePrinter;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.PrefixRange;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/// Takes snapshots of a sharded keyspace under transfers, and measures how they delay puts.
final class SnapshotLoad {
  private static final int ACCOUNTS = 256;
  private static final int TRANSFER_CLIENTS = 3;
  private static final int SNAPSHOTS = 100;
  private static final double TURN_SECONDS = 2;

  private final TablePrinter table = new TablePrinter(System.out);
  private final ConcordClient client;
  private final String keyspace;

  SnapshotLoad(ConcordClient client, String keyspace) {
    this.client = client;
    this.keyspace = keyspace;
  }

  /// Alternates between phases with and without snapshots, and prints the latencies under `title`.
  /// A failed or wrong snapshot ends the run.
  void measure(double warmUpSeconds, String title) {
    var _ = turn(warmUpSeconds, new ArrayList<>());
    var with = new ArrayList<ClosedLoop>();
    var without = new ArrayList<ClosedLoop>();
    var snapshots = new ArrayList<ClosedLoop>();
    while (ClosedLoop.joined(snapshots).nanos().size() < SNAPSHOTS) {
      without.add(turn(TURN_SECONDS, null));
      with.add(turn(TURN_SECONDS, snapshots));
    }
    var all = ClosedLoop.joined(snapshots);
    print(title, all.nanos().size() + " snapshots, all exact", all);
    print(title, "puts during snapshots", ClosedLoop.joined(with));
    print(title, "puts without snapshots", ClosedLoop.joined(without));
  }

  private void print(String title, String calls, ClosedLoop run) {
    table
        .text(title, calls)
        .number("p50, ms", run.millis(0.5), 0)
        .number("p99, ms", run.millis(0.99), 0)
        .number("slowest, ms", run.millis(1), 0)
        .endRow();
  }

  /// Returns the puts.
  ///
  /// @param snapshots gets the snapshots, or is null if none are taken
  private ClosedLoop turn(double seconds, @Nullable List<ClosedLoop> snapshots) {
    var transfers = ClosedLoop.start(TRANSFER_CLIENTS, seconds, this::transfer);
    var puts = ClosedLoop.start(1, seconds, () -> client.kv().put("other/" + anyNumber(), ""));
    if (snapshots != null) {
      snapshots.add(ClosedLoop.start(1, seconds, this::audit).join());
    }
    var _ = transfers.join();
    return puts.join();
  }

  private static int anyNumber() {
    return ThreadLocalRandom.current().nextInt(ACCOUNTS);
  }

  private void transfer() {
    var _ =
        client.transact(tx -> {
          for (int amount : List.of(-1, 1)) {
            var key = "account/" + anyNumber();
            tx.in(keyspace)
                .put(
                    key,
                    Integer.toString(
                        Integer.parseInt(tx.in(keyspace).get(key).orElse("0")) + amount));
          }
          return true;
        });
  }

  private void audit() {
    int total =
        client.kv().scanSnapshot(PrefixRange.of("account/")).stream()
            .mapToInt(pair -> Integer.parseInt(pair.getValue().toStringUtf8()))
            .sum();
    if (total != 0) {
      throw new IllegalStateException("a snapshot has the total " + total);
    }
  }
}
