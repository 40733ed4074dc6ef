package io.concordkv.edge.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.ClusterAuthentication;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.keyspace.KeyspaceShards;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.cut.CutPosition;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.ExpiringCommit;
import io.concordkv.node.transaction.Transactions;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.IdentifyRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.ListTransactionsResponse;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.OpenTransaction;
import io.concordkv.proto.v1.ReleaseRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.txn.CommitAttempt;
import io.concordkv.txn.TransactionRank;
import io.grpc.Status;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Executes commits over several keyspaces for the clients of this node. Any thread may call it.
///
/// 1. Each keyspace proves the user of its part.
/// 2. The node commits all parts. Every replica checks the permissions of that user.
public final class StoreGateway {
  /// Creates the reply to the node from a function that maps its result to the response of a call.
  public interface Replies<A> {
    <T> Reply<T> of(Function<T, A> map);
  }

  /// Time limit for the locks of a read.
  private static final long LOCK_MILLIS = 5000;

  /// Time limit for the details of `permission denied`.
  static final long EXPLAIN_MILLIS = 1000;

  private static final SecureRandom RANDOM = new SecureRandom();

  private final OpenKeyspaces open = new OpenKeyspaces();
  private final LockOwners owners = new LockOwners();
  private final Transactions transactions;
  private final HostedKeyspaces keyspaces;
  private final KeyspaceMethods methods;
  private final ClusterAuthentication protection;
  private final RequestLimits limits;

  /// @param limits those of the part of one keyspace
  public StoreGateway(
      Transactions transactions,
      HostedKeyspaces keyspaces,
      KeyspaceMethods methods,
      ClusterAuthentication protection,
      RequestLimits limits) {
    this.protection = protection;
    this.transactions = transactions;
    this.keyspaces = keyspaces;
    this.methods = methods;
    this.limits = limits;
  }

  /// The methods that [KeyspaceCalls] use.
  public KeyspaceMethods methods() {
    return methods;
  }

  /// The keyspaces that this node knows.
  public HostedKeyspaces keyspaces() {
    return keyspaces;
  }

  /// Finds the shards of a keyspace, also of one that another node has just created.
  public void shards(
      String keyspace, Consumer<KeyspaceShards> found, Consumer<ConcordException> refused) {
    var known = keyspaces.shards(keyspace);
    if (known != null) {
      found.accept(known);
      return;
    }
    keyspaces.search(
        keyspace,
        () -> {
          var now = keyspaces.shards(keyspace);
          if (now == null) {
            refused.accept(new ConcordException(ErrorCode.KEYSPACE_CLOSING));
          } else {
            found.accept(now);
          }
        },
        refused);
  }

  /// Commits a request. `calls` ends with the user's call.
  ///
  /// @param header the idempotency key in the call's header
  /// @param timeoutMillis the time until the client needs the response
  /// @throws ConcordException if the request is invalid or exceeds a limit
  public void commit(
      CommitRequest received,
      @Nullable IdempotencyKey header,
      KeyspaceCalls calls,
      long timeoutMillis,
      Replies<CommitResponse> replies) {
    var keyed = new KeyedCommit(received, header, calls.keyspace(""));
    var request = keyed.request;
    var parts = new CommitParts(request, calls::keyspace, limits);
    identifyOwner(
        request.hasRank() ? RankMessages.rank(request.getRank()) : null,
        keyed.keyspaces(parts),
        calls,
        users -> {
          Reply<CommitOutcome> reply = keyed.adapt(replies.of(outcome -> response(parts, outcome)));
          BiConsumer<Bytes, Reply<CommitOutcome>> start =
              (key, bound) ->
                  attempt(
                      bound,
                      () ->
                          run(
                              node(request, key, parts, users, timeoutMillis),
                              parts,
                              calls,
                              bound));
          attempt(reply, () -> keyed.resolve(parts, users, keyspaces, calls, reply, start));
        });
  }

  private static void attempt(Reply<?> reply, Runnable step) {
    try {
      step.run();
    } catch (ConcordException e) {
      reply.failed(e);
    }
  }

