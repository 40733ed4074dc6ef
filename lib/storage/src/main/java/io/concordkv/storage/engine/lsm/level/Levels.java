package io.concordkv.storage.engine.lsm.level;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.storage.engine.EngineSizes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.lsm.options.TableOptions;
import io.concordkv.storage.engine.lsm.table.FileCopies;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import io.concordkv.storage.engine.run.DeletedRanges;
import io.concordkv.storage.engine.run.RangeTombstones;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The tables of the content at one moment. Immutable; each change creates a new instance.
///
/// Tables of level 0 may overlap and are ordered newest first. Those of a deeper level are disjoint
/// and ordered by key. A higher level has newer versions than a deeper one.
///
/// Instances have a reference count: the engine holds the current one, each view and compaction its
/// own. The last release lets the loop delete obsolete tables.
public final class Levels {
  public static final int COUNT = TableOptions.LEVELS;

  public static final int BOTTOM = COUNT - 1;

  private static final Comparator<Table> NEWEST_FIRST =
      Comparator.<Table>comparingLong(table -> table.info().id()).reversed();
  private static final Comparator<Table> BY_KEY =
      Comparator.comparing(table -> table.info().smallest());

  private final List<List<Table>> levels;
  private final List<@Nullable LevelTombstones> deletions = new ArrayList<>();

  /// This level and all deeper ones are empty.
  private final int count;

  private final AtomicInteger holders = new AtomicInteger(1);

  /// Computed at the first use, by any thread.
  private volatile @Nullable List<ValueFileUsage> values;

  private Levels(List<List<Table>> levels) {
    this.levels = levels;
    levels.forEach(tables -> deletions.add(LevelTombstones.of(tables)));
    int count = COUNT;
    while (count > 0 && levels.get(count - 1).isEmpty()) {
      count--;
    }
    this.count = count;
  }

  /// A table and its level.
  public record Placed(int level, Table table) {}

  public static Levels of(List<Placed> placed) {
    var levels = new ArrayList<List<Table>>();
    for (int level = 0; level < COUNT; level++) {
      levels.add(new ArrayList<>());
    }
    for (var each : placed) {
      levels.get(each.level()).add(each.table());
      each.table().retain();
    }
    for (int level = 0; level < COUNT; level++) {
      levels.get(level).sort(level == 0 ? NEWEST_FIRST : BY_KEY);
    }
    return new Levels(levels.stream().map(List::copyOf).toList());
  }

  /// A table that overlaps another one of its level, below level 0; null if there is none.
  static @Nullable Table overlap(List<Placed> placed) {
    var sorted = placed.stream().filter(each -> each.level() > 0).toArray(Placed[]::new);
    Arrays.sort(
        sorted, Comparator.comparingInt(Placed::level).thenComparing(Placed::table, BY_KEY));
    for (int i = 1; i < sorted.length; i++) {
      var before = sorted[i - 1].table().span();
      var table = sorted[i].table();
      if (sorted[i].level() == sorted[i - 1].level() && before.overlaps(table.span())) {
        return table;
      }
    }
    return null;
  }

  /// The levels after `removed` tables are replaced by `added` ones.
  public Levels with(List<Table> removed, List<Placed> added) {
    var placed = new ArrayList<Placed>();
    for (int level = 0; level < COUNT; level++) {
      for (var table : levels.get(level)) {
        if (!removed.contains(table)) {
          placed.add(new Placed(level, table));
        }
      }
    }
    placed.addAll(added);
    return of(placed);
  }

  /// Adds a reference. Any thread may call it while another reference exists.
  public Levels retain() {
    holders.incrementAndGet();
    return this;
  }

  /// Drops a reference. Returns true for the last one; then the loop must retire this instance.
  boolean release() {
    return holders.decrementAndGet() == 0;
  }

  public List<Table> level(int level) {
    return levels.get(level);
  }

  public List<Table> all() {
    return levels.stream().flatMap(List::stream).toList();
  }

  /// The value of `key` in the newest table that has the key, or null if none has it.
  /// [Table#isDeleted] recognizes the result for a deleted key.
  public @Nullable Bytes get(Bytes key, long hash) {
    var first = levels.get(0);
    for (int i = 0; i < first.size(); i++) {
      var table = first.get(i);
      if (table.mayAnswer(hash) && table.span().contains(key)) {
        var answer = table.get(key, hash);
        if (answer != null) {
          return answer;
        }
      }
    }
    for (int level = 1; level < count; level++) {
      var tables = levels.get(level);
      int at = firstEndingAtOrAbove(tables, key);
      if (at < tables.size() && tables.get(at).span().contains(key)) {
        var answer = tables.get(at).get(key, hash);
        if (answer != null) {
          return answer;
        }
      }
    }
    return null;
  }

  /// The range tombstones of a level below level 0; null if there are none.
  public @Nullable RangeTombstones deletions(int level) {
    return deletions.get(level);
  }

  /// The tables of a level that overlap `range` with keys or range tombstones.
  public List<Table> overlapping(int level, KeyRange range) {
    return levels.get(level).stream().filter(table -> table.span().overlaps(range)).toList();
  }

