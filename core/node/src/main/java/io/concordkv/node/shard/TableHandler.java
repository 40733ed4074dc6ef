package io.concordkv.node.shard;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Outcome;
import io.concordkv.node.auth.AuthSizes;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.command.SplitCommand;
import io.concordkv.node.journal.JournalRecords;
import io.concordkv.storage.engine.WriteBatch;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Applies the commands for the users and the other [ShardTables].
record TableHandler(CommandApplier.Target shard, JournalWriter journal, ShardListener listener)
    implements BatchHandler<ApplyBatch.Table> {

  @Override
  public void prepare(ApplyBatch.Table batch, Consumer<Prepared> ready) {
    var why = refusal(batch.envelope().command());
    if (why == null) {
      ready.accept(rows -> apply(batch, rows));
    } else {
      Runnable refuse =
          () -> listener.applied(batch.envelope().request(), new Outcome.Rejected(why));
      ready.accept(_ -> Result.of(AppliedChanges.NONE, false, refuse));
    }
  }

  /// A standby and a shadow get their users from their source.
  private @Nullable ErrorCode refusal(Command command) {
    if (shard.journal().role() != ShardRole.PRIMARY && JournalRecords.changesData(command)) {
      return ErrorCode.NOT_PRIMARY;
    }
    var shadow = shard.tables().shadow();
    return shadow.mode() == ShadowMode.OPEN ? null : shadow.refusal(command);
  }

  private Result apply(ApplyBatch.Table batch, WriteBatch rows) {
    var envelope = batch.envelope();
    var command = envelope.command();
    var refusal = shard.tables().apply(envelope, batch.end().index(), rows);
    if (refusal == null) {
      journal.record(envelope, rows);
    }
    boolean addsData =
        command instanceof SplitCommand.Fill
            || (command instanceof Command.Auth(var change) && AuthSizes.cost(change) > 0);
    return Result.of(
        AppliedChanges.NONE,
        addsData,
        () -> {
          listener.settled(envelope.request(), refusal);
          if (command instanceof Command.UpdateShardMap) {
            listener.shardMapChanged();
          } else if (command instanceof Command.Notice) {
            listener.membersChanged();
          }
        });
  }
}
