package io.concordkv.storage.engine.lsm.level;

import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.lsm.manifest.ManifestEdit;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.TableFormat;
import io.concordkv.storage.engine.lsm.table.ValueFileFormat;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/// Finds and deletes tables and value files that the manifest does not name, for example after a
/// crash.
public final class ObsoleteFiles {
  private ObsoleteFiles() {}

  /// Deletes all files of an engine, damaged or not. After an interruption the rest cannot pass for
  /// valid content.
  public static void discard(FileSystem files, String directory) {
    var names = new ArrayList<>(files.list(directory));
    names.sort(Comparator.comparing((String name) -> !name.endsWith(".sst")));
    for (var name : names) {
      files.delete(directory + "/" + name);
    }
    files.syncDirectory(directory);
  }

  /// Deletes obsolete files. Returns the lowest id above all that were ever used. A missing file of
  /// the content, or a table with another length, is a `CorruptionError`.
  public static long remove(
      FileSystem files, String directory, List<ManifestEdit.Placed> alive, long nextFile) {
    var tables = new TreeSet<String>();
    var values = new TreeSet<String>();
    for (var placed : alive) {
      Table.look(files, directory, placed.table());
      tables.add(TableFormat.path(directory, placed.table()));
      for (var use : placed.table().values()) {
        values.add(ValueFileFormat.path(directory, use.file(), placed.table().copies()));
      }
    }
    long next = nextFile;
    for (var name : files.list(directory)) {
      long table = TableFormat.id(name);
      long value = ValueFileFormat.id(name);
      var path = directory + "/" + name;
      if ((table >= 0 && !tables.contains(path)) || (value >= 0 && !values.remove(path))) {
        files.delete(path);
      }
      next = Math.max(next, Math.max(table, value) + 1);
    }
    if (!values.isEmpty()) {
      throw TableFormat.damaged(
          values.first(), 0, "tables refer to this value file, but it is missing");
    }
    return next;
  }
}
