package io.concordkv.backup.repository;

import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;
import java.util.Optional;

/// The last single backups that a cluster has recorded, in all repositories. Two copies of a
/// cluster have the same ids, but each records only its own backups.
record SaveRecords(List<String> ids) {
  /// The records of the cluster just after it has recorded `backup`. They are empty for the backup
  /// of a schedule, and for one whose command has stored none, as before format 8.
  static Optional<SaveRecords> after(Repository repository, String backup) {
    var name = objectName(backup);
    return Optional.ofNullable(repository.store.get(name, 0, BlockSeal.MAX_BYTES))
        .map(stored -> repository.decode(name, stored, in -> in.list(ByteReader::text)))
        .map(ids -> new SaveRecords(ids.stream().filter(id -> !id.equals(backup)).toList()));
  }

  void store(Repository repository, String backup) {
    var _ =
        repository.write(objectName(backup), new ByteWriter().list(ids, ByteWriter::text).finish());
  }

  private static String objectName(String backup) {
    return Repository.backupOf(backup) + "/recorded";
  }

  /// Whether the cluster has never recorded a backup. It may have forgotten one that is older than
  /// all of its records.
  boolean lack(String backup) {
    return !ids.contains(backup)
        && (ids.isEmpty() || ids.stream().anyMatch(id -> id.compareTo(backup) < 0));
  }
}
