package io.concordkv.node.table;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.UpdateCopies;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.JournalKeys;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import org.jspecify.annotations.Nullable;

/// The [ClusterCopies] as a table of the shard.
record CopyTable(ClusterCopies copies) implements ReplicatedTable<UpdateCopies> {
  @Override
  public Class<UpdateCopies> commands() {
    return UpdateCopies.class;
  }

  @Override
  public void load(Engine engine) {
    copies.load(engine);
  }

  @Override
  public @Nullable ErrorCode apply(
      UpdateCopies command, Principal by, long index, WriteBatch batch) {
    return copies.apply(command, batch) ? null : ErrorCode.COPY_OUTDATED;
  }

  @Override
  public ClusterFeature feature() {
    return copies.isUsed() ? ClusterFeature.JOURNALS : ClusterFeature.BASE;
  }

  /// The new cluster has no reader and no peer. So the journal and the role end, too.
  @Override
  public void reset(WriteBatch batch) {
    if (copies.isUsed()) {
      batch.deleteRange(JournalKeys.ALL);
      copies.clear();
    }
  }
}
