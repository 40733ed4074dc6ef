package io.concordkv.raft.consensus;

import io.concordkv.base.Check;
import io.concordkv.raft.Entry;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.SnapshotMark;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The log in memory since the last trim, with its cursors.
///
/// ```text
///   start < first ...... applied <= issued <= committed ......... last
///                                 issued <= persisted <= handed <= last
/// ```
///
/// Invariants:
/// 1. Entries at or below `committed` are never replaced.
/// 2. `persisted` is the last entry that is durable *and* still part of this log. An entry may be
///    replaced while its write is in progress, and may even return afterwards. So a replacement
///    lowers the last index of every write in progress, and the completion of a write never covers
///    entries that replaced its own.
/// 3. Only persisted entries are issued to be applied.
final class RaftLog {
  /// Entries to send and their total size.
  record Batch(long from, List<Entry> entries, long bytes) {}

  /// A Ready whose entries are being written, and the last index that it makes durable.
  private static final class Write {
    final long number;
    long last;

    Write(long number, long last) {
      this.number = number;
      this.last = last;
    }
  }

  private final ArrayDeque<Write> writes = new ArrayDeque<>(1);

  /// The entries after `start`, in the slots from `head` on.
  private Entry[] entries;

  /// The slot of the first entry.
  private int head;

  /// The number of entries.
  private int size;

  /// The position directly before the first entry.
  private LogPosition start;

  /// A snapshot that has replaced the log and is not yet handed to the driver, or null.
  private @Nullable SnapshotMark arrived;

  /// The last batch for an append, which further followers can share, or null after a change.
  private @Nullable Batch batch;

  /// The highest index that is known to be committed; at most the last index.
  private long committed;

  /// The highest index that the driver has applied; at most `issued`.
  private long applied;

  /// The highest index that was handed to the driver to apply. Only entries that are committed and
  /// durable are.
  private long issued;

  /// The size of the entries that are issued and not yet applied.
  private long issuedBytes;

  /// The size of the entries that are committed and not yet issued.
  private long waitingBytes;

  /// The highest index that was handed to the driver to write. A truncation lowers it.
  private long handed;

  /// The highest index that is durable here; at most `handed`. It is below `start` while a snapshot
  /// is being installed.
  private long persisted;

  RaftLog(LogPosition start, List<Entry> stored, long committed, long applied) {
    this.start = start;
    this.entries = new Entry[Math.max(4, stored.size())];
    for (var entry : stored) {
      push(entry);
    }
    Check.that(
        applied >= start.index() && applied <= lastIndex(),
        "the applied index (%d) lies between the start and the end (%d) of the log",
        applied,
        lastIndex());
    Check.that(
        committed <= lastIndex(),
        "the log ends (%2$d) at or after the commit index (%1$d)",
        committed,
        lastIndex());
    this.committed = applied;
    this.applied = applied;
    this.issued = applied;
    this.handed = lastIndex();
    this.persisted = lastIndex();
    commit(committed);
  }

  long startIndex() {
    return start.index();
  }

  long lastIndex() {
    return start.index() + size;
  }

  LogPosition last() {
    return position(lastIndex());
  }

  long committed() {
    return committed;
  }

  long applied() {
    return applied;
  }

  long persisted() {
    return persisted;
  }

  /// Whether a snapshot replaced the log and is not durable yet.
  boolean resetting() {
    return persisted < start.index();
  }

  Entry entry(long index) {
    Check.that(index > startIndex() && index <= lastIndex(), "entry %d lies in the log", index, 0);
    return entries[head + (int) (index - start.index()) - 1];
  }

  /// The position with `index`, which is that of an entry or of the start of the log.
  LogPosition position(long index) {
    return index == start.index() ? start : entry(index).position();
  }

  long term(long index) {
    return index == start.index() ? start.term() : entry(index).term();
  }

  boolean matches(LogPosition position) {
    return position.index() >= start.index()
        && position.index() <= lastIndex()
        && term(position.index()) == position.term();
  }

  /// The last index here that may match a log with `term` at `index`. Terms never decrease along a
  /// log, so entries of a later term cannot match (fast back-off). Returns `index` itself if it is
  /// before the start of the log.
  long candidate(long index, long term) {
    long at = Math.min(index, lastIndex());
    while (at > startIndex() && term(at) > term) {
      at--;
    }
    return at;
  }

  /// Appends an entry that this leader created.
  void append(Entry entry) {
    push(entry);
  }

  /// Appends a leader's entries after `previous`, which matches. An existing entry is replaced,
  /// with all that follow it, only if it conflicts. A delayed append must not truncate entries that
  /// a later append added.
  void accept(LogPosition previous, List<Entry> incoming) {
    Check.that(matches(previous), "entries are appended after a matching position");
    int known = 0;
    long expected = previous.index() + 1;
    for (; known < incoming.size() && expected <= lastIndex(); known++, expected++) {
      var entry = incoming.get(known);
      Check.that(entry.index() == expected, "entry %d follows %d", entry.index(), expected - 1);
      if (term(expected) != entry.term()) {
        truncate(expected);
        break;
      }
    }
    for (; known < incoming.size(); known++) {
      push(incoming.get(known));
    }
  }

  void commit(long index) {
    Check.that(index <= lastIndex(), "commit %d lies within the log (%d)", index, lastIndex());
    while (committed < index) {
      waitingBytes += entry(++committed).bytes();
    }
  }

