package io.concordkv.cli.dump;

import io.concordkv.raft.Entry;
import io.concordkv.replica.wire.LogRecord;
import io.concordkv.storage.wal.WalRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The result of a first pass over a log: the surviving and the committed entries. Both are known
/// only after the last record has been read.
final class LogSurvey implements Consumer<WalRecord> {
  private final TreeMap<Long, Group> groups = new TreeMap<>();

  /// The state of an entry.
  enum Fate {
    /// Committed: no later leader can replace it.
    COMMITTED,
    /// In the log, without evidence that it is committed.
    UNCOMMITTED,
    /// Replaced by a later entry of the same or a lower index, or by a snapshot.
    OVERWRITTEN
  }

  /// A contiguous section of the log of a group, up to its restart at another index.
  static final class Era {
    private long[] writers = new long[64];
    private int size;
    private long first;
    private long committed;

    private void append(long from, int count, long ordinal) {
      if (size == 0 || from <= first) {
        first = from;
        size = 0;
      }
      size = Math.toIntExact(from - first);
      if (writers.length < size + count) {
        writers = Arrays.copyOf(writers, Math.max(2 * writers.length, size + count));
      }
      for (int i = 0; i < count; i++) {
        writers[size++] = ordinal + i;
      }
    }

    /// The first index; 0 if it has no entries.
    long first() {
      return first;
    }

    /// The last index.
    long last() {
      return first + size - 1;
    }

    private boolean follows(long from) {
      return size == 0 || from <= last() + 1;
    }

    private Fate fate(long index, long ordinal, boolean newest) {
      boolean stayed = index >= first && index <= last() && stays(index, ordinal);
      if (!stayed) {
        return Fate.OVERWRITTEN;
      }
      return index <= committed ? Fate.COMMITTED : newest ? Fate.UNCOMMITTED : Fate.OVERWRITTEN;
    }

    private boolean stays(long index, long ordinal) {
      return writers[(int) (index - first)] == ordinal;
    }
  }

  /// The log of one group. Entries are numbered in write order.
  static final class Group {
    private final List<Era> eras = new ArrayList<>(List.of(new Era()));
    private long written;

    private void add(LogRecord record) {
      switch (record) {
        case LogRecord.Append(var state, var previous, var entries) -> {
          if (!entries.isEmpty()) {
            long first = previous.index() + 1;
            if (!newest().follows(first)) {
              eras.add(new Era());
            }
            newest().append(first, entries.size(), written);
            written += entries.size();
          }
          if (state != null) {
            newest().committed = Math.max(newest().committed, state.committed());
          }
        }
        case LogRecord.Start _ -> endEra();
        case LogRecord.Removed(_, var copy) -> {
          if (!copy) {
            endEra();
          }
        }
        case LogRecord.Trimmed _, LogRecord.Suspect _ -> {}
      }
    }

    private void endEra() {
      if (written > 0) {
        eras.add(new Era());
      }
    }

    Era newest() {
      return eras.getLast();
    }

    /// Marks entries up to `index` as committed, because the state has applied them.
    void applied(long index) {
      newest().committed = Math.max(newest().committed, index);
    }
  }

  @Override
  public void accept(WalRecord record) {
    groups.computeIfAbsent(record.group(), _ -> new Group()).add(LogRecord.decode(record));
  }

  @Nullable Group group(long id) {
    return groups.get(id);
  }

  /// Returns a second pass over the same records, which knows the results of the first one.
  Walk walk(Visitor visitor) {
    return new Walk(visitor);
  }

  /// Receives the contents of the log in order.
  interface Visitor {
    /// Receives a record. Its entries follow one at a time.
    void record(long group, LogRecord record);

    void entry(long group, Era era, Entry entry, Fate fate);
  }

  /// The second pass.
  final class Walk implements Consumer<WalRecord> {
    private final Visitor visitor;
    private final TreeMap<Long, Progress> progress = new TreeMap<>();

    private Walk(Visitor visitor) {
      this.visitor = visitor;
    }

    private static final class Progress {
      private int era;
      private long written;
      private long last;
    }

    @Override
    public void accept(WalRecord record) {
      var decoded = LogRecord.decode(record);
      var at = progress.computeIfAbsent(record.group(), _ -> new Progress());
      visitor.record(record.group(), decoded);
      if (decoded instanceof LogRecord.Start && at.written > 0) {
        at.era++;
        at.last = 0;
      }
      if (!(decoded instanceof LogRecord.Append append) || append.entries().isEmpty()) {
        return;
      }
      if (at.last > 0 && append.previous().index() > at.last) {
        at.era++;
      }
      var group = groups.get(record.group());
      if (group == null) {
        throw new IllegalStateException("the first pass did not see this group");
      }
      var era = group.eras.get(at.era);
      for (var entry : append.entries()) {
        var fate = era.fate(entry.index(), at.written, era == group.newest());
        at.written++;
        visitor.entry(record.group(), era, entry, fate);
      }
      at.last = append.entries().getLast().index();
    }
  }
}
