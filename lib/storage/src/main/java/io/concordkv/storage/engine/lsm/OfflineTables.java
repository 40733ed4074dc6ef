package io.concordkv.storage.engine.lsm;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.Findings;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.lsm.block.BlockCache;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.manifest.Manifest;
import io.concordkv.storage.engine.lsm.manifest.ManifestEdit;
import io.concordkv.storage.engine.lsm.manifest.ManifestRescue;
import io.concordkv.storage.engine.lsm.table.FileCopies;
import io.concordkv.storage.engine.lsm.table.RescueRun;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.TableFormat;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import io.concordkv.storage.engine.lsm.table.TableVerifier;
import io.concordkv.storage.engine.lsm.table.ValueFile;
import io.concordkv.storage.engine.lsm.table.ValueFileFormat;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import io.concordkv.storage.engine.lsm.table.ValueFileVerifier;
import io.concordkv.storage.engine.lsm.table.ValueFiles;
import io.concordkv.storage.engine.run.MergingIterator;
import io.concordkv.storage.engine.run.SortedRun;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/// Checks and reads the files of a closed engine, damaged or not. It never writes.
///
/// The order of the tables decides which version of a key is the newest: level 0 by descending id,
/// then level by level. A manifest with damaged records still names most tables. Tables that no
/// intact record names are ordered by mark, before named tables with the same or a lower mark. This
/// is right for flushed tables. A compacted table has the highest mark of its inputs and may belong
/// below a table with a lower mark. So if tables of uncertain order have different versions of a
/// key, the findings say so.
final class OfflineTables {
  private final FileSystem files;
  private final String directory;
  private final Findings findings;
  private final ValueFiles values;
  private final List<Table> open = new ArrayList<>();

  OfflineTables(FileSystem files, String directory, Findings findings) {
    this.files = files;
    this.directory = directory;
    this.findings = findings;
    this.values = new ValueFiles(files, directory);
  }

  /// Checks all files. Returns the mark of the content, or -1 if it is unknown.
  static long check(FileSystem files, String directory, Findings findings) {
    var manifest = ManifestRescue.read(files, directory, Manifest.MAIN_TREE, findings);
    var placed = new TreeMap<Long, TableInfo>();
    for (var each : manifest.tables()) {
      placed.put(each.table().id(), each.table());
      long before = findings.damageCount();
      TableVerifier.check(files, directory, each.table(), findings);
      if (findings.damageCount() > before) {
        findings.note(
            "the table %016x is in level %d and has keys from '%s' to '%s'"
                .formatted(
                    each.table().id(),
                    each.level(),
                    each.table().smallest(),
                    each.table().largest()));
      }
    }
    checkValues(files, directory, placed.values(), findings);
    if (manifest.whole()) {
      checkLevels(directory, manifest.tables(), findings);
      return manifest.mark();
    }
    var unnamed = new ArrayList<TableInfo>();
    for (var id : ids(files, directory)) {
      if (!placed.containsKey(id)) {
        var info = info(files, directory, id, findings);
        if (info != null) {
          TableVerifier.check(files, directory, info, findings);
          unnamed.add(info);
        }
      }
    }
    checkValues(files, directory, unnamed, findings);
    return -1;
  }

  /// Checks one copied file by its own checksums, and reports damage to `findings`. A table and a
  /// value file can be checked without the manifest.
  static void checkCopy(FileSystem files, String directory, String name, Findings findings) {
    try {
      if (TableFormat.id(name) >= 0) {
        var table = Table.openAlone(files, directory, name);
        try {
          readAll(table.parts()::next);
        } finally {
          table.close();
        }
      } else if (ValueFileFormat.id(name) >= 0) {
        var values = ValueFile.alone(files, directory, name);
        try {
          readAll(values.walk()::next);
        } finally {
          values.close();
        }
      }
    } catch (CorruptionError damaged) {
      findings.damaged(damaged);
    }
  }

  private static void readAll(IntSupplier parts) {
    while (parts.getAsInt() > 0) {
      // Each part is checked when it is read.
    }
  }

  /// Checks each value file that one of `tables` refers to.
  private static void checkValues(
      FileSystem files, String directory, Collection<TableInfo> tables, Findings findings) {
    var uses = new TreeMap<Long, ValueFileUsage>();
    var copies = new TreeMap<Long, FileCopies>();
    for (var table : tables) {
      for (var use : table.values()) {
        uses.put(use.file(), use);
        copies.put(use.file(), table.copies());
      }
    }
    uses.forEach((id, use) ->
        ValueFileVerifier.check(
            files, directory, use, Objects.requireNonNull(copies.get(id)), findings));
  }

  private static void checkLevels(
      String directory, List<ManifestEdit.Placed> placed, Findings findings) {
    for (int level = 1; level < Levels.COUNT; level++) {
      int number = level;
      var tables =
          placed.stream()
              .filter(each -> each.level() == number)
              .map(ManifestEdit.Placed::table)
              .sorted(Comparator.comparing(TableInfo::smallest))
              .toList();
      for (int i = 1; i < tables.size(); i++) {
        // A table may begin where a deleted range of the previous one ends.
        if (tables.get(i - 1).largest().compareTo(tables.get(i).smallest()) > 0) {
          findings.damaged(
              "%s: the tables %016x and %016x of level %d overlap"
                  .formatted(directory, tables.get(i - 1).id(), tables.get(i).id(), level));
        }
      }
    }
  }