  /// Bytes of the entries that are committed and not applied.
  long waitingBytes() {
    return waitingBytes;
  }

  /// Entries from `from` on, at most `maxBytes` in total, but at least one if there is any.
  Batch batch(long from, long maxBytes) {
    if (batch != null && batch.from == from && !batch.entries.isEmpty()) {
      return batch;
    }
    long to = from;
    long bytes = 0;
    for (; to <= lastIndex(); to++) {
      bytes += entry(to).bytes();
      if (bytes > maxBytes && to > from) {
        bytes -= entry(to).bytes();
        break;
      }
    }
    batch = new Batch(from, slice(from, to), bytes);
    return batch;
  }

  boolean hasUnhanded() {
    return handed < lastIndex() || arrived != null;
  }

  /// Whether [#issue] would return anything. It does not while earlier entries fill `maxBytes` and
  /// are still being applied.
  boolean hasUnissued(long maxBytes) {
    return issued < Math.min(committed, persisted)
        && !resetting()
        && (issuedBytes == 0 || issuedBytes + entry(issued + 1).bytes() <= maxBytes);
  }

  /// Returns the entries that are new since the last call, to be written as write `number`.
  List<Entry> hand(long number) {
    var fresh = slice(handed + 1, lastIndex() + 1);
    handed = lastIndex();
    writes.add(new Write(number, handed));
    return fresh;
  }

  /// The write of the last [#hand] has no content, and will not be reported.
  void dropLastWrite() {
    writes.removeLast();
  }

  /// The position of a snapshot that replaced the log. Returns it once, then null.
  @Nullable SnapshotMark handSnapshot() {
    var mark = arrived;
    arrived = null;
    return mark;
  }

  /// Whether a write is in progress.
  boolean writing() {
    return !writes.isEmpty();
  }

  /// Write `number` and all earlier ones are durable.
  void persisted(long number) {
    var write = writes.poll();
    Check.that(
        write != null && write.number == number, "writes become durable in order (%d)", number, 0);
    if (write != null && write.last > persisted) {
      persisted = write.last;
      issued = Math.max(issued, start.index());
      applied = Math.max(applied, start.index());
    }
  }

  /// Committed and durable entries that were not issued yet. The total of issued and unapplied
  /// entries stays below `maxBytes`, but one entry is always allowed.
  List<Entry> issue(long maxBytes) {
    long end = resetting() ? issued : Math.min(committed, persisted);
    long from = issued + 1;
    while (issued < end) {
      long bytes = entry(issued + 1).bytes();
      if (issuedBytes > 0 && issuedBytes + bytes > maxBytes) {
        break;
      }
      issuedBytes += bytes;
      issued++;
    }
    return slice(from, issued + 1);
  }

  /// Advances the applied cursor by one. Null if a snapshot already covers that entry.
  @Nullable Entry applyNext() {
    Check.that(applied < issued, "only issued entries are applied");
    if (++applied <= startIndex()) {
      return null;
    }
    var entry = entry(applied);
    issuedBytes -= entry.bytes();
    waitingBytes -= entry.bytes();
    return entry;
  }

  void trim(long index) {
    if (index <= startIndex()) {
      return;
    }
    Check.that(index <= applied, "only applied entries (%2$d) are trimmed (%1$d)", index, applied);
    var last = position(index);
    int count = (int) (index - startIndex());
    Arrays.fill(entries, head, head + count, null);
    head += count;
    size -= count;
    start = last;
    batch = null;
  }

  /// Replaces the whole log by a snapshot.
  void reset(SnapshotMark mark) {
    Check.that(mark.last().index() > committed, "a snapshot ends after the commit index");
    Arrays.fill(entries, head, head + size, null);
    head = 0;
    size = 0;
    start = mark.last();
    arrived = mark;
    batch = null;
    committed = start.index();
    issuedBytes = 0;
    waitingBytes = 0;
    handed = start.index();
    replaced(0);
  }

  private void truncate(long from) {
    Check.that(
        from > committed,
        "entries up to the commit index (%2$d) are never replaced (%1$d)",
        from,
        committed);
    int kept = (int) (from - start.index()) - 1;
    Arrays.fill(entries, head + kept, head + size, null);
    size = kept;
    batch = null;
    handed = Math.min(handed, lastIndex());
    replaced(lastIndex());
  }

  /// Lowers the claims of all writes, complete or in progress, to at most `last`.
  private void replaced(long last) {
    persisted = Math.min(persisted, last);
    for (var write : writes) {
      write.last = Math.min(write.last, last);
    }
  }

  private void push(Entry entry) {
    Check.that(entry.index() == lastIndex() + 1, "entry %d follows %d", entry.index(), lastIndex());
    Check.that(
        entry.term() >= term(lastIndex()), "terms never fall along a log (%d)", entry.index(), 0);
    if (head + size == entries.length) {
      makeRoom();
    }
    entries[head + size++] = entry;
    batch = null;
  }

  private void makeRoom() {
    if (size > entries.length / 2) {
      entries = Arrays.copyOfRange(entries, head, head + entries.length * 2);
    } else {
      System.arraycopy(entries, head, entries, 0, size);
      Arrays.fill(entries, size, entries.length, null);
    }
    head = 0;
  }

  private List<Entry> slice(long from, long to) {
    if (from >= to) {
      return List.of();
    }
    int at = head + (int) (from - start.index()) - 1;
    return List.copyOf(Arrays.asList(entries).subList(at, at + (int) (to - from)));
  }
}
