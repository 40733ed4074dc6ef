package io.concordkv.replica;

import io.concordkv.base.Check;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.Entry;
import io.concordkv.raft.SnapshotMark;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Passes committed entries to the state machine, one batch at a time. Entries that are committed
/// meanwhile form the next batch.
final class EntryApplier {
  /// Receives the applied batches.
  interface Listener {
    void applied(List<Entry> entries, SnapshotMark now, long bytes);
  }

  private final StateMachine machine;
  private final Listener listener;

  /// The committed entries that wait for the running batch, in order.
  private List<Entry> waiting = List.of();

  /// The position and the configuration after the last applied entry.
  private SnapshotMark now;

  /// The index of the last entry that the listener has been told of.
  private long reported;

  /// Whether the state machine is applying a batch. At most one batch runs.
  private boolean busy;

  /// The index of the last entry of the running batch. It has a meaning only while `busy`.
  private long runningThrough;

  /// Whether a snapshot is being installed. No batch starts meanwhile.
  private boolean paused;

  /// Whether batches wait until a damaged state has been replaced.
  private boolean held;

  /// The task that starts an installation once the running batch has ended, or null.
  private @Nullable Runnable whenIdle;

  /// @param reported the applied index according to the log; it is ahead of a state that lost data
  EntryApplier(StateMachine machine, long reported, Listener listener) {
    this.machine = machine;
    this.listener = listener;
    now = machine.applied();
    this.reported = reported;
  }

  /// The applied position of the state, with its configuration.
  SnapshotMark now() {
    return now;
  }

  /// The index that was last reported to the listener. It is behind [#now] if the state is ahead of
  /// the log, and ahead of [#now] while the state lacks entries.
  long reported() {
    return reported;
  }

  /// The highest index that the state has, or that its running batch can give it.
  long reach() {
    return busy ? runningThrough : now.last().index();
  }

  boolean busy() {
    return busy;
  }

  /// Whether it would apply a committed entry at once.
  boolean isIdle() {
    return !busy && !paused && !held;
  }

  /// Stops applying until [#renewed] or [#resume]. New entries wait.
  void hold() {
    held = true;
  }

  /// The state was replaced by that of `mark`, which is ahead. Skips waiting and later entries up
  /// to there.
  void renewed(SnapshotMark mark) {
    now = mark;
    held = false;
    pump();
  }

  void add(List<Entry> committed) {
    if (committed.isEmpty()) {
      return;
    }
    if (waiting.isEmpty()) {
      waiting = committed;
    } else {
      var joined = new ArrayList<Entry>(waiting.size() + committed.size());
      joined.addAll(waiting);
      joined.addAll(committed);
      waiting = joined;
    }
    pump();
  }

  /// Drops the waiting entries, because a snapshot replaces them. Runs `then` after the current
  /// batch.
  void pause(Runnable then) {
    Check.that(!paused, "one snapshot is installed at a time");
    paused = true;
    waiting = List.of();
    if (busy) {
      whenIdle = then;
    } else {
      then.run();
    }
  }

  /// Continues from the state of a snapshot.
  void resume(SnapshotMark mark) {
    now = mark;
    reported = mark.last().index();
    paused = false;
    held = false;
    pump();
  }

  private void pump() {
    while (!busy && !paused && !held && !waiting.isEmpty()) {
      var batch = pass(waiting);
      waiting = List.of();
      if (batch.isEmpty()) {
        return;
      }
      busy = true;
      runningThrough = batch.getLast().index();
      long bytes = 0;
      Configuration configuration = now.configuration();
      for (var entry : batch) {
        bytes += entry.bytes();
        if (entry.kind() == Entry.Kind.CONFIGURATION) {
          configuration = entry.after(configuration);
        }
      }
      Check.that(
          batch.getFirst().index() == now.last().index() + 1,
          "entry %d is applied behind entry %d",
          batch.getFirst().index(),
          now.last().index());
      var after = new SnapshotMark(batch.getLast().position(), configuration);
      long total = bytes;
      machine.apply(batch, after, () -> done(batch, after, total));
    }
  }

  /// Reports the entries that the state already contains, and returns the others.
  private List<Entry> pass(List<Entry> batch) {
    int known = 0;
    long bytes = 0;
    while (known < batch.size() && batch.get(known).index() <= now.last().index()) {
      bytes += batch.get(known++).bytes();
    }
    if (known == 0) {
      return batch;
    }
    var passed = batch.subList(0, known);
    var last = passed.getLast().position();
    reported = last.index();
    listener.applied(passed, new SnapshotMark(last, now.configuration()), bytes);
    return batch.subList(known, batch.size());
  }

  /// The state machine could not apply all entries, because its state is damaged. The rest waits
  /// for another state.
  private void interrupted(List<Entry> entries, SnapshotMark reached) {
    Check.that(
        reached.last().index() < entries.getLast().index(),
        "a state machine applies no more than it gets");
    held = true;
    now = reached;
    var rest = new ArrayList<>(entries);
    rest.addAll(waiting);
    waiting = paused ? List.of() : pass(rest);
  }

  private void done(List<Entry> entries, SnapshotMark after, long bytes) {
    Check.that(busy, "a batch is applied once");
    busy = false;
    var reached = machine.applied();
    if (reached.equals(after)) {
      now = after;
      reported = after.last().index();
      listener.applied(entries, after, bytes);
    } else {
      interrupted(entries, reached);
    }
    var then = whenIdle;
    if (then != null) {
      whenIdle = null;
      then.run();
    } else {
      pump();
    }
  }
}
