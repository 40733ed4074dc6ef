package io.concordkv.node.journal;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.Collection;
import java.util.TreeMap;

/// A shard of the source, and its place in the committed cut of this cluster.
///
/// @param source its id in the source
/// @param keyspace the id of its keyspace in the source
/// @param local the id of its copy, or 0 if it was dropped before it had one
/// @param items the number of staged items up to the cut
/// @param position [ShardPositions#ABSENT] before its first base
/// @param newestMillis the latest time of its items, or 0 if that is unknown. A negative value is
///   the fingerprint of its last record. Only the row has this field
public record DestinationShard(
    long source,
    int keyspace,
    long local,
    long items,
    long position,
    long revision,
    long newestMillis) {

  public DestinationShard withNewest(long millis) {
    return new DestinationShard(source, keyspace, local, items, position, revision, millis);
  }

  /// Whether the cut has data of this shard.
  public boolean isLive() {
    return position != ShardPositions.ABSENT && !isDropped();
  }

  public boolean isDropped() {
    return position == ShardPositions.DROPPED;
  }

  /// A shard without any item.
  public static DestinationShard of(long source, int keyspace, long local) {
    return new DestinationShard(source, keyspace, local, 0, ShardPositions.ABSENT, 0, 0);
  }

  public DestinationShard at(long nextItems, long nextPosition, long nextRevision) {
    return new DestinationShard(source, keyspace, local, nextItems, nextPosition, nextRevision, 0);
  }

  /// The positions of `shards`, by their ids in the source.
  public static ShardPositions cut(Collection<DestinationShard> shards) {
    var positions = new TreeMap<Long, Long>();
    shards.stream()
        .filter(each -> each.position != ShardPositions.ABSENT)
        .forEach(each -> positions.put(each.source, each.position));
    return new ShardPositions(positions);
  }

  /// The positions of `shards` by their ids in the source, and the known fingerprints of their last
  /// records under the negated ids.
  public static ShardPositions cutWithFingerprints(Collection<DestinationShard> shards) {
    var entries = new TreeMap<>(cut(shards).byShard());
    shards.stream()
        .filter(each -> each.newestMillis < ShardPositions.ABSENT)
        .forEach(each -> entries.put(-each.source, each.newestMillis));
    return new ShardPositions(entries);
  }

  public void write(ByteWriter out) {
    out.varint(source).u32(keyspace).varint(local).varint(items).varint(position).varint(revision);
  }

  public static DestinationShard read(ByteReader in) {
    return new DestinationShard(
        in.varint(), in.u32(), in.varint(), in.varint(), in.varint(), in.varint(), 0);
  }

  void writeRow(ByteWriter out) {
    write(out);
    if (newestMillis != 0) {
      out.varint(newestMillis);
    }
  }

  static DestinationShard readRow(ByteReader in) {
    return read(in).withNewest(in.remaining() == 0 ? 0 : in.varint());
  }
}
