package io.concordkv.replica;

import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Env;
import io.concordkv.base.metrics.Measure;
import io.concordkv.raft.Entry;
import io.concordkv.raft.HardState;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.Ready;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.raft.consensus.RaftNode;
import io.concordkv.replica.wire.LogRecord;
import io.concordkv.storage.wal.Wal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/// Writes the records of one group to the shared log of its loop, and tracks the part of the log
/// that the group still needs.
///
/// Entries are needed until the state contains them durably. The hard state and the start of the
/// log are written again before the segments with their last records are deleted.
final class GroupWriter {
  /// A record of entries that begins at or after `position` and ends with entry `last`.
  record Written(long position, long last) {}

  private final Env env;
  private final Wal wal;
  private final IntFunction<ByteWriter> writers;
  private final long group;
  private final ArrayDeque<Written> written = new ArrayDeque<>(1);

  /// The last written term, vote and commit index. They may not be durable yet.
  private HardState hardState;

  /// The last written suspicion.
  private boolean suspect;

  /// The number of times that this member has become suspect while it ran.
  private int reverts;

  /// The position in the shared log before which this group needs no record. It never decreases.
  private long released;

  /// The index of the last entry that the group's log no longer has.
  private long trimmedTo;

  GroupWriter(Env env, Wal wal, long group, ReplicaRecovery recovery) {
    this.env = env;
    this.wal = wal;
    writers = wal::payloadWriter;
    this.group = group;
    hardState = recovery.hardState();
    suspect = recovery.suspect();
    if (suspect) {
      env.reached("replica/suspect");
    }
    released = wal.start();
    trimmedTo = recovery.start().last().index();
    written.addAll(recovery.written());
  }

  void repair(List<LogRecord> records) {
    for (var record : records) {
      long position = wal.end();
      append(record);
      if (record instanceof LogRecord.Append(_, _, var entries)) {
        note(position, entries);
      }
    }
  }

  /// Persists the output `ready` of `raft`, except for a snapshot.
  void write(Ready ready, RaftNode raft) {
    var entries = ready.entries();
    var previous =
        entries.isEmpty() ? LogPosition.START : raft.position(entries.getFirst().index() - 1);
    var changed = ready.hardState();
    if (changed != null) {
      if (changed.vote() != hardState.vote()) {
        env.reached("replica/vote");
      }
      hardState = changed;
    }
    int from = 0;
    long bytes = 0;
    for (int i = 0; i < entries.size(); i++) {
      bytes += entries.get(i).bytes();
      if (bytes > wal.groupBytes() && i > from) {
        append(from == 0 ? previous : entries.get(from - 1).position(), entries.subList(from, i));
        from = i;
        bytes = entries.get(i).bytes();
      }
    }
    var rest = from == 0 ? entries : entries.subList(from, entries.size());
    if (changed != null || !rest.isEmpty()) {
      long position = wal.end();
      var before = from == 0 ? previous : entries.get(from - 1).position();
      append(new LogRecord.Append(changed, rest.isEmpty() ? LogPosition.START : before, rest));
      note(position, rest);
    }
  }

  /// The log restarts behind `mark`, which the state contains durably.
  void restart(SnapshotMark mark) {
    append(new LogRecord.Start(mark));
    written.clear();
    trimmedTo = mark.last().index();
  }

  boolean isSuspect() {
    return suspect;
  }

  int reverts() {
    return reverts;
  }

  /// Stores whether the member may have lost entries, if that has changed.
  void suspect(boolean now) {
    if (suspect != now) {
      suspect = now;
      env.reached(now ? "replica/reverted" : "replica/trusted-again");
      append(new LogRecord.Suspect(now));
      if (now) {
        reverts++;
        wal.sync(wal.end(), () -> {});
      }
    }
  }

  /// The log position from which entries behind `index` are needed.
  long neededFrom(long index) {
    for (var record = written.peek(); record != null; record = written.peek()) {
      if (record.last > index) {
        return record.position;
      }
      written.remove();
    }
    return wal.end();
  }

  /// The log position up to which trimming has released the log.
  long released() {
    return released;
  }

  /// Entries up to `mark` are no longer needed. Writes the other needed records again, releases the
  /// log before them when they are durable, and then runs `then`.
  void trim(SnapshotMark mark, Runnable then) {
    long needed = wal.segmentStart(neededFrom(mark.last().index()));
    append(new LogRecord.Trimmed(mark));
    append(new LogRecord.Append(hardState, LogPosition.START, List.of()));
    if (suspect) {
      append(new LogRecord.Suspect(true));
    }
    trimmedTo = mark.last().index();
    wal.sync(
        wal.end(),
        () -> {
          released = Math.max(released, needed);
          then.run();
        });
  }

  long trimmedTo() {
    return trimmedTo;
  }

  private void append(LogPosition previous, List<Entry> entries) {
    long position = wal.end();
    append(new LogRecord.Append(null, previous, new ArrayList<>(entries)));
    note(position, entries);
  }

  private void note(long position, List<Entry> entries) {
    if (!entries.isEmpty()) {
      written.add(new Written(position, entries.getLast().index()));
    }
  }

  private void append(LogRecord record) {
    wal.append(record.encode(group, writers));
    env.measure(Measure.LOG_RECORD, 1);
  }
}
