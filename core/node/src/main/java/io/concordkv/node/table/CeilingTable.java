package io.concordkv.node.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.RaiseCeiling;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import org.jspecify.annotations.Nullable;

/// The highest revision that the sequencer of a keyspace may have allocated. Only its group has the
/// row.
final class CeilingTable implements ReplicatedTable<RaiseCeiling> {
  private static final Bytes KEY = ShardKeys.named("ceiling").finish();

  /// The revision of an empty keyspace.
  private static final long FIRST = 1;

  /// The stored ceiling. It only grows.
  private long ceiling = FIRST;

  long ceiling() {
    return ceiling;
  }

  @Override
  public Class<RaiseCeiling> commands() {
    return RaiseCeiling.class;
  }

  @Override
  public void load(Engine engine) {
    var stored = engine.get(KEY);
    ceiling = stored == null ? FIRST : new ByteReader(stored).varint();
  }

  @Override
  public @Nullable ErrorCode apply(
      RaiseCeiling command, Principal by, long index, WriteBatch batch) {
    ceiling = Math.max(ceiling, command.ceiling());
    batch.put(KEY, new ByteWriter().varint(ceiling).finish());
    return null;
  }

  @Override
  public ClusterFeature feature() {
    return ceiling == FIRST ? ClusterFeature.BASE : ClusterFeature.NEWEST;
  }

  @Override
  public void reset(WriteBatch batch) {}
}
