package io.concordkv.node.journal;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;

/// A job for which the shards keep their records.
///
/// @param expiryMillis the reader is removed after this time without a renewal
/// @param stamp differs for each renewal
/// @param durable the positions that it no longer needs
public record JournalReader(String name, long expiryMillis, long stamp, ShardPositions durable) {
  /// The name of the reader of a standby cluster.
  public static final String STANDBY = "standby";

  public void write(ByteWriter out) {
    durable.write(out.text(name).varint(expiryMillis).varint(stamp));
  }

  public static JournalReader read(ByteReader in) {
    return new JournalReader(in.text(), in.varint(), in.varint(), ShardPositions.read(in));
  }
}
