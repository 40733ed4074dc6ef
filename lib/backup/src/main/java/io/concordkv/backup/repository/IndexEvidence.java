package io.concordkv.backup.repository;

import io.concordkv.backup.journal.ContentHash;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;

/// The optional last part of an index. An index that was stored by format 5 or earlier lacks it.
///
/// @param savedMillis the backup has each write from before this time
/// @param continuous whether the backup is meant to get all later changes
/// @param keyspaces the ids in the last catalog
/// @param bases the positions of the bases since the previous index
/// @param hashes those since the previous index
/// @param newestMillis the latest time of an item of each shard
public record IndexEvidence(
    SourceIdentity source,
    long savedMillis,
    boolean continuous,
    List<Integer> keyspaces,
    ShardPositions bases,
    List<ContentHash> hashes,
    ShardPositions newestMillis) {
  /// Stands for the evidence of an older index, whose own time is all that is known.
  static IndexEvidence assumed(long millis) {
    return new IndexEvidence(
        SourceIdentity.UNKNOWN,
        millis,
        false,
        List.of(),
        ShardPositions.NONE,
        List.of(),
        ShardPositions.NONE);
  }

  void write(ByteWriter out) {
    source.write(out);
    bases.write(out.varint(savedMillis).flag(continuous).list(keyspaces, ByteWriter::u32));
    out.list(hashes, (w, each) -> each.write(w));
    newestMillis.write(out);
  }

  static IndexEvidence read(ByteReader in) {
    return new IndexEvidence(
        SourceIdentity.read(in),
        in.varint(),
        in.flag(),
        in.list(ByteReader::u32),
        ShardPositions.read(in),
        in.list(ContentHash::read),
        ShardPositions.read(in));
  }
}
