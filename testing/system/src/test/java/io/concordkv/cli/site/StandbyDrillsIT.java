package io.concordkv.cli.site;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// A primary and its standby as processes, with a delayed link.
@Tag("long")
final class StandbyDrillsIT {
  private static final int ACCOUNTS = 8;
  private static final Duration LOAD = Duration.ofSeconds(Long.getLong("concord.seconds", 3));

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void the_drills_of_the_manual_work() throws IOException {
    try (var trial = new Trial(directory)) {
      trial.follow("Fail over to a standby");
    }
  }

  /// Prints the time until the standby serves.
  @Test
  void a_failover_amid_transfers_keeps_the_sum() throws IOException {
    try (var trial = new Trial(directory)) {
      trial.expect("concord cluster start --standby --round-trip=150");
      trial.expect("concord --endpoints=$EAST keyspace create bank --shards=4");
      try (var client = ConcordClient.open(trial.options("EAST", "WEST").withKeyspace("bank"))) {
        var accounts = IntStream.range(0, ACCOUNTS).mapToObj(i -> "account" + i).toList();
        // The standby may still lack the keyspace, and would refuse it for good.
        try (var east = ConcordClient.open(trial.options("EAST").withKeyspace("bank"))) {
          accounts.forEach(account -> east.kv().put(account, "100"));
        }
        trial.expect(
            "concord --endpoints=$WEST --keyspace=bank get account --prefix --consistency=s",
            accounts.toArray(String[]::new));
        var transfers = new AtomicInteger();
        var stop = new AtomicBoolean();
        var tellers =
            IntStream.range(0, 3)
                .mapToObj(_ ->
                    CompletableFuture.runAsync(
                        () -> {
                          while (!stop.get()) {
                            transfers.addAndGet(Trial.succeeds(() -> transfer(client)) ? 1 : 0);
                          }
                        },
                        Thread::startVirtualThread))
                .toList();
        try {
          Eventually.holds("transfers run", Trial.PATIENCE, () -> transfers.get() > 200);
          trial.kill("EAST");
          long start = System.nanoTime();
          trial.expect(
              "concord --endpoints=$WEST standby failover --primary-is-stopped --yes",
              "Role: primary");
          int before = transfers.get();
          Eventually.holds(
              "transfers continue", Trial.PATIENCE, () -> transfers.get() > before + 5);
          System.out.println(
              "the standby serves after " + (System.nanoTime() - start) / 1_000_000 + " ms");
        } finally {
          stop.set(true);
        }
        tellers.forEach(CompletableFuture::join);
        assertThat(accounts.stream().mapToInt(account -> amount(client.kv().get(account))).sum())
            .isEqualTo(100 * ACCOUNTS);
      }
    }
  }

  private static int amount(Optional<KeyValue> account) {
    return Integer.parseInt(account.orElseThrow().getValue().toStringUtf8());
  }

  private static void transfer(ConcordClient client) {
    int from = ThreadLocalRandom.current().nextInt(ACCOUNTS);
    var _ =
        client.transact(transaction -> {
          Map.of("account" + from, -1, "account" + (from + 3) % ACCOUNTS, 1)
              .forEach((key, change) ->
                  transaction
                      .in("bank")
                      .put(
                          key,
                          Integer.toString(
                              Integer.parseInt(transaction.in("bank").get(key).orElseThrow())
                                  + change)));
          return true;
        });
  }

  /// Prints the highest rate of puts, and the lag at half of it.
  @Test
  void the_standby_keeps_up_with_puts() {
    try (var trial = new Trial(directory)) {
      trial.expect("concord cluster start --standby --round-trip=150");
      try (var east = ConcordClient.open(trial.options("EAST").withCallTimeout(Trial.PATIENCE));
          var west = ConcordClient.open(trial.options("WEST"))) {
        long _ = load(east, Integer.MAX_VALUE);
        long highest = load(east, Integer.MAX_VALUE);
        awaitCopy(trial, "first");
        var half =
            CompletableFuture.supplyAsync(
                () -> load(east, highest / 2), Thread::startVirtualThread);
        var lag = new LongSummaryStatistics();
        Eventually.holds(
            "the load ends",
            Trial.PATIENCE,
            () -> {
              lag.accept(west.standby().status().getLagMillis());
              return half.isDone();
            });
        System.out.printf(
            Locale.ROOT,
            "highest rate %d puts/s; lag at %d puts/s: mean %.0f ms, at most %d ms%n",
            highest,
            half.join(),
            lag.getAverage(),
            lag.getMax());
        awaitCopy(trial, "second");
        trial.expect("concord --endpoints=$WEST standby verify", "equal");
      }
    }
  }

  private static void awaitCopy(Trial trial, String mark) {
    trial.expect("concord --endpoints=$EAST put mark " + mark);
    trial.expect("concord --endpoints=$WEST get mark --consistency=s", mark);
  }

  /// Writes values of 256 bytes, at most 128 at a time. Returns the rate.
  private static long load(ConcordClient client, long perSecond) {
    var permits = new Semaphore(128);
    var done = new AtomicLong();
    var put = PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[256]));
    long start = System.nanoTime();
    for (long sent = 0; System.nanoTime() - start < LOAD.toNanos(); sent++) {
      LockSupport.parkNanos(start + sent * 1_000_000_000 / perSecond - System.nanoTime());
      permits.acquireUninterruptibly();
      var _ =
          client
              .kv()
              .putAsync(put.setKey(ByteString.copyFromUtf8("k" + sent % 10_000)).build())
              .thenRun(done::incrementAndGet)
              .whenComplete((_, _) -> permits.release());
    }
    return done.get() / LOAD.toSeconds();
  }
}
