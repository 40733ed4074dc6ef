package io.concordkv.storage.engine.lsm.manifest;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.Findings;
import java.util.List;
import java.util.TreeMap;

/// The readable part of a manifest. Nothing is written.
///
/// @param tables the named tables. If the manifest is damaged, some may be missing or obsolete
/// @param mark 0 if unknown
/// @param whole whether the manifest is undamaged
public record ManifestRescue(List<ManifestEdit.Placed> tables, long mark, boolean whole) {
  public ManifestRescue {
    tables = List.copyOf(tables);
  }

  /// Reads `tree` from the manifest in `directory`. Damage goes to `findings`.
  public static ManifestRescue read(
      FileSystem files, String directory, long tree, Findings findings) {
    try {
      var state = Manifest.look(files, directory, tree);
      return new ManifestRescue(state.tables(), state.mark(), true);
    } catch (CorruptionError damaged) {
      findings.damaged(damaged);
      findings.note(
          "the manifest is damaged: if it was the only one to name a table whose file is gone too,"
              + " nothing is known of that table");
    }
    var tables = new TreeMap<Long, ManifestEdit.Placed>();
    long mark = 0;
    for (var edit : edits(files, directory, findings)) {
      if (edit.tree() == tree) {
        if (edit.replaced()) {
          tables.clear();
        }
        edit.removed().forEach(tables::remove);
        edit.added().forEach(placed -> tables.put(placed.table().id(), placed));
        mark = Math.max(edit.replaced() ? 0 : mark, edit.mark());
      }
    }
    return new ManifestRescue(List.copyOf(tables.values()), mark, false);
  }

  /// The valid edits of the current manifest, or of the newest one if `CURRENT` is damaged.
  private static List<ManifestEdit> edits(FileSystem files, String directory, Findings findings) {
    long number = -1;
    for (var name : files.list(directory)) {
      if (ManifestFile.isManifest(name)) {
        number = Math.max(number, ManifestFile.number(name));
      }
    }
    try {
      number = CurrentFile.read(files, directory);
    } catch (CorruptionError | FileException unreadable) {
      // Two manifests exist only for a moment, and the newer is complete before CURRENT names it.
    }
    if (number < 0 || !files.exists(ManifestFile.path(directory, number))) {
      findings.note("there is no manifest: how old tables are is told by their marks and numbers");
      return List.of();
    }
    return ManifestFile.salvage(files, directory, number);
  }
}
