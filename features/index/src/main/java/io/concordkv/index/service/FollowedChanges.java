package io.concordkv.index.service;

import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.WatchHandle;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The watch of an [IndexFollower]. While the indexer is behind, the watch lags and reads the
/// history later, so no queue grows.
final class FollowedChanges implements WatchSink, AutoCloseable {
  private static final int FULL_BYTES = 128 << 10;
  private static final int EVENT_BYTES = 128;

  /// Limit of the events that are measured on the loop. A deletion of more keys ends the watch.
  private static final int MAX_EVENTS = 50_000;

  private final IndexMemory.Held memory;
  private final Runnable arrived;

  private final WatchHandle handle;
  private final IndexedKeys keys;

  // Guarded by `this`.
  private List<Event> events = new ArrayList<>();
  private long waitingBytes;
  private long revision;
  private boolean lost;
  private long appliedRevision;
  private long storeRevision;

  /// All changes up to `revision` that no earlier batch had.
  record Batch(List<Event> events, long revision, long bytes) {}

  /// @param after the revision behind which the changes begin
  /// @param arrived runs on the loop when [#take] has news
  FollowedChanges(IndexedKeys keys, long after, IndexMemory shared, Runnable arrived) {
    this.arrived = arrived;
    this.keys = keys;
    memory = shared.open(keys.keyspace());
    revision = after;
    handle = keys.replica().watch(this, Caller.CLUSTER);
    handle.create(new WatchRequest(keys.span(), after + 1, 0, false, false, false, false, false));
  }

  @Override
  public synchronized boolean ready() {
    storeRevision = keys.replica().stateMachine().store().revision();
    return !lost && waitingBytes < FULL_BYTES;
  }

  @Override
  public synchronized void send(WatchAnswer answer) {
    lost |= answer.canceled() || answer.events().size() > MAX_EVENTS;
    if (!lost && !answer.created()) {
      long bytes = 0;
      for (var event : answer.events()) {
        bytes += EVENT_BYTES + event.pair().key().length() + event.pair().value().length();
      }
      if (bytes < FULL_BYTES) {
        memory.add(bytes);
      } else {
        lost = !memory.tryAdd(bytes);
      }
      if (waitingBytes == 0 && bytes > 0) {
        appliedRevision = answer.events().getFirst().pair().modRevision() - 1;
      }
      events.addAll(lost ? List.of() : answer.events());
      waitingBytes += bytes;
      revision = Math.max(revision, answer.revision());
    }
    arrived.run();
  }

  /// Returns the waiting changes, or null if some are missing because of a compaction or of their
  /// size.
  synchronized @Nullable Batch take() {
    var batch = lost ? null : new Batch(events, revision, waitingBytes);

    events = new ArrayList<>();
    return batch;
  }

  /// Call it for a batch with events before the next [#take].
  synchronized void applied(Batch batch) {
    if (waitingBytes >= FULL_BYTES) {
      handle.drained();
    }
    waitingBytes -= batch.bytes;
    appliedRevision = batch.revision;
    memory.add(-batch.bytes);
  }

  /// The revisions from the oldest waiting change to the newest one that the watch has met.
  synchronized long lag() {
    return waitingBytes == 0 ? 0 : Math.max(storeRevision, revision) - appliedRevision;
  }

  /// Asks for the revision of the store. A lagging watch does not respond.
  void askForProgress() {
    handle.progress();
  }

  @Override
  public void close() {
    handle.close();
    memory.close();
  }
}
