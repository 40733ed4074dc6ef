package io.concordkv.sim.order;

import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.WatchHandle;
import io.concordkv.sim.order.OrderHistory.Change;
import io.concordkv.sim.violation.Violation;
import java.util.ArrayList;
import java.util.List;

/// Watches one shard of the ordered keyspace. It often changes its replica, and resumes as etcd's
/// client does: after its last event, or after its last progress notification.
final class ShardWatcher {
  private static final long UNKNOWN = -1;

  private final OrderedKeyspace keyspace;
  private final long shard;

  /// The events above `after` and up to `position`.
  private final List<Change> events = new ArrayList<>();

  /// The revision after which the current watch has begun, or [#UNKNOWN] before its first response.
  private long after = UNKNOWN;

  /// The revision up to which it has all events, or [#UNKNOWN].
  private long position = UNKNOWN;

  /// Whether it watches no more.
  private boolean stopped;

  ShardWatcher(OrderedKeyspace keyspace, long shard) {
    this.keyspace = keyspace;
    this.shard = shard;
  }

  boolean hasReached(long revision) {
    return position >= revision;
  }

  void watch() {
    var replica = stopped ? null : keyspace.replica(shard);
    if (replica == null) {
      if (!stopped) {
        keyspace.later(100, this::watch);
      }
      return;
    }
    if (keyspace.chance.nextInt(10) == 0) {
      finishWatch();
    }
    var sink = new Responses();
    var handle = replica.watch(sink, Caller.CLUSTER);
    boolean previous = keyspace.chance.nextBoolean();
    handle.create(
        new WatchRequest(
            OrderedKeyspace.SHARED, position + 1, 0, previous, true, false, false, false));
    askProgress(handle, sink);
    keyspace.later(
        1500,
        () -> {
          sink.open = false;
          handle.close();
          keyspace.later(200, this::watch);
        });
  }

  private void askProgress(WatchHandle handle, Responses sink) {
    keyspace.later(
        400,
        () -> {
          if (sink.open) {
            handle.progress();
            askProgress(handle, sink);
          }
        });
  }

  void stop() {
    stopped = true;
    finishWatch();
  }

  /// Records the events so far. The next watch has no start revision.
  private void finishWatch() {
    if (position != UNKNOWN) {
      keyspace.history.watched(keyspace.keysOf(shard), after, position, events);
    }
    events.clear();
    after = UNKNOWN;
    position = UNKNOWN;
  }

  private final class Responses implements WatchSink {
    boolean open = true;

    @Override
    public boolean ready() {
      return true;
    }

    @Override
    public void send(WatchAnswer answer) {
      if (!open || stopped) {
        return;
      } else if (answer.canceled()) {
        open = false;
        finishWatch();
      } else if (answer.created() && position == UNKNOWN) {
        after = answer.revision();
        position = after;
      } else if (!answer.created()) {
        receive(answer);
      }
    }
  }

  private void receive(WatchAnswer answer) {
    long before = position;
    for (var event : answer.events()) {
      var change = Change.of(event.pair());
      Violation.unless(
          change.revision() > before && change.revision() >= position,
          OrderHistory.WATCH,
          () -> "%s follows the revision %d".formatted(change, position));
      events.add(change);
      position = change.revision();
    }
    if (answer.events().isEmpty()) {
      position = Math.max(position, answer.revision());
    }
    keyspace.history.header(OrderHistory.STALE, position);
  }
}
