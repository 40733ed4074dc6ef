package io.concordkv.bench.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.bench.BenchCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.testkit.ChildProcess;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// A client that writes to etcd until it refuses, and then tries the keyspace until it accepts.
final class SwitchingWriter {
  private static final long INTERVAL_MILLIS = 5;
  private static final ByteString KEY = ByteString.copyFromUtf8("switching");

  private final ShadowPair pair;
  private final ChildProcess command;

  private SwitchingWriter(ShadowPair pair, ChildProcess command) {
    this.pair = pair;
    this.command = command;
  }

  /// Completes with the time from the last write that etcd acknowledged to the first one in the
  /// keyspace. Fails if `command` ends without a switch, or the keyspace lacks that last write.
  static CompletableFuture<Duration> start(ShadowPair pair, ChildProcess command) {
    return CompletableFuture.supplyAsync(
        new SwitchingWriter(pair, command)::run, task -> Thread.ofPlatform().daemon().start(task));
  }

  private Duration run() {
    long last = 0;
    long lastNanos = System.nanoTime();
    for (long revision = put(pair.etcd); revision > 0; revision = put(pair.etcd)) {
      last = revision;
      lastNanos = System.nanoTime();
      pause(command.alive());
    }
    for (boolean runs = true; put(pair.keyspace) == 0; runs = command.alive()) {
      pause(runs);
    }
    var pause = Duration.ofNanos(System.nanoTime() - lastNanos);
    var before = RangeRequest.newBuilder().setKey(KEY).setRevision(last).build();
    if (pair.keyspace.kv().range(before).getKvs(0).getModRevision() != last) {
      throw new IllegalStateException("the keyspace lacks the write of revision " + last);
    }
    return pause;
  }

  private static void pause(boolean commandRuns) {
    if (!commandRuns) {
      throw new IllegalStateException("`concord shadow switch` has ended without a switch");
    }
    BenchCluster.pause(INTERVAL_MILLIS);
  }

  /// Returns the revision, or 0 if the store refuses.
  private static long put(ConcordClient store) {
    try {
      return store.kv().put(KEY, PacedPuts.VALUE).getHeader().getRevision();
    } catch (ClientException refused) {
      return 0;
    }
  }
}
