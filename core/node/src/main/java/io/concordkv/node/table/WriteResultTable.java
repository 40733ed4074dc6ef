package io.concordkv.node.table;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.ArchiveResults;
import io.concordkv.node.command.ResultExpiry;
import io.concordkv.node.intent.WriteResults;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Applies each [ResultExpiry]. The shard loads its [WriteResults] with the outcomes of
/// transactions.
final class WriteResultTable implements ReplicatedTable<ResultExpiry> {
  private final Supplier<ShardData> data;

  private final SplitTable split;

  WriteResultTable(SplitTable split, Supplier<ShardData> data) {
    this.data = data;
    this.split = split;
  }

  @Override
  public Class<ResultExpiry> commands() {
    return ResultExpiry.class;
  }

  @Override
  public void load(Engine engine) {}

  @Override
  public @Nullable ErrorCode apply(
      ResultExpiry command, Principal by, long index, WriteBatch batch) {
    if (data.get().journal().isLoading()) {
      // The engine has only a part of a base, which the memory does not match.
      return ErrorCode.COPY_OUTDATED;
    } else if (command instanceof ArchiveResults && !split.serves()) {
      // The halves get the archive of the frozen parent.
      return ErrorCode.SHARD_IS_SPLIT;
    }
    data.get()
        .transactions()
        .results()
        .expire(command, split.isRunning() ? split.lowerHalf() : 0, batch);
    return null;
  }

  @Override
  public ClusterFeature feature() {
    return ClusterFeature.BASE;
  }

  /// The results stay with the keys that their writes have changed.
  @Override
  public void reset(WriteBatch batch) {}
}
