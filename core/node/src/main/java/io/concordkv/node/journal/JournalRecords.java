package io.concordkv.node.journal;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommitKey;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.TransactionCodec;
import io.concordkv.node.command.WriteKey;
import io.concordkv.node.intent.KeptRecords;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionState;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The records of applied commands, and the shards on which they depend.
///
/// | step | needs | a cut without them would have |
/// |---|---|---|
/// | decide | each participant at its vote | a commit without an intent |
/// | resolve as committed, copy a record | the coordinator at its message | a part without the decision |
/// | forget a record | each participant at its confirmation | an intent that counts as aborted |
/// | forget a copy | the coordinator at its response | the same, after a drop of the coordinator |
public final class JournalRecords {
  private static final Operation.GuardedCommit NO_PART =
      new Operation.GuardedCommit(List.of(), List.of(), List.of());

  private JournalRecords() {}

  /// Whether `command` changes keys, leases or users, outside of transactions.
  public static boolean changesData(Command command) {
    return command instanceof Command.Change
        || (command instanceof Command.Auth(var change) && !(change instanceof AuthChange.Login));
  }

  /// The shards that `step` needs, before its application to `state`.
  public static List<Long> neededShards(Command.TransactionStep step, TransactionState state) {
    return switch (step) {
      case Command.Prepare _ -> List.of();
      case Command.Decide decide when decide.abort() -> List.of();
      case Command.Decide decide ->
          KeptRecords.isKept(decide.participants())
              ? List.of(decide.transaction().shard())
              : decide.participants();
      case Command.Resolve(var id, var committed) -> committed ? List.of(id.shard()) : List.of();
      case Command.Forget(var ids, _) ->
          ids.stream()
              .flatMap(id ->
                  Objects.requireNonNullElse(state.participants(id), List.of(id.shard())).stream())
              .distinct()
              .toList();
    };
  }

  /// The step that repeats the effect of an applied one without any check, or null if its effect is
  /// local.
  public static Command.@Nullable TransactionStep effect(
      Command.TransactionStep step, StepResult result) {
    return switch (step) {
      case Command.Decide decide when KeptRecords.isFence(decide.transaction()) -> null;
      case Command.Decide decide when !(result instanceof StepResult.Done) ->
          new Command.Decide(
              decide.transaction(),
              List.of(),
              CommitKey.of(decide.idempotencyKey()).withoutClaim().encode(),
              false,
              true,
              NO_PART,
              decide.keptApart());
      case Command.Forget(var ids, _) ->
          ids.stream().allMatch(KeptRecords::isFence) ? null : new Command.Forget(ids, 0);
      case Command.Prepare _, Command.Decide _, Command.Resolve _ -> step;
    };
  }

  /// @param needs the positions of other shards on which the record depends, or null if they are
  ///   unknown
  public static JournalItem of(
      long position, long millis, long revision, Command command, @Nullable ShardPositions needs) {
    return of(position, millis, revision, command, needs, null);
  }

  /// As the other method, with the idempotency key of a change.
  public static JournalItem of(
      long position,
      long millis,
      long revision,
      Command command,
      @Nullable ShardPositions needs,
      @Nullable WriteKey key) {
    List<Bytes> decided =
        command instanceof Command.Decide decide && !decide.participants().isEmpty()
            ? List.of(TransactionCodec.encodeId(decide.transaction()))
            : List.of();
    List<Bytes> forgotten =
        command instanceof Command.Forget(var ids, _)
            ? ids.stream().map(TransactionCodec::encodeId).toList()
            : List.of();
    return new JournalItem.Change(
        position,
        millis,
        revision,
        needs == null ? ShardPositions.NONE : needs,
        needs == null,
        decided,
        forgotten,
        EnvelopeCodec.encodeBare(command, key));
  }

  /// Fails with a [CorruptionError] if no shard could replay `item`.
  public static void check(JournalItem item) {
    if (item.position() < 1 || item.position() > Long.MAX_VALUE / 2) {
      throw new CorruptionError("an item has the position " + item.position());
    }
    switch (item) {
      case JournalItem.Change change -> {
        var command = EnvelopeCodec.decodeBare(change.command());
        if (!changesData(command) && !(command instanceof Command.TransactionStep)) {
          throw new CorruptionError("a record has a command that changes no data");
        }
      }
      case JournalItem.BasePiece piece -> BaseRows.check(piece);
      case JournalItem.BaseEnd _ -> {}
      case JournalItem.Drop _ -> throw new CorruptionError("a drop cannot be staged");
    }
  }
}