  /// The smallest range that contains all `tables`.
  public static KeyRange hull(List<Table> tables) {
    var from = tables.getFirst().span().from();
    var to = tables.getFirst().span().to();
    for (var table : tables) {
      var span = table.span();
      from = span.from().compareTo(from) < 0 ? span.from() : from;
      var end = span.to();
      to = to == null || end == null ? null : end.compareTo(to) > 0 ? end : to;
    }
    return new KeyRange(from, to);
  }

  /// Whether a deeper level may have keys in `range`.
  public boolean mayHaveBelow(int level, KeyRange range) {
    for (int deeper = level + 1; deeper < COUNT; deeper++) {
      var tables = levels.get(deeper);
      int at = firstEndingAtOrAbove(tables, range.from());
      if (at < tables.size() && tables.get(at).span().overlaps(range)) {
        return true;
      }
    }
    return false;
  }

  /// Whether a deeper level may have `key`.
  public boolean mayHaveBelow(int level, Bytes key) {
    for (int deeper = level + 1; deeper < count; deeper++) {
      var tables = levels.get(deeper);
      int at = firstEndingAtOrAbove(tables, key);
      if (at < tables.size() && tables.get(at).span().contains(key)) {
        return true;
      }
    }
    return false;
  }

  /// Each table with its level, without copy numbers.
  public List<String> layout() {
    var all = new ArrayList<String>();
    for (int level = 0; level < COUNT; level++) {
      for (var table : levels.get(level)) {
        all.add("level %d: %s".formatted(level, table.info().with(FileCopies.NONE)));
      }
    }
    return all;
  }

  /// The value files in use, with the bytes that all tables refer to. Ordered by id.
  public List<ValueFileUsage> values() {
    var known = values;
    if (known == null) {
      known = sumValues();
      values = known;
    }
    return known;
  }

  private List<ValueFileUsage> sumValues() {
    var uses = new TreeMap<Long, ValueFileUsage>();
    for (var table : all()) {
      for (var use : table.info().values()) {
        uses.merge(use.file(), use, ValueFileUsage::plus);
      }
    }
    return List.copyOf(uses.values());
  }

  /// The copy numbers of all files.
  public FileCopies copies() {
    var all = new TreeMap<Long, Integer>();
    this.all().forEach(table -> all.putAll(table.info().copies().numbers()));
    return all.isEmpty() ? FileCopies.NONE : new FileCopies(all);
  }

  /// The ids of all files, ascending.
  public List<Long> files() {
    var tables = all().stream().map(table -> table.info().id());
    return Stream.concat(tables, values().stream().map(ValueFileUsage::file)).sorted().toList();
  }

  public long bytes(int level) {
    return bytes(levels.get(level));
  }

  public static long bytes(List<Table> tables) {
    long sum = 0;
    for (var table : tables) {
      sum += table.info().bytes();
    }
    return sum;
  }

  /// The approximate number of live keys: entries of all tables less twice the tombstones. A table
  /// within a deleted range of a newer table or of `newer` counts as empty.
  public long count(List<DeletedRanges> newer) {
    var above = new ArrayList<>(newer);
    long sum = 0;
    for (int level = 0; level < COUNT; level++) {
      var deleted = new ArrayList<DeletedRanges>();
      for (var table : levels.get(level)) {
        if (above.stream().noneMatch(ranges -> ranges.contains(table.span()))) {
          sum += table.info().entries() - 2 * table.info().tombstones();
        }
        if (table.info().deletesRanges()) {
          // Tables of level 0 overlap; the next one is older.
          (level == 0 ? above : deleted).add(readable(table));
        }
      }
      above.addAll(deleted);
    }
    return sum;
  }

  /// The range tombstones of a table; none if they are damaged. A count must not fail; a read of
  /// these keys reports the damage.
  private static DeletedRanges readable(Table table) {
    try {
      return table.ranges();
    } catch (CorruptionError _) {
      return DeletedRanges.NONE;
    }
  }

  /// The sizes of an engine with these levels.
  ///
  /// @param memory bytes in memory
  /// @param files bytes in other files
  public EngineSizes sizes(long memory, long files) {
    return new EngineSizes(memory, files + fileBytes(), files + liveBytes());
  }

  long fileBytes() {
    return bytes(all()) + ValueFileUsage.fileBytes(values());
  }

  /// The approximate size of live data: the tables without data below them, and their values.
  long liveBytes() {
    var live = new ArrayList<Table>();
    for (int level = BOTTOM; level >= 0; level--) {
      var below = List.copyOf(live);
      for (var table : levels.get(level)) {
        if (below.stream().noneMatch(deeper -> deeper.span().overlaps(table.span()))) {
          live.add(table);
        }
      }
    }
    return bytes(live)
        + live.stream().mapToLong(each -> ValueFileUsage.bytes(each.info().values())).sum();
  }

  /// The index of the first table that ends at or above `key`. Tables are disjoint and ordered.
  static int firstEndingAtOrAbove(List<Table> tables, Bytes key) {
    int low = 0;
    int high = tables.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (tables.get(middle).endsBelow(key)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /// The index of the first table that starts at or above `key`. Tables are disjoint and ordered.
  public static int firstStartingAtOrAbove(List<Table> tables, Bytes key) {
    int low = 0;
    int high = tables.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (tables.get(middle).info().smallest().compareTo(key) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
