package io.concordkv.embedded.backup;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.files.CodecFile;
import io.concordkv.embedded.files.CodecRecord;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.store.SurvivingKeys;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/// Carries the codec records of a backup into a restored store.
///
/// The log names no codecs, so a commit after the backup may have changed them. That is impossible
/// while each commit leaves an entry of the map untouched. This class tracks one such entry per map
/// during the replay, and drops the record when none is left.
final class RestoredCodecs {
  private final NavigableMap<Bytes, CodecRecord> records;
  private final long lastCommit;

  /// The prefixes of the maps, by the key of their tracked entry.
  private final NavigableMap<Bytes, Bytes> tracked = new TreeMap<>();

  RestoredCodecs(FileSystemDirectory parent, BackupManifest.Named backup) {
    records = CodecFile.read(parent.child(backup.name()), backup.manifest().id());
    lastCommit = backup.manifest().to();
  }

  /// Call it before `batch` is written to `engine`.
  void beforeReplay(Engine engine, WriteBatch batch) {
    if (batch.mark() <= lastCommit || records.isEmpty()) {
      return;
    }
    var survivors = new SurvivingKeys(batch, true);
    var removed = survivors.removedFrom(tracked);
    var prefixes = List.copyOf(tracked.isEmpty() ? records.keySet() : removed.values());
    removed.keySet().forEach(tracked::remove);
    for (var prefix : prefixes) {
      try (var view = engine.view()) {
        var key = survivors.last(view, prefix);
        if (key == null) {
          records.remove(prefix);
        } else {
          tracked.put(key, prefix);
        }
      }
    }
  }

  void write(FileSystemDirectory store, long id) {
    CodecFile.write(store, id, records);
  }
}
