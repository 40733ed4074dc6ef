package io.concordkv.replica;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.InvariantError;
import io.concordkv.raft.Entry;
import io.concordkv.raft.HardState;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.GroupWriter.Written;
import io.concordkv.replica.wire.LogRecord;
import io.concordkv.storage.wal.WalDamage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The log of one group, rebuilt from its records in order.
///
/// It consists of the log behind its start, and possibly a *loose* run of entries after a gap. The
/// entries of the gap were in a damaged or deleted segment. The loose run becomes the log if the
/// state contains all entries before it. It is dropped when a record continues the log itself.
final class GroupLog {
  private final long group;

  /// The mark of the last trim or snapshot, or null before the first such record.
  private @Nullable SnapshotMark start;

  /// The entries that follow `start`, or null while that is null.
  private @Nullable EntryRun log;

  /// The entries that do not connect to `log`, because damage hides those between, or null.
  private @Nullable EntryRun loose;

  /// The term, vote and commit index of the last readable record.
  private HardState hardState = HardState.START;

  /// The value of the last record that set or cleared the suspicion.
  private boolean suspect;

  /// The damage that may have hidden records of this group, or null.
  private @Nullable WalDamage damage;

  /// False after damage, until a later record has the term and the vote.
  private boolean voteKnown = true;

  /// Entries up to this index may lack their commands.
  private long skippedTo;

  GroupLog(long group) {
    this.group = group;
  }

  /// `position` is at or before the start of the record.
  void add(LogRecord record, long position) {
    switch (record) {
      case LogRecord.Append(var state, var previous, var appended) -> {
        if (!appended.isEmpty()) {
          append(previous, appended, position);
        }
        if (state != null) {
          hardState = state;
          voteKnown = true;
        }
      }
      case LogRecord.Start(var mark) -> {
        start = mark;
        log = new EntryRun(mark.last());
        loose = null;
      }
      case LogRecord.Trimmed(var mark) -> trim(mark);
      case LogRecord.Suspect(var now) -> suspect = now;
      case LogRecord.Removed _ -> throw new InvariantError("a removed replica has no log");
    }
  }

  /// A copy of `record` that retains no buffer of the log, and no commands up to the index `upTo`.
  /// The durable state must contain that index, and [#trimSkipped] must follow the last record.
  LogRecord withoutCommands(LogRecord record, long upTo) {
    if (!(record instanceof LogRecord.Append(var state, var previous, var appended))) {
      return record;
    }
    var kept = new ArrayList<Entry>(appended.size());
    for (var entry : appended) {
      boolean skipped = entry.index() <= upTo && entry.kind() == Entry.Kind.COMMAND;
      skippedTo = skipped ? Math.max(skippedTo, entry.index()) : skippedTo;
      var payload = skipped ? Bytes.EMPTY : entry.payload().detached();
      kept.add(new Entry(entry.index(), entry.term(), entry.kind(), payload));
    }
    return new LogRecord.Append(state, previous, kept);
  }

  /// Lets the log start behind the entries without commands, so that nobody applies or sends them.
  ///
  /// @param applied the index of the state. It is lower if the state was damaged and is discarded
  void trimSkipped(long applied) {
    if (start == null || log == null) {
      return;
    }
    long upTo = Math.min(skippedTo, log.last().index());
    if (upTo <= log.before().index()) {
      return;
    } else if (upTo > Math.max(applied, hardState().committed())) {
      throw new CorruptionError(
          "the damaged state of group %x is discarded: start the member again".formatted(group));
    }
    var positions = new AppliedPositions(start);
    positions.add(log.entries());
    trim(positions.at(upTo));
  }

  /// Records of this or other groups may be missing here.
  void damaged(WalDamage what) {
    damage = what;
    voteKnown = false;
    if (log != null) {
      log.damaged(hardState.committed());
    }
    if (loose != null) {
      loose.damaged(hardState.committed());
    }
  }

  /// The damage that may affect this group; null if none.
  @Nullable WalDamage damage() {
    return damage;
  }

  /// Null if the record with the start of the log is lost.
  @Nullable SnapshotMark start() {
    return start;
  }

  List<Entry> entries() {
    return log == null ? List.of() : log.entries();
  }

  List<Written> written() {
    return log == null ? List.of() : log.written();
  }

  /// The hard state, with a commit index that is certain despite the damage.
  HardState hardState() {
    long committed = log == null ? 0 : log.sure(hardState.committed());
    return new HardState(hardState.term(), hardState.vote(), committed);
  }

  boolean suspect() {
    return suspect;
  }

  /// Whether no entry is missing behind the start of the log.
  boolean exact() {
    return log != null && log.exact();
  }

  /// Whether the last hard state was read, so that no vote is lost.
  boolean voteKnown() {
    return voteKnown;
  }

  /// Replaces the log by the loose run if `applied` lies in the run and not in the certain part of
  /// the log: the state then contains the missing entries. Returns whether it did.
  boolean bridge(SnapshotMark applied) {
    var run = loose;
    if (run == null || !run.holds(applied.last()) || (exact() && holds(applied.last()))) {
      return false;
    }
    trim(applied);
    return true;
  }

  private void append(LogPosition previous, List<Entry> appended, long position) {
    if (start != null && previous.index() < start.last().index()) {
      throw damaged("entry " + (previous.index() + 1) + " lies before the log's start");
    }
    if (holds(previous)) {
      known().replace(previous, appended, position);
      loose = null;
      return;
    }
    var run = loose;
    if (run == null || !run.holds(previous)) {
      if (damage == null && log != null && !log.entries().isEmpty()) {
        long last = log.last().index();
        throw damaged("entry " + (previous.index() + 1) + " follows " + last);
      }
      run = new EntryRun(previous);
      loose = run;
    }
    run.replace(previous, appended, position);
  }

  private void trim(SnapshotMark mark) {
    var last = mark.last();
    var run = loose;
    start = mark;
    if (run != null && run.holds(last)) {
      run.trim(last);
      log = run;
      loose = null;
    } else if (holds(last)) {
      known().trim(last);
    } else {
      // The missing entries were in deleted segments; a later record may close the gap.
      boolean exact = damage == null;
      log = new EntryRun(last);
      if (!exact) {
        log.damaged(last.index());
      }
      if (run != null && run.before().index() < last.index()) {
        loose = null;
      }
    }
  }

  private boolean holds(LogPosition position) {
    return log != null && log.holds(position);
  }

  private EntryRun known() {
    if (log == null) {
      throw damaged("it has no beginning");
    }
    return log;
  }

  /// Call after the last record. A gap that is left was trimmed by a later record: its segments can
  /// be deleted while older ones with earlier starts are still readable.
  void complete() {
    if (damage == null && start != null && loose != null) {
      long first = loose.before().index() + 1;
      throw damaged("entry " + first + " follows the start " + start.last().index());
    }
  }

  private CorruptionError damaged(String why) {
    return new CorruptionError(
        "the log of group %x does not fit together: %s. Replace this member".formatted(group, why));
  }

  /// Whether the log has a start whose configuration has another voter than `self`.
  boolean startsWithOtherVoters(long self) {
    var first = start();
    return first != null
        && first.configuration().voters().stream().anyMatch(voter -> voter != self);
  }
}
