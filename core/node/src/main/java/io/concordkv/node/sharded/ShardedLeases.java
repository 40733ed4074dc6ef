package io.concordkv.node.sharded;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.auth.KeyspaceRights;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.cluster.ShardedLeaseIds;
import io.concordkv.node.leases.LeaseHomes;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.sharded.LeaseMessenger.Request;
import io.concordkv.node.sharded.LeaseMessenger.Task;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Leases whose keys are in several shards. On the loop.
///
/// 1. The id of a lease names its home shard ([ShardedLeaseIds]). Only the home grants, renews and
///    ends it, as an etcd keyspace does.
/// 2. Before the first put in another shard, that shard gets a copy: a lease with the same id.
/// 3. When the timer of a copy ends, its shard asks the home ([LeaseHomes]).
/// 4. A revocation ends the original first, and then all copies. The timers cover a crash between.
///
/// Invariant: no copy ends before its original. An id is never used again, so the end is final.
public final class ShardedLeases {
  /// The longest time until a new copy, or a new leader of its shard, asks the home.
  private static final long COPY_SECONDS = 10;

  private final Supplier<ShardStateMachine> cluster;
  private final LongFunction<@Nullable LocalReplica> replicas;
  private final LeaseMessenger messenger;

  /// @param cluster returns the state of the default shard
  public ShardedLeases(
      Env env,
      NodeConfig config,
      long self,
      Transport transport,
      Supplier<ShardStateMachine> cluster,
      LongFunction<@Nullable LocalReplica> replicas) {
    this.cluster = cluster;
    this.replicas = replicas;
    messenger = new LeaseMessenger(env, config, self, transport, this::map, this::serve);
  }

  private ShardMap map() {
    return cluster.get().shardMap();
  }

  /// The way from a shard of the present map to the homes of its copies.
  public LeaseHomes homesOf(long id) {
    var shard = map().shard(id);
    return new LeaseHomes() {
      @Override
      public boolean isCopy(long lease) {
        return shard == null || ShardedLeaseIds.isCopy(lease, shard);
      }

      @Override
      public void askRemaining(long lease, LongConsumer seconds) {
        if (shard != null) {
          send(shard, Task.TIME, lease, Reply.from(seconds::accept, _ -> {}));
        }
      }
    };
  }

  /// Sends a request to the shards that it concerns in the keyspace of `from`.
  private void send(ShardDescriptor from, Task task, long lease, Reply<Long> reply) {
    messenger.send(
        map().shardsOf(from.keyspace()),
        new Request(task, lease, reply.caller().principal()),
        reply);
  }

  /// Writes a change that attaches keys to leases, or ends a lease.
  public void write(LocalReplica local, Mutation change, Reply<Answer<Result>> reply) {
    var shard = map().shard(local.context().group());
    Runnable permitted =
        () -> {
          if (shard == null) {
            reply.failed(new ConcordException(ErrorCode.SHARD_IS_SPLIT));
          } else if (change instanceof Mutation.RevokeLease(var lease)
              && ShardedLeaseIds.isSharded(lease)
              && !ShardedLeaseIds.isCopy(lease, shard)) {
            revoke(local, shard, lease, reply);
          } else {
            FanOut.<Long, Long>failFast(
                leases(change).distinct().toList(),
                (lease, one) -> copy(local, shard, lease, one),
                () -> local.keys().write(change, reply),
                reply::failed);
          }
        };
    if (local.guard().enforced()) {
      local.guard().write(change, reply, permitted);
    } else {
      permitted.run();
    }
  }

  private static Stream<Long> leases(Object change) {
    return switch (change) {
      case Operation.Put put -> Stream.of(put.lease());
      case Operation.GuardedCommit commit ->
          Stream.concat(commit.success().stream(), commit.failure().stream())
              .flatMap(ShardedLeases::leases);
      default -> Stream.empty();
    };
  }

  /// Creates the copies that the puts of a commit need.
  void prepare(List<CommitRequest.Part> parts, Runnable done, Consumer<ConcordException> failed) {
    record Copy(ShardDescriptor shard, long lease) {}
    var copies = new LinkedHashSet<Copy>();
    for (var part : parts) {
      var keyspace = map().keyspace(part.keyspace());
      ShardRouter router = null;
      for (var write : part.writes()) {
        if (keyspace != null
            && keyspace.isSharded()
            && write instanceof Operation.Put put
            && ShardedLeaseIds.isSharded(put.lease())) {
          router =
              router == null ? new ShardRouter(keyspace, map().shardsOf(keyspace.id())) : router;
          copies.add(new Copy(router.shard(put.key()), put.lease()));
        }
      }
    }
    FanOut.<Copy, Long>failFast(
        copies,
        (copy, one) ->
            messenger.send(copy.shard, new Request(Task.COPY, copy.lease, Principal.CLUSTER), one),
        done,
        failed);
  }

