package io.concordkv.replica.timing;

import io.concordkv.raft.Entry;
import java.util.Arrays;
import java.util.List;

/// The times at which recent log entries reached each step on this member. It shows which step made
/// a write slow.
///
/// One row stands for all entries of a loop iteration, so the cost does not depend on their number.
public final class EntryTimes {
  /// The maximum number of rows, a power of two, with 32 bytes each. Older entries are unknown.
  private static final int ROWS = 1 << 8;

  // The columns grow with the first rows, since a node may have thousands of idle groups.
  private long[] lastIndex = new long[1];

  /// A ring with the time at which each recent entry was appended.
  private long[] appended = new long[1];

  /// A ring with the time at which each entry was synced. It is valid before `nextDurable`.
  private long[] durable = new long[1];

  /// A ring with the time at which each entry was committed. It is valid before `nextCommitted`.
  private long[] committed = new long[1];

  /// The row of the next append. Rows are numbered from 0 and reused modulo `ROWS`.
  private long next;

  /// The first row whose entries are not yet synced.
  private long nextDurable;

  /// The first row whose entries are not yet committed.
  private long nextCommitted;

  /// This member has appended `entries` to its log.
  public void appended(List<Entry> entries, long now) {
    if (entries.isEmpty()) {
      return;
    }
    int row = (int) (next++ % ROWS);
    if (row == lastIndex.length) {
      lastIndex = Arrays.copyOf(lastIndex, 2 * row);
      appended = Arrays.copyOf(appended, 2 * row);
      durable = Arrays.copyOf(durable, 2 * row);
      committed = Arrays.copyOf(committed, 2 * row);
    }
    lastIndex[row] = entries.getLast().index();
    appended[row] = now;
    durable[row] = now;
    committed[row] = now;
    nextDurable = Math.max(nextDurable, next - ROWS);
    nextCommitted = Math.max(nextCommitted, next - ROWS);
  }

  /// This member has synced `entries`.
  public void durable(List<Entry> entries, long now) {
    if (!entries.isEmpty()) {
      nextDurable = reached(durable, nextDurable, entries.getLast().index(), now);
    }
  }

  public void committed(long last, long now) {
    nextCommitted = reached(committed, nextCommitted, last, now);
  }

  private long reached(long[] times, long from, long last, long now) {
    long each = from;
    while (each < next && lastIndex[(int) (each % ROWS)] <= last) {
      times[(int) (each++ % ROWS)] = now;
    }
    return each;
  }

  /// The steps of the entry at `index` until `now`, when it is applied. Unknown steps take no time.
  public WriteSteps steps(long index, long now) {
    for (long each = next - 1; each >= Math.max(0, next - ROWS); each--) {
      int row = (int) (each % ROWS);
      boolean first = each == 0 || each == next - ROWS;
      if (lastIndex[row] >= index && (first || lastIndex[(int) ((each - 1) % ROWS)] < index)) {
        // Only some entries of an iteration may be committed.
        long commit = each < nextCommitted ? committed[row] : now;
        long written = each < nextDurable ? Math.min(durable[row], commit) : commit;
        return new WriteSteps(
            appended[row], written - appended[row], commit - written, now - commit);
      }
    }
    return new WriteSteps(now, 0, 0, 0);
  }
}