  private void run(
      io.concordkv.node.transaction.CommitRequest commit,
      CommitParts parts,
      KeyspaceCalls calls,
      Reply<CommitOutcome> reply) {
    var host = new CommitHost(keyspaces, calls);
    var ttls = parts.ttls(keyspaces::id);
    new ExpiringCommit(transactions, host, commit, ttls, withAddErrors(commit, parts, calls, reply))
        .start();
  }

  /// A sum outside its bounds is an error, since running the transaction again would not help.
  private Reply<CommitOutcome> withAddErrors(
      io.concordkv.node.transaction.CommitRequest commit,
      CommitParts parts,
      KeyspaceCalls calls,
      Reply<CommitOutcome> reply) {
    return new RequestStep<>(
        reply,
        outcome -> {
          var add = commit.outOfBounds(outcome);
          if (add != null && outcome instanceof CommitOutcome.Failed failed) {
            // The client's deadline leaves a quarter of the commit's time limit.
            CounterTtl.read(
                calls,
                keyspaces.name(failed.keyspace()),
                add.key(),
                commit.timeoutMillis() / 8,
                seconds -> reply.failed(AddErrors.outOfBounds(add, seconds)));
          } else {
            reply.done(outcome);
          }
        },
        error -> reply.failed(AddErrors.withKeys(error, parts.adds())));
  }

  /// Returns `failure`, with [DenialDetails] if it is `permission denied`. The result never fails,
  /// and lacks the details if they take longer than [#EXPLAIN_MILLIS].
  public CompletableFuture<Status> explain(
      Status failure, Supplier<List<NeededPermission>> permissions, KeyspaceCalls request) {
    if (ErrorStatuses.codeOf(failure) != ErrorCode.PERMISSION_DENIED) {
      return CompletableFuture.completedFuture(failure);
    }
    var explained = new CompletableFuture<Status>();
    var needed =
        permissions.get().stream()
            .map(each ->
                new NeededPermission(
                    request.keyspace(each.keyspace()), each.span(), each.write(), each.lease()))
            .toList();
    identify(
        needed.stream().map(NeededPermission::keyspace).distinct().toList(),
        request.separate(_ -> explained.complete(failure)),
        users ->
            keyspaces
                .local()
                .loop()
                .inspect(
                    () -> new DenialDetails(keyspaces, users).addTo(failure, needed),
                    Reply.from(explained::complete, _ -> explained.complete(failure))));
    return explained.completeOnTimeout(failure, EXPLAIN_MILLIS, TimeUnit.MILLISECONDS);
  }

  /// Locks keys for a transaction. `calls` ends with the user's call.
  ///
  /// @param timeoutMillis the time until the client needs the response
  /// @param reply gets the rank of the transaction
  /// @throws ConcordException if the request is invalid or exceeds a limit
  public void lock(
      LockRequest request, KeyspaceCalls calls, long timeoutMillis, Reply<TransactionRank> reply) {
    var parts = new LockParts(request, calls::keyspace);
    identifyOwner(
        request.hasRank() ? RankMessages.rank(request.getRank()) : null,
        parts.keyspaces(),
        calls,
        users -> {
          try {
            transactions.lock(
                parts.toNode(keyspaces::id, users, timeoutMillis),
                RequestStep.of(
                    reply,
                    rank -> {
                      owners.set(rank, users);
                      reply.done(rank);
                    }));
          } catch (ConcordException e) {
            reply.failed(e);
          }
        });
  }

