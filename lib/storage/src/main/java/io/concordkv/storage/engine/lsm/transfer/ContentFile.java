package io.concordkv.storage.engine.lsm.transfer;

import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.manifest.Manifest;
import io.concordkv.storage.engine.lsm.manifest.ManifestEdit;
import io.concordkv.storage.engine.lsm.table.FileCopies;
import io.concordkv.storage.engine.lsm.table.TableFormat;
import io.concordkv.storage.engine.lsm.table.ValueFileFormat;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/// A file of an engine's content, as described to another engine.
///
/// @param values whether it is a value file
/// @param bytes the size of the file
record ContentFile(long id, boolean values, long bytes) {
  /// The manifest edit that describes the content of `levels` completely.
  static ManifestEdit content(Levels levels, long nextFile, long mark) {
    var placed = LsmCheckpoint.placed(levels).stream().map(ManifestEdit.Placed::original).toList();
    return new ManifestEdit(Manifest.MAIN_TREE, true, nextFile, mark, List.of(), placed);
  }

  /// All files of the content in the order of transfer: value files before the tables that refer to
  /// them.
  static List<ContentFile> of(ManifestEdit content) {
    var values = new TreeMap<Long, ContentFile>();
    var tables = new ArrayList<ContentFile>();
    for (var placed : content.added()) {
      var table = placed.table();
      tables.add(new ContentFile(table.id(), false, table.bytes()));
      table
          .values()
          .forEach(
              use -> values.put(use.file(), new ContentFile(use.file(), true, use.fileBytes())));
    }
    tables.sort(Comparator.comparingLong(ContentFile::id));
    var all = new ArrayList<>(values.values());
    all.addAll(tables);
    return all;
  }

  String path(String directory, FileCopies copies) {
    return values
        ? ValueFileFormat.path(directory, id, copies)
        : TableFormat.path(directory, id, copies);
  }
}
