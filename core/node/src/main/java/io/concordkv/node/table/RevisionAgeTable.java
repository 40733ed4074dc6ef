package io.concordkv.node.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.RevisionAges;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import org.jspecify.annotations.Nullable;

/// The last [RevisionAges] of a shard. Backups and standby clusters do not get the row.
final class RevisionAgeTable implements ReplicatedTable<RevisionAges> {
  private static final Bytes KEY = ShardKeys.named("ages").finish();

  /// The stored ages, or `NONE`.
  private RevisionAges current = RevisionAges.NONE;

  RevisionAges current() {
    return current;
  }

  @Override
  public Class<RevisionAges> commands() {
    return RevisionAges.class;
  }

  @Override
  public void load(Engine engine) {
    var row = engine.get(KEY);
    current = row == null ? RevisionAges.NONE : RevisionAges.read(new ByteReader(row));
  }

  @Override
  public @Nullable ErrorCode apply(
      RevisionAges command, Principal by, long index, WriteBatch batch) {
    current = command;
    var row = new ByteWriter();
    command.write(row);
    batch.put(KEY, row.finish());
    return null;
  }

  /// The row follows a finalization, which has already stored its feature level.
  @Override
  public ClusterFeature feature() {
    return ClusterFeature.BASE;
  }

  @Override
  public void reset(WriteBatch batch) {
    batch.delete(KEY);
    current = RevisionAges.NONE;
  }
}
