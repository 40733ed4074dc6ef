package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import java.util.List;
import java.util.function.LongPredicate;

/// A shard: a key range of a keyspace, replicated by one Raft group with the same id.
///
/// @param id never used again after the shard is dropped
/// @param to the exclusive end of the range, or empty if it has no end
/// @param epoch the number of splits from which the shard results. Its own range never changes
/// @param historyShard the shard id in the keys of history rows
/// @param parent the shard of which this one is a half, or 0 if it does not come from a split
/// @param startIndex in a half: its [#firstCopies]
/// @param startTerm in a primary or a standby: its [#cursorId]
/// @param founders the nodes that start the Raft group, before it has a leader
/// @param placement the nodes that should have a replica
public record ShardDescriptor(
    long id,
    int keyspace,
    Bytes from,
    Bytes to,
    long epoch,
    long historyShard,
    long parent,
    long startIndex,
    long startTerm,
    List<Long> founders,
    List<Long> placement,
    Purpose purpose) {
  /// The use of the Raft group. The order is that of the stored numbers.
  public enum Purpose {
    /// It has keys.
    KEYS,
    /// It will have keys: a split or a copy is in progress.
    RESERVED,
    /// It has no keys. Its leader allocates the revisions of all shards of the keyspace.
    SEQUENCER;

    public static Purpose reservedIf(boolean reserved) {
      return reserved ? RESERVED : KEYS;
    }
  }

  public ShardDescriptor {
    founders = List.copyOf(founders);
    placement = List.copyOf(placement);
  }

  /// The only shard of a new keyspace.
  public static ShardDescriptor whole(long id, int keyspace, List<Long> founders) {
    return part(id, keyspace, Bytes.EMPTY, Bytes.EMPTY, founders);
  }

  /// A shard of a new keyspace.
  public static ShardDescriptor part(
      long id, int keyspace, Bytes from, Bytes to, List<Long> founders) {
    return new ShardDescriptor(
        id, keyspace, from, to, 0, id, 0, 0, 0, founders, founders, Purpose.KEYS);
  }

  /// The group of a keyspace's sequencer.
  public static ShardDescriptor sequencer(long id, int keyspace, List<Long> founders) {
    return new ShardDescriptor(
        id,
        keyspace,
        Bytes.EMPTY,
        Bytes.EMPTY,
        0,
        id,
        0,
        0,
        0,
        founders,
        founders,
        Purpose.SEQUENCER);
  }

  /// Whether the shard does not exist yet.
  public boolean reserved() {
    return purpose == Purpose.RESERVED;
  }

  public boolean isSequencer() {
    return purpose == Purpose.SEQUENCER;
  }

  /// The number of its keyspace in the cursors of watches. A standby has that of its primary.
  public int cursorId() {
    return startTerm == 0 ? keyspace : (int) startTerm;
  }

  public ShardDescriptor withCursorId(int cursorId) {
    return with(cursorId, placement);
  }

  public ShardDescriptor placedOn(List<Long> nodes) {
    return with(startTerm, nodes);
  }

  private ShardDescriptor with(long startTerm, List<Long> placement) {
    return new ShardDescriptor(
        id,
        keyspace,
        from,
        to,
        epoch,
        historyShard,
        parent,
        startIndex,
        startTerm,
        founders,
        placement,
        purpose);
  }

  /// The number of replicas that each shard had at the creation of the keyspace.
  public int firstCopies() {
    return startIndex == 0 ? founders.size() : (int) startIndex;
  }

  /// The first bucket, in a keyspace that is sharded by hash.
  public int firstBucket() {
    return from.isEmpty() ? 0 : new ByteReader(from).u16();
  }

  /// The number of its buckets.
  public int buckets() {
    return (to.isEmpty() ? HashBuckets.COUNT : new ByteReader(to).u16()) - firstBucket();
  }

  public boolean hasBucket(int bucket) {
    return bucket >= firstBucket() && bucket - firstBucket() < buckets();
  }

  /// Whether more than half of the placement is out of reach, so that it can have no quorum.
  public boolean lacksMajority(LongPredicate reached) {
    int count = 0;
    for (long node : placement) {
      count += reached.test(node) ? 1 : 0;
    }
    return 2 * count < placement.size();
  }
}
