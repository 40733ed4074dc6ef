package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;

/// The settings and declarations of a keyspace, without its name, id and members: the part that
/// another cluster takes over. The format is docs/formats/journal.md.
///
/// @param rank the copies of a ranked keyspace at its creation; else 0
/// @param cursorId as [ShardDescriptor#cursorId]
public record PortableKeyspace(
    KeyspaceDescriptor descriptor, int rank, int cursorId, Bytes declarations) {
  private static final int KEYSPACE_BITS = 20;

  public static PortableKeyspace of(ShardMap map, KeyspaceDescriptor keyspace) {
    var settings = keyspace.settings().withReplicas(keyspace.settings().replicas());
    return new PortableKeyspace(
        named(keyspace.with(settings), 0, ""),
        keyspace.ranked() ? map.shardsOf(keyspace.id()).getFirst().firstCopies() : 0,
        map.shardsOf(keyspace.id()).getFirst().cursorId(),
        map.declarations().export(keyspace.id()));
  }

  /// An open keyspace with the kind and the settings of `like`.
  public static KeyspaceDescriptor named(KeyspaceDescriptor like, int id, String name) {
    return new KeyspaceDescriptor(
        id,
        name,
        like.kind(),
        like.partitioning(),
        like.settings(),
        false,
        like.ranked(),
        like.hadTransactions());
  }

  /// The cursor id of a keyspace that a primary creates in this generation of the replication to
  /// its standby.
  public static int newCursorId(long generation, int keyspace) {
    return generation == 0 ? 0 : (int) (generation << KEYSPACE_BITS ^ keyspace) & Integer.MAX_VALUE;
  }

  /// Whether the primary of this generation has created the keyspace.
  public boolean isOfGeneration(long generation) {
    return cursorId >>> KEYSPACE_BITS == newCursorId(generation, 0) >>> KEYSPACE_BITS;
  }

  public Bytes encode() {
    return new ByteWriter()
        .bytes(ShardMapFormat.row(descriptor).value())
        .u8(rank)
        .u32(cursorId)
        .bytes(declarations)
        .finish();
  }

  public static PortableKeyspace read(ByteReader in) {
    var read =
        new PortableKeyspace(ShardMapFormat.keyspace(0, in.bytes()), in.u8(), in.u32(), in.bytes());
    // Damage must show now, and not in the promotion.
    var _ = ShardMap.EMPTY.declarations().rowsToImport(0, read.declarations);
    return read;
  }
}
