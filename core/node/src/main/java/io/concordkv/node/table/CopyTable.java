package io.concordkv.node.table;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.Revision;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.UpdateCopies;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.JournalKeys;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The [ClusterCopies] as a table of the shard. It also notices the first write of a client, after
/// which a restored cluster no longer waits for its peers.
final class CopyTable implements ReplicatedTable<UpdateCopies>, ApplyObserver {
  private final ClusterCopies copies = new ClusterCopies();

  /// The revocations in the open batch. Each may add a revision without a client, if its lease has
  /// expired.
  private long revocations;

  /// Whether this replica has applied a client's write to a restored cluster. It is not stored: the
  /// leader ends the restored state instead.
  private boolean writtenSinceRestore;

  ClusterCopies copies() {
    return copies;
  }

  boolean isWrittenSinceRestore() {
    return writtenSinceRestore;
  }

  @Override
  public void addRows(List<Mutation> changes, List<Outcome> outcomes, WriteBatch batch) {
    if (copies.pair().isRestored()) {
      revocations += changes.stream().filter(Mutation.RevokeLease.class::isInstance).count();
    }
  }

  @Override
  public void written(List<Revision> revisions) {
    writtenSinceRestore |= copies.pair().isRestored() && revisions.size() > revocations;
    revocations = 0;
  }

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
