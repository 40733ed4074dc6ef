package io.concordkv.replica;

import io.concordkv.base.CorruptionError;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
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

/// The log and the state machine of a member after a start, made consistent.
///
/// A snapshot is installed in two durable steps: first the state, then the new start of the log.
/// After a crash between them, the state is ahead of the old log. The log then restarts at the
/// position of the state.
///
/// @param lacksState the state lacks entries that the log no longer has: it must come from a peer
/// @param repair records that must be durable before the member participates
/// @param written the places of the entries in the log
record ReplicaRecovery(
    SnapshotMark start,
    List<Entry> entries,
    HardState hardState,
    boolean suspect,
    boolean lacksState,
    List<LogRecord> repair,
    List<Written> written) {

  /// A new member. A founder begins with the configuration as entry 1. A member that joins has an
  /// empty log, does not campaign, and receives everything from the leader.
  static ReplicaRecovery bootstrap(ConfigurationEntry founders, boolean suspect) {
    var start = new SnapshotMark(LogPosition.START, founders.next());
    boolean joins = founders.next().equals(Configuration.EMPTY);
    var first = new Entry(1, 1, Entry.Kind.CONFIGURATION, founders.encode());
    List<Entry> entries = joins ? List.of() : List.of(first);
    var hardState = joins ? HardState.START : new HardState(1, 0, 1);
    var repair = new ArrayList<LogRecord>();
    repair.add(new LogRecord.Start(start));
    repair.add(new LogRecord.Append(hardState, LogPosition.START, entries));
    if (suspect) {
      repair.add(new LogRecord.Suspect(true));
    }
    return new ReplicaRecovery(start, entries, hardState, suspect, false, repair, List.of());
  }

  /// The records of a log that begins behind an existing state.
  static List<LogRecord> founding(SnapshotMark mark) {
    var hardState = new HardState(mark.last().term(), 0, mark.last().index());
    return List.of(
        new LogRecord.Start(mark), new LogRecord.Append(hardState, LogPosition.START, List.of()));
  }

  /// A replica on a node that had one before. The old one may have voted and acknowledged entries
  /// up to the term `removedIn`. So this one begins in the next term, and promises nothing until a
  /// leader has restored it.
  static ReplicaRecovery returning(long removedIn) {
    var start = new SnapshotMark(LogPosition.START, Configuration.EMPTY);
    var hardState = new HardState(removedIn + 1, 0, 0);
    var repair = new ArrayList<LogRecord>();
    repair.add(new LogRecord.Start(start));
    repair.add(new LogRecord.Append(hardState, LogPosition.START, List.of()));
    repair.add(new LogRecord.Suspect(true));
    return new ReplicaRecovery(start, List.of(), hardState, true, false, repair, List.of());
  }

  /// @param log null if the group has none
  /// @param applied the applied position of the state machine
  /// @param lost whether the end of the log was damaged; `log` knows about earlier damage
  /// @param forced whether the only voter may continue without that end
  /// @param where the path of the log, for error messages
  static ReplicaRecovery of(
      long self,
      ConfigurationEntry founders,
      @Nullable GroupLog log,
      SnapshotMark applied,
      boolean lost,
      boolean forced,
      String where) {
    long appliedIndex = applied.last().index();
    if (log == null) {
      if (appliedIndex > 0) {
        throw new CorruptionError(
            "the log in "
                + where
                + " has nothing of a group whose state is at entry "
                + appliedIndex
                + ": it was lost, and with it the votes of this member. Replace the member");
      }
      needPeers(lost, self, founders.next(), where, null);
      return bootstrap(founders, lost);
    }
    log.complete();
    boolean bridged = log.bridge(applied);
    log.trimSkipped(appliedIndex);
    boolean suspect = lost || log.suspect() || (log.damage() != null && !log.exact());
    var start = log.start();
    boolean lacksState = start != null && appliedIndex < start.last().index();
    if (start != null && lacksState && isAlone(self, start.configuration())) {
      throw new CorruptionError(
          "the state is at entry "
              + appliedIndex
              + ", but the log in "
              + where
              + " starts behind entry "
              + start.last().index()
              + ": the state has lost durable entries, and no other voter has them."
              + " Restore a snapshot");
    }
    if (start == null && !suspect) {
      throw new CorruptionError("the log in " + where + " has no beginning. Replace the member");
    }
    boolean isAccepted = forced && log.damage() == null;
    needPeers(suspect && !isAccepted, self, applied.configuration(), where, log.damage());
    needVote(log);
    ReplicaRecovery recovery =
        start != null && (lacksState || agrees(start, log.entries(), applied.last()))
            ? resume(start, log, Math.max(appliedIndex, start.last().index()), suspect, lacksState)
            : beginAt(applied, log.hardState(), suspect);
    if (bridged) {
      recovery.repair.add(new LogRecord.Trimmed(start == null ? applied : start));
      recovery.repair.add(new LogRecord.Append(recovery.hardState, LogPosition.START, List.of()));
    }
    if (suspect && !log.suspect()) {
      recovery.repair.add(new LogRecord.Suspect(true));
    }
    return recovery;
  }

  /// Whether the replica has a state, and is a member at the end of its log.
  boolean isUsableBy(long self) {
    var configuration = start.configuration();
    for (var entry : entries) {
      if (entry.kind() == Entry.Kind.CONFIGURATION) {
        configuration = entry.configuration();
      }
    }
    return !lacksState && configuration.members().contains(self);
  }

  /// This state with `next` appended in a new term, and with all entries committed, whatever other
  /// members know.
  ///
  /// @param skipped the number of terms to leave out
  ReplicaRecovery force(ConfigurationEntry next, long skipped) {
    var last = entries.isEmpty() ? start.last() : entries.getLast().position();
    long term = Math.max(hardState.term(), last.term()) + 1 + skipped;
    var forced = new Entry(last.index() + 1, term, Entry.Kind.CONFIGURATION, next.encode());
    var state = new HardState(term, 0, forced.index());
    var all = new ArrayList<>(entries);
    all.add(forced);
    var records = new ArrayList<>(repair);
    records.add(new LogRecord.Append(state, last, List.of(forced)));
    records.add(new LogRecord.Suspect(false));
    return new ReplicaRecovery(start, all, state, false, lacksState, records, written);
  }

  /// A lost vote could be given twice. A damaged hard state is harmless only if a later record
  /// repeats it: the peers cannot tell the vote either.
  private static void needVote(GroupLog log) {
    var damage = log.damage();
    if (damage != null && !log.voteKnown()) {
      throw new CorruptionError(
          damage.file(),
          damage.offset(),
          damage.why()
              + ". What this member voted last may have stood there, and nothing behind it says so:"
              + " with its old id it could vote twice. Remove the member and add it again under a"
              + " new id with an empty directory");
    }
  }

  private static ReplicaRecovery resume(
      SnapshotMark start, GroupLog log, long appliedIndex, boolean suspect, boolean lacksState) {
    var entries = log.entries();
    var last = entries.isEmpty() ? start.last() : entries.getLast().position();
    var hardState = atLeast(log.hardState(), last.term(), appliedIndex);
    return new ReplicaRecovery(
        start, entries, hardState, suspect, lacksState, new ArrayList<>(), log.written());
  }

  private static ReplicaRecovery beginAt(SnapshotMark applied, HardState before, boolean suspect) {
    var hardState = atLeast(before, applied.last().term(), applied.last().index());
    // Entries behind this position that the old log had committed are gone.
    hardState = new HardState(hardState.term(), hardState.vote(), applied.last().index());
    var repair = new ArrayList<LogRecord>();
    repair.add(new LogRecord.Start(applied));
    repair.add(new LogRecord.Append(hardState, LogPosition.START, List.of()));
    return new ReplicaRecovery(applied, List.of(), hardState, suspect, false, repair, List.of());
  }

  /// If the log has a later term than the hard state, this member has not voted in that term: a
  /// vote is durable before it is sent.
  private static HardState atLeast(HardState hardState, long term, long committed) {
    return new HardState(
        Math.max(hardState.term(), term),
        term > hardState.term() ? 0 : hardState.vote(),
        Math.max(hardState.committed(), committed));
  }

  private static boolean agrees(SnapshotMark start, List<Entry> entries, LogPosition applied) {
    long at = applied.index() - start.last().index();
    if (at == 0) {
      return start.last().equals(applied);
    }
    return at > 0 && at <= entries.size() && entries.get((int) at - 1).position().equals(applied);
  }

  private static boolean isAlone(long self, Configuration now) {
    return !now.joint() && now.voters().size() == 1 && now.votes(self);
  }

  private static void needPeers(
      boolean lost, long self, Configuration now, String where, @Nullable WalDamage damage) {
    if (!lost || !isAlone(self, now)) {
      return;
    }
    var advice = ", and there is no other voter to fetch them from. Restore a snapshot or a backup";
    if (damage != null) {
      throw new CorruptionError(
          damage.file(), damage.offset(), damage.why() + ". Its entries cannot be read" + advice);
    }
    throw new CorruptionError(
        "damaged log in "
            + where
            + ": its end or its file acked is damaged, so acknowledged entries may be missing"
            + advice
            + ". If this is the only member, concord recover --unsafe continues with the readable"
            + " entries. It needs --data-dir and --cluster-id");
  }
}
