package io.concordkv.node.shadow;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.ImportedVersion;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.lease.LeasePage;
import io.concordkv.node.admission.CallCost;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.maintenance.StorageQuota;
import io.concordkv.node.members.FeatureLevels;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.requests.RequestAdmission;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.SpaceCost;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The requests of a replicator and of operators for the shadow of one keyspace. The caller has
/// checked their permission. Any thread may call it.
public final class ShadowRequests {
  private static final int ROW_BYTES = 1 << 10;

  private final ShardContext shard;
  private final ShardStateMachine state;
  private final RequestAdmission limits;
  private final StorageQuota quota;
  private final FeatureLevels levels;
  private final boolean sharded;

  /// @param sharded whether the shard is a part of a keyspace
  public ShadowRequests(
      ShardContext shard,
      RequestAdmission limits,
      StorageQuota quota,
      FeatureLevels levels,
      boolean sharded) {
    this.shard = shard;
    this.limits = limits;
    this.quota = quota;
    this.levels = levels;
    this.sharded = sharded;
    state = shard.state();
  }

  /// Reads the latest state.
  public void status(Reply<ShadowState> reply) {
    latest(reply, this::current);
  }

  /// Reads the latest leases from the id `fromId` on. With 0, it starts at the first lease.
  public void leases(long fromId, int limit, Reply<LeasePage> reply) {
    latest(reply, () -> state.store().leases(new LeasePage.Query(fromId, limit, 0, false)));
  }

  private <T> void latest(Reply<T> reply, Supplier<T> read) {
    shard
        .dispatcher()
        .start(reply, caller -> shard.reads().await(caller, () -> caller.done(read.get())));
  }

  /// The state on this member. On the loop.
  public ShadowState current() {
    return ShadowState.of(state, nowMillis());
  }

  private long nowMillis() {
    return shard.env().clock().wall().toEpochMilli();
  }

  /// Sends a command that [ShadowInput] has checked through the log. `reply` gets the state after
  /// it.
  public void apply(ShadowCommand command, Reply<ShadowState> reply) {
    var added = additions(command);
    long bytes = added.stream().mapToLong(SpaceCost::of).sum();
    var cost = CallCost.of(CallCost.Kind.WRITE, added.size() + bytes / ROW_BYTES, bytes);
    shard
        .dispatcher()
        .start(reply, caller -> limits.withSlot(cost, caller, own -> start(command, added, own)));
  }

  private void start(ShadowCommand command, List<Mutation> added, Reply<ShadowState> reply) {
    var refusal = refusal(command);
    if (refusal != null) {
      reply.failed(refusal);
    } else {
      levels.await(ClusterFeature.SHADOWS, () -> submit(command, added, reply), reply::failed);
    }
  }

  private @Nullable ConcordException refusal(ShadowCommand command) {
    if (sharded) {
      return CopyErrors.of(ErrorCode.SHADOW_REFUSED, "a sharded keyspace cannot follow an etcd");
    }
    long changeBytes =
        changes(command).stream()
            .mapToLong(each -> state.store().footprint(each).changeBytes())
            .sum();
    return changeBytes > shard.config().mvcc().maxAnswerBytes()
        ? new ConcordException(ErrorCode.CHANGE_TOO_LARGE)
        : state.roleRefusal();
  }

  private static List<Mutation> changes(ShadowCommand command) {
    return command instanceof ShadowCommand.Replay replay ? replay.changes() : List.of();
  }

  private void submit(ShadowCommand command, List<Mutation> added, Reply<ShadowState> reply) {
    if (admits(command, added, reply)) {
      var dated = command instanceof ShadowCommand.Update update ? update.at(nowMillis()) : command;
      shard.writes().submit(dated, reply, () -> reply.done(current()));
    }
  }

  /// The data of a shadow counts as that of a client, against the quota and the member's limits.
  private boolean admits(ShadowCommand command, List<Mutation> added, Reply<?> reply) {
    if (command instanceof ShadowCommand.SetUsers(_, var users)) {
      var encoded = new ByteWriter();
      users.encode(encoded);
      return quota.admitsUsers(Math.max(1, encoded.size() - state.auth().bytes()), reply);
    }
    return quota.admitsAll(added, reply);
  }

  /// The changes of a client that would cost as much as `command`.
  private static List<Mutation> additions(ShadowCommand command) {
    return switch (command) {
      case ShadowCommand.Update _, ShadowCommand.Clear _, ShadowCommand.SetUsers _ -> List.of();
      case ShadowCommand.Replay replay -> replay.changes();
      case ShadowCommand.Load load ->
          load.versions().stream()
              .map(ImportedVersion::pair)
              .<Mutation>map(pair ->
                  new Operation.Put(pair.key(), pair.value(), pair.lease(), false, false, false))
              .toList();
      case ShadowCommand.SetLeases leases ->
          leases.existing().stream()
              .<Mutation>map(lease -> new Mutation.GrantLease(lease.id(), lease.ttlSeconds()))
              .toList();
    };
  }
}