  /// Finds revisions at which all ranges are true at one point in time, also while other clients
  /// change them. A commit without writes locks the ranges in all shards. While it has all locks,
  /// no range changes, and each shard tells its revision.
  ///
  /// @param found gets the revisions by shard, or none if the coordinator does not know them
  void pointInTime(
      List<KeyRange> ranges,
      KeyspaceCalls calls,
      Consumer<Map<Long, Long>> found,
      Consumer<ConcordException> refused) {
    LockParts parts;
    try {
      parts = new LockParts(LockRequest.newBuilder().addAllRanges(ranges).build(), calls::keyspace);
    } catch (ConcordException e) {
      refused.accept(e);
      return;
    }
    identify(
        parts.keyspaces(),
        calls,
        users -> {
          try {
            transactions.commit(
                io.concordkv.node.transaction.CommitRequest.withoutAge(
                    parts.toNode(keyspaces::id, users, LOCK_MILLIS).parts(),
                    io.concordkv.txn.Priority.HIGH,
                    null,
                    newKey(),
                    false,
                    LOCK_MILLIS),
                Reply.from(
                    outcome ->
                        found.accept(
                            outcome instanceof CommitOutcome.Committed committed
                                ? committed.revisions()
                                : Map.of()),
                    refused));
          } catch (ConcordException e) {
            refused.accept(e);
          }
        });
  }

  /// Finds revisions at which all keys of one keyspace are true at one point in time. It pauses the
  /// keyspace's commits for a moment, and checks no permission.
  ///
  /// @param found gets the revisions by shard; none after a failure, or if a shard was split
  void cut(ShardRouter router, Consumer<Map<Long, Long>> found) {
    Consumer<List<CutPosition>> taken =
        cut -> {
          var byRange = new HashMap<List<Bytes>, Long>();
          cut.forEach(each -> byRange.put(List.of(each.from(), each.to()), each.revision()));
          var shards = router.all();
          var revisions = new HashMap<Long, Long>();
          for (var shard : shards) {
            var revision = byRange.get(List.of(shard.from(), shard.to()));
            if (revision != null) {
              revisions.put(shard.id(), revision);
            }
          }
          found.accept(revisions.size() == shards.size() ? revisions : Map.of());
        };
    keyspaces
        .cuts()
        .take(
            router.keyspace(),
            Duration.ofMillis(LOCK_MILLIS),
            Reply.from(taken, _ -> found.accept(Map.of())));
  }

  static Bytes newKey() {
    var key = new byte[io.concordkv.node.transaction.CommitRequest.KEY_BYTES];
    RANDOM.nextBytes(key);
    return Bytes.wrap(key);
  }

  /// Ends the locks of a transaction and runs `done`, if the caller is its owner.
  public void release(ReleaseRequest request, KeyspaceCalls calls, Runnable done) {
    var rank = RankMessages.rank(request.getRank());
    identifyOwner(
        rank,
        List.of(),
        calls,
        _ -> {
          owners.remove(rank);
          release(request);
          done.run();
        });
  }

  /// Asks all keyspaces at once for the user of their part. The caller must also be the user of
  /// each lock of the transaction.
  private void identifyOwner(
      @Nullable TransactionRank rank,
      List<String> names,
      KeyspaceCalls calls,
      Consumer<Map<String, Principal>> all) {
    var known = rank == null ? Map.<String, String>of() : owners.of(rank);
    var asked =
        known.isEmpty()
            ? names
            : Stream.concat(names.stream(), known.keySet().stream()).distinct().toList();
    identify(
        asked,
        calls,
        users -> {
          for (var owner : known.entrySet()) {
            var user = users.getOrDefault(owner.getKey(), Principal.NOBODY).name();
            // Only a keyspace that has disabled its authentication admits a caller without a name.
            if (!user.isEmpty() && !user.equals(owner.getValue())) {
              calls.refuse(owner.getKey(), new ConcordException(ErrorCode.PERMISSION_DENIED));
              return;
            }
          }
          all.accept(users);
        });
  }

  /// Ends the locks of a transaction. It checks no caller.
  public void release(ReleaseRequest request) {
    transactions.release(RankMessages.rank(request.getRank()));
  }

  private io.concordkv.node.transaction.CommitRequest node(
      CommitRequest request,
      Bytes key,
      CommitParts parts,
      Map<String, Principal> users,
      long timeoutMillis) {
    return new io.concordkv.node.transaction.CommitRequest(
        parts.toNode(keyspaces::id, users),
        RankMessages.priority(request.getPriority()),
        request.hasRank() ? RankMessages.rank(request.getRank()) : null,
        key,
        request.getResent(),
        timeoutMillis,
        ageMillis(request));
  }