  /// If the lease does not exist, there is no copy afterwards, and the shard refuses the put.
  private void copy(LocalReplica local, ShardDescriptor shard, long lease, Reply<Long> reply) {
    if (!ShardedLeaseIds.isCopy(lease, shard) || has(local, lease)) {
      reply.done(0L);
      return;
    }
    // A revocation may have passed this shard between the question and the grant.
    Reply<Long> again =
        RequestStep.of(
            reply,
            seconds -> {
              if (seconds < 0) {
                endCopy(local, lease, reply);
              } else {
                reply.done(0L);
              }
            });
    Reply<Answer<Result>> granted =
        ignoring(ErrorCode.LEASE_EXISTS, () -> send(shard, Task.TIME, lease, again), reply);
    send(
        shard,
        Task.TIME,
        lease,
        RequestStep.of(
            reply,
            seconds -> {
              if (seconds < 0) {
                reply.done(0L);
              } else {
                local.leases().grant(lease, Math.min(seconds + 1, COPY_SECONDS), granted);
              }
            }));
  }

  private static boolean has(LocalReplica local, long lease) {
    return local.context().state().store().lease(lease) != null;
  }

  private static void endCopy(LocalReplica local, long lease, Reply<Long> reply) {
    if (has(local, lease)) {
      local
          .keys()
          .write(
              new Mutation.RevokeLease(lease),
              ignoring(ErrorCode.LEASE_NOT_FOUND, () -> reply.done(0L), reply));
    } else {
      reply.done(0L);
    }
  }

  private static <T> Reply<T> ignoring(ErrorCode harmless, Runnable next, Reply<?> reply) {
    return Reply.ofCluster(
        _ -> next.run(),
        why -> {
          if (why.code() == harmless) {
            next.run();
          } else {
            reply.failed(why);
          }
        });
  }

  private void revoke(
      LocalReplica home, ShardDescriptor shard, long lease, Reply<Answer<Result>> reply) {
    Consumer<Runnable> endCopies =
        then -> send(shard, Task.REVOKE, lease, RequestStep.of(reply, _ -> then.run()));
    Reply<Answer<Result>> ended =
        new RequestStep<>(
            reply,
            answer -> endCopies.accept(() -> reply.done(answer)),
            why -> {
              if (why.code() == ErrorCode.LEASE_NOT_FOUND) {
                // An earlier revocation may have failed after it ended the original.
                endCopies.accept(() -> reply.failed(why));
              } else {
                reply.failed(why);
              }
            });
    Runnable end = () -> home.keys().write(new Mutation.RevokeLease(lease), ended);
    if (cluster.get().auth().rootRefusal(reply.caller().principal()) == null) {
      end.run();
    } else {
      send(shard, Task.CHECK, lease, RequestStep.of(reply, _ -> end.run()));
    }
  }

  private void serve(long id, Request request, Reply<Long> reply) {
    var local = replicas.apply(id);
    var shard = map().shard(id);
    if (local == null || shard == null) {
      reply.failed(new ConcordException(ErrorCode.NO_REPLICA_HERE));
      return;
    }
    long lease = request.lease();
    var reads = local.context().admission();
    switch (request.task()) {
      case TIME ->
          local
              .leases()
              .timeToLive(
                  lease,
                  false,
                  RequestStep.of(reply, state -> reply.done(state.value().ttlSeconds())));
      case COPY -> copy(local, shard, lease, reply);
      case CHECK -> reads.admit(false, reply, () -> check(local, request, reply));
      case REVOKE -> reads.admit(false, reply, () -> endCopy(local, lease, reply));
    }
  }

  private void check(LocalReplica local, Request request, Reply<Long> reply) {
    var rights =
        new KeyspaceRights(cluster.get().auth(), map().nameOfShard(local.context().group()));
    var refusal =
        new OperationRules(rights, local.context().state().store()::leaseKeys)
            .writeLease(request.user(), request.lease());
    if (refusal == null) {
      reply.done(0L);
    } else {
      reply.failed(new ConcordException(refusal));
    }
  }

  /// Handles the frames `FrameKind#LEASE_CALL` and [FrameKind#LEASE_RESULT].
  public void receive(long from, Frame frame) {
    messenger.receive(from, frame);
  }

  public void sweep() {
    messenger.sweep();
  }

  /// Fails all open requests, because this node stops.
  public void close() {
    messenger.close();
  }
}
