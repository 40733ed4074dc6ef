package io.concordkv.sim.split;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.api.Caller;
import io.concordkv.sim.violation.Violation;

/// A key with one writer, a reader and a watcher. Its version counts the writes. The watcher often
/// changes its replica, and continues behind the revision of its last event.
final class WatchedCounter {
  private final GrowingKeyspace keyspace;
  private final Bytes key;
  private long acknowledged;
  private long watchedVersion;
  private long watchedRevision = 1;

  /// Whether a compaction has deleted events behind the last one.
  private boolean compacted;

  WatchedCounter(GrowingKeyspace keyspace, Bytes key) {
    this.keyspace = keyspace;
    this.key = key;
  }

  void start() {
    write();
    watch();
  }

  private void write() {
    if (keyspace.stopped) {
      return;
    }
    keyspace.write(
        key,
        GrowingKeyspace.putOnce(key, acknowledged),
        _ -> {
          acknowledged++;
          read(() -> keyspace.later(300, this::write));
        },
        this::write);
  }

  void read(Runnable then) {
    long least = acknowledged;
    keyspace.version(
        key,
        version -> {
          Violation.unless(
              version >= least && version <= acknowledged + 1,
              SplitWorkload.WRITES,
              () ->
                  "%s has version %d after %d acknowledged writes".formatted(key, version, least));
          then.run();
        });
  }

  boolean isWatched() {
    return compacted || watchedVersion >= acknowledged;
  }

  private void watch() {
    if (keyspace.stopped && isWatched()) {
      keyspace.later(5000, this::watch);
      return;
    }
    var shard = keyspace.replica(router -> router.shard(key));
    if (shard == null) {
      keyspace.later(100, this::watch);
      return;
    }
    var sink = new Events();
    var handle = shard.watch(sink, Caller.CLUSTER);
    handle.create(
        new WatchRequest(Span.of(key), watchedRevision + 1, 0, false, false, false, false, false));
    keyspace.later(
        500,
        () -> {
          sink.open = false;
          handle.close();
          keyspace.later(1000, this::watch);
        });
  }

  private final class Events implements WatchSink {
    boolean open = true;

    @Override
    public boolean ready() {
      return true;
    }

    @Override
    public void send(WatchAnswer answer) {
      if (open && answer.compactRevision() > 0) {
        compacted = true;
        watchedRevision = answer.compactRevision() - 1;
      } else if (open) {
        answer.events().forEach(event -> saw(event.pair()));
      }
    }
  }

  private void saw(KeyValue pair) {
    Violation.unless(
        compacted ? pair.version() > watchedVersion : pair.version() == watchedVersion + 1,
        SplitWorkload.EVENTS,
        () ->
            "the watch of %s got version %d after %d"
                .formatted(key, pair.version(), watchedVersion));
    compacted = false;
    watchedVersion = pair.version();
    watchedRevision = pair.modRevision();
  }
}
