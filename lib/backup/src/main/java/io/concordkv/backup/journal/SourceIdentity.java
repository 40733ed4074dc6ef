package io.concordkv.backup.journal;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;

/// The facts about a source that a backup needs beside its keyspaces.
///
/// @param backups the ids of the backup from which it was restored, and of its last single one
/// @param droppedKeyspaces counts its dropped keyspaces; -1: unknown
/// @param changeMillis the times of the last few versions of its catalog, the newest first. They
///   are no part of [#write]
public record SourceIdentity(
    HistoryIds ids, List<String> backups, int droppedKeyspaces, List<Long> changeMillis) {
  /// The identity in a backup that was stored by format 5 or earlier.
  public static final SourceIdentity UNKNOWN =
      new SourceIdentity(HistoryIds.NONE, List.of(), -1, List.of());

  public SourceIdentity changedAt(List<Long> millis) {
    return new SourceIdentity(ids, backups, droppedKeyspaces, millis);
  }

  public void write(ByteWriter out) {
    ids.write(out).list(backups, ByteWriter::text).u32(droppedKeyspaces);
  }

  public static SourceIdentity read(ByteReader in) {
    return new SourceIdentity(HistoryIds.read(in), in.list(ByteReader::text), in.u32(), List.of());
  }
}