  private static long ageMillis(CommitRequest request) {
    long age = Integer.toUnsignedLong(request.getAgeMillis());
    if (request.getResent() && age == 0) {
      return CommitAttempt.UNKNOWN_AGE_MILLIS;
    }
    return age < CommitAttempt.UNKNOWN_AGE_MILLIS ? age : CommitAttempt.EXPIRED_AGE_MILLIS;
  }

  /// Asks all keyspaces at once for the user of their part.
  private void identify(
      List<String> names, KeyspaceCalls calls, Consumer<Map<String, Principal>> all) {
    var users = new HashMap<String, Principal>();
    var ids = new HashMap<String, Integer>();
    var unknown = new ArrayList<String>();
    for (var name : names) {
      if (open.contains(name, System.nanoTime()) && calls.isAnonymous(name) && protection.isOff()) {
        users.put(name, Principal.NOBODY);
      } else {
        unknown.add(name);
      }
    }
    if (unknown.isEmpty()) {
      all.accept(users);
    }
    for (var name : unknown) {
      calls.call(
          name,
          ShardQueries.ONLY,
          StoreGrpc.getIdentifyMethod(),
          IdentifyRequest.getDefaultInstance(),
          user -> {
            if (user.getUser().isEmpty() && calls.isAnonymous(name)) {
              open.add(name, System.nanoTime());
            }
            boolean complete;
            synchronized (users) {
              users.put(
                  name,
                  user.getUser().isEmpty()
                      ? Principal.NOBODY
                      : new Principal(user.getUser(), user.getAuthRevision()));
              ids.put(name, idOrZero(name));
              complete = users.size() == names.size();
            }
            if (complete && areUnchanged(ids, calls)) {
              all.accept(users);
            }
          });
    }
  }

  /// A keyspace may be dropped while the others respond. Its user must not act in a new one of the
  /// same name.
  private boolean areUnchanged(Map<String, Integer> ids, KeyspaceCalls calls) {
    for (var known : ids.entrySet()) {
      if (known.getValue() != idOrZero(known.getKey())) {
        calls.refuse(known.getKey(), new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND));
        return false;
      }
    }
    return true;
  }

  private int idOrZero(String name) {
    try {
      return keyspaces.id(name);
    } catch (ConcordException dropped) {
      return 0;
    }
  }

  private CommitResponse response(CommitParts parts, CommitOutcome outcome) {
    var response = CommitResponse.newBuilder().setRank(RankMessages.message(outcome.rank()));
    switch (outcome) {
      case CommitOutcome.Committed(var rank, _, var sum) -> {
        owners.remove(rank);
        response.setCommitted(true);
        if (sum != null) {
          response.setSum(sum);
        }
      }
      case CommitOutcome.Repeated(_, var result) ->
          response.setEarlierResult(ByteStrings.of(result));
      case CommitOutcome.Failed failed -> {
        int place = parts.place(failed, keyspaces::id);
        if (place >= 0) {
          response.setFailedCondition(place);
        }
      }
    }
    return response.build();
  }

  /// Lists the transactions that hold locks in the shards which this node leads.
  public void list(Replies<ListTransactionsResponse> replies) {
    transactions.list(
        replies.of(all -> {
          var response = ListTransactionsResponse.newBuilder();
          all.forEach(
              each -> response.addTransactions(message(each, keyspaces, Integer.MAX_VALUE)));
          return response.build();
        }));
  }

  /// @param keyBytes longer keys are cut
  public static OpenTransaction message(
      io.concordkv.node.transaction.OpenTransaction open, HostedKeyspaces keyspaces, int keyBytes) {
    return OpenTransaction.newBuilder()
        .setId(open.name())
        .setRank(RankMessages.message(open.rank()))
        .setKeyspace(keyspaces.name(open.keyspace()))
        .setShard(open.shard())
        .addAllKeys(
            open.keys().stream()
                .map(ByteStrings::of)
                .map(key -> key.substring(0, Math.min(key.size(), keyBytes)))
                .toList())
        .setCoordinator(open.coordinator())
        .setAgeMillis(open.ageMillis())
        .build();
  }
}