  private static List<Long> ids(FileSystem files, String directory) {
    return files.list(directory).stream()
        .map(TableFormat::id)
        .filter(id -> id >= 0)
        .distinct()
        .toList();
  }

  /// The properties in the file of a table; null if they are damaged.
  private static @Nullable TableInfo info(
      FileSystem files, String directory, long id, Findings findings) {
    try {
      var table = Table.openAlone(files, directory, id);
      table.close();
      return table.info();
    } catch (CorruptionError damaged) {
      findings.damaged(damaged);
      findings.note("which keys the table %016x had cannot be told: it is left out".formatted(id));
      return null;
    }
  }

  /// Passes all readable pairs to `pairs`. Returns the highest known mark, or -1.
  long rescue(BiConsumer<Bytes, Bytes> pairs) {
    var manifest = ManifestRescue.read(files, directory, Manifest.MAIN_TREE, findings);
    long mark = manifest.mark();
    var unnamed = manifest.whole() ? List.<TableInfo>of() : unnamed(manifest.tables());
    var tables = newestFirst(manifest.tables());
    long newest = tables.stream().mapToLong(TableInfo::mark).max().orElse(-1);
    boolean amid = unnamed.stream().anyMatch(info -> info.mark() <= newest);
    unnamed.forEach(info -> insert(tables, info));
    var runs = new ArrayList<SortedRun>();
    int uncertain = 0;
    try {
      for (var info : tables) {
        mark = Math.max(mark, info.mark());
        add(runs, info);
        uncertain = amid || unnamed.contains(info) ? runs.size() : uncertain;
      }
      merge(runs, uncertain, pairs);
    } finally {
      open.forEach(Table::close);
    }
    return mark == 0 && !manifest.whole() ? -1 : mark;
  }

  private List<TableInfo> unnamed(List<ManifestEdit.Placed> named) {
    var found = new ArrayList<TableInfo>();
    for (var id : ids(files, directory)) {
      if (named.stream().noneMatch(each -> each.table().id() == id)) {
        var info = info(files, directory, id, findings);
        if (info != null) {
          found.add(info);
        }
      }
    }
    found.sort(Comparator.comparingLong(TableInfo::mark).thenComparingLong(TableInfo::id));
    return found;
  }

  /// Inserts a table before those with the same or a lower mark.
  private static void insert(List<TableInfo> tables, TableInfo unnamed) {
    int at = 0;
    while (at < tables.size() && tables.get(at).mark() > unnamed.mark()) {
      at++;
    }
    tables.add(at, unnamed);
  }

  private static List<TableInfo> newestFirst(List<ManifestEdit.Placed> tables) {
    var order =
        Comparator.comparingInt(ManifestEdit.Placed::level)
            .thenComparing(
                Comparator.<ManifestEdit.Placed>comparingLong(each -> each.table().id())
                    .reversed());
    return new ArrayList<>(tables.stream().sorted(order).map(ManifestEdit.Placed::table).toList());
  }

  private void add(List<SortedRun> runs, TableInfo info) {
    try {
      var table = Table.open(files, directory, info, new BlockCache(0), values);
      open.add(table.checked());
      findings.file(info.bytes());
      runs.add(new RescueRun(table, findings));
    } catch (CorruptionError damaged) {
      findings.damaged(damaged);
      lose(info);
    }
  }

  private void lose(TableInfo info) {
    findings.lost(
        new KeyRange(info.smallest(), info.largest().successor()),
        true,
        TableFormat.path(directory, info) + ", which may have deleted all keys behind them, too");
  }

  /// @param uncertain the number of runs at the front whose order is only probable
  private void merge(List<SortedRun> runs, int uncertain, BiConsumer<Bytes, Bytes> pairs) {
    var merge = new MergingIterator(runs, Order.ASCENDING);
    long doubtful = 0;
    var doubts = uncertain > 1 ? new Doubts(runs.subList(0, uncertain)) : null;
    for (merge.toCeiling(Bytes.EMPTY); merge.valid(); merge.step()) {
      if (doubts != null && doubts.concern(merge.key())) {
        doubtful++;
      }
      if (!merge.deletes()) {
        var value = value(merge);
        if (value != null) {
          pairs.accept(merge.key(), value);
        }
      }
    }
    if (doubtful > 0) {
      findings.note(
          doubtful
              + " keys have different versions in tables whose order is not known for certain: the"
              + " result has that of the table with the highest mark, which may be an older one,"
              + " or one that was deleted");
    }
  }

  /// The value of a key that is not deleted; null if its value file is damaged.
  private @Nullable Bytes value(MergingIterator merge) {
    try {
      return merge.value();
    } catch (CorruptionError damaged) {
      findings.damaged(damaged);
      var key = merge.key();
      findings.lost(
          new KeyRange(key, key.successor()), false, String.valueOf(damaged.getMessage()));
      return null;
    }
  }

  /// Finds keys with different values in several runs. Asked before the merge moves on.
  private record Doubts(List<SortedRun> runs) {
    boolean concern(Bytes key) {
      SortedRun first = null;
      for (var run : runs) {
        if (run.valid() && run.key().equals(key)) {
          if (first == null) {
            first = run;
          } else if (!isSame(first, run)) {
            return true;
          }
        }
      }
      return false;
    }

    private static boolean isSame(SortedRun one, SortedRun other) {
      try {
        var reference = one.reference();
        boolean shared = reference != null && reference.equals(other.reference());
        return shared || Objects.equals(one.value(), other.value());
      } catch (CorruptionError unreadable) {
        return false;
      }
    }
  }
}
