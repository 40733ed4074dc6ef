package io.concordkv.node.copy;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapDraft;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.node.command.UpdateCopies;
import io.concordkv.node.control.ControlledShards;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.members.UserReplication;
import io.concordkv.node.protocol.ClusterFeature;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// The default shard of a member, as copies use it. On the loop.
///
/// @param self the id of the member
/// @param latestMillis the latest time that any trusted clock shows
public record CopyContext(
    Env env,
    long self,
    long clusterId,
    ControlledShards shards,
    KeyspaceChanges keyspaces,
    UserReplication users,
    LongSupplier latestMillis) {
  private static final int INDEX_BITS = 40;
  private static final int MAX_ATTEMPTS = 20;
  private static final Duration POLL = Duration.ofMillis(20);

  public ClusterCopies copies() {
    return shards.cluster().copies();
  }

  public HistoryIds ids() {
    return shards.cluster().tables().histories().ids();
  }

  public ShardMap map() {
    return shards.cluster().shardMap();
  }

  /// A number for the present state, which grows with the log. It has the term, because an unsafe
  /// recovery can shorten the log.
  public long stamp() {
    var last = shards.cluster().applied().last();
    return (last.term() << INDEX_BITS) + last.index();
  }

  /// Runs `task` when this member has all acknowledged changes. It may throw to fail `reply`.
  public void latest(Completion<?> reply, Runnable task) {
    shards.await(Reply.from(_ -> {}, reply::failed), () -> CallPayloads.attempt(reply, task));
  }

  /// Stores the rows that `edit` computes from the latest state, atomically with this reading. It
  /// may throw to fail `reply`.
  public void update(Supplier<List<Row>> edit, Completion<Boolean> reply) {
    update(edit, MAX_ATTEMPTS, reply);
  }

  private void update(Supplier<List<Row>> edit, int attempts, Completion<Boolean> reply) {
    latest(
        reply,
        () ->
            store(
                copies().version(),
                edit.get(),
                Completion.of(
                    reply::done,
                    error -> {
                      if (error.code() == ErrorCode.COPY_OUTDATED && attempts > 1) {
                        update(edit, attempts - 1, reply);
                      } else {
                        reply.failed(error);
                      }
                    })));
  }

  void store(long ifVersion, List<Row> rows, Completion<Boolean> reply) {
    store(ifVersion, rows, MAX_ATTEMPTS, reply);
  }

  /// Clients that overload the default shard must not stop a copy.
  private void store(long ifVersion, List<Row> rows, int attempts, Completion<Boolean> reply) {
    Runnable stored = () -> env.loop().post(() -> reply.done(!rows.isEmpty()));
    if (rows.isEmpty()) {
      stored.run();
    } else {
      shards.submit(
          new UpdateCopies(ifVersion, rows),
          stored,
          error -> {
            if (error.code() == ErrorCode.TOO_MANY_REQUESTS && attempts > 1) {
              env.loop().after(POLL, () -> store(ifVersion, rows, attempts - 1, reply));
            } else {
              env.loop().post(() -> reply.failed(error));
            }
          });
    }
  }

  /// Changes the latest shard map, also in a standby. `edit` may throw to fail `reply`.
  public void changeMap(Consumer<ShardMapDraft> edit, Completion<ShardMap> reply) {
    keyspaces.changeUnguarded(
        map -> {
          var draft = new ShardMapDraft(map);
          edit.accept(draft);
          return draft.finish();
        },
        Reply.from(reply::done, reply::failed));
  }

  /// Runs `task` when `reached` holds, or fails `reply` after `patience`.
  public void when(BooleanSupplier reached, Duration patience, Completion<?> reply, Runnable task) {
    if (reached.getAsBoolean()) {
      CallPayloads.attempt(reply, task);
    } else if (patience.isPositive()) {
      env.loop().after(POLL, () -> when(reached, patience.minus(POLL), reply, task));
    } else {
      reply.failed(
          CopyErrors.of(
              ErrorCode.TIMEOUT, "the command is still running in the cluster. Check its status"));
    }
  }

  /// Runs `task` once the cluster has its ids, or fails `reply`. A new cluster stores them by
  /// itself, and gets `patience` for that. Data stored by format 5 or earlier needs the
  /// finalization first.
  public void whenIdsKnown(Duration patience, Completion<?> reply, Runnable task) {
    keyspaces
        .levels()
        .await(
            ClusterFeature.HISTORIES,
            () -> when(() -> ids().isKnown(), patience, reply, task),
            reply::failed);
  }

  /// The least position and revision after a promotion that begins now: the time in microseconds.
  public long floor() {
    return Math.max(1, latestMillis.getAsLong() * 1000);
  }

  /// Whether the cluster has no key, no lease and no other keyspace than the default one.
  public boolean isEmpty() {
    var store = shards.cluster().store();
    return !store.reloading()
        && store.count(Span.prefix(Bytes.EMPTY)) == 0
        && !store.hasLeases()
        && map().keyspaces().stream().filter(each -> !each.isHidden()).count() == 1;
  }
}
