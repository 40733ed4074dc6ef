package io.concordkv.backup.journal;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;

/// The hashes of a shard at a position of its journal, computed from its store.
///
/// @param keys the CRC32C of all readable versions of keys, up to `revision`
/// @param users the CRC32C of its users and roles
public record ContentHash(
    long shard, long position, long revision, long compactRevision, int keys, int users) {
  public void write(ByteWriter out) {
    out.varint(shard).varint(position).varint(revision).u64(compactRevision).u32(keys).u32(users);
  }

  public static ContentHash read(ByteReader in) {
    return new ContentHash(in.varint(), in.varint(), in.varint(), in.u64(), in.u32(), in.u32());
  }
}
