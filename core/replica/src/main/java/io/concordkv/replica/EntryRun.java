package io.concordkv.replica;

import io.concordkv.raft.Entry;
import io.concordkv.raft.LogPosition;
import io.concordkv.replica.GroupWriter.Written;
import java.util.ArrayList;
import java.util.List;

/// Consecutive entries behind a known position, and their places in the log.
///
/// Records may be lost between two readable ones. Each record of entries names the position before
/// its first entry. If this run contains that position, all entries up to it are those of the
/// writer, because entries with equal index and term have equal predecessors. Each such record thus
/// confirms the entries before it.
final class EntryRun {
  private final ArrayList<Entry> entries = new ArrayList<>();
  private final ArrayList<Written> written = new ArrayList<>();

  /// The position directly before the first entry.
  private LogPosition before;

  /// False after damage in the log, which may have hidden a record that replaced some entries.
  private boolean exact = true;

  /// The commit index at the first damage. No later record can have replaced entries up to it.
  private long sure = Long.MAX_VALUE;

  EntryRun(LogPosition before) {
    this.before = before;
  }

  LogPosition before() {
    return before;
  }

  LogPosition last() {
    return entries.isEmpty() ? before : entries.getLast().position();
  }

  List<Entry> entries() {
    return entries;
  }

  List<Written> written() {
    return written;
  }

  /// Whether the run is complete: no lost record behind it can have changed it.
  boolean exact() {
    return exact;
  }

  /// The index up to which the entries are certainly committed, given the commit index of the hard
  /// state.
  long sure(long committed) {
    return exact ? committed : Math.min(sure, committed);
  }

  boolean holds(LogPosition position) {
    long at = position.index() - before.index();
    return at == 0
        ? position.equals(before)
        : at > 0 && at <= entries.size() && entries.get((int) at - 1).position().equals(position);
  }

  /// Puts `appended` behind `previous`, which is in this run. The record begins at or after
  /// `position` of the log.
  void replace(LogPosition previous, List<Entry> appended, long position) {
    int kept = (int) (previous.index() - before.index());
    entries.subList(kept, entries.size()).clear();
    entries.addAll(appended);
    written.add(new Written(position, appended.getLast().index()));
    exact = true;
  }

  /// Drops the entries up to and including `upTo`, which is in this run.
  void trim(LogPosition upTo) {
    entries.subList(0, (int) (upTo.index() - before.index())).clear();
    before = upTo;
  }

  /// Records behind the current entries were lost. The commit index was `committed`.
  void damaged(long committed) {
    sure = sure(committed);
    exact = false;
  }
}
