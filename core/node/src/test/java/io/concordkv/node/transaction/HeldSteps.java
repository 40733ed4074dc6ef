package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.txn.TransactionRank;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Holds each request back, so that the test can change keys between two of them.
final class HeldSteps implements Transactions, ExpiringCommit.Host {
  /// Actions before a request, by its number from 1.
  final Map<Integer, Runnable> before = new HashMap<>();

  final List<Long> granted = new ArrayList<>();
  final List<Long> revoked = new ArrayList<>();
  int requests;
  int failingReads;

  /// Whether the response to a commit is held back, too, and counts as a request.
  boolean holdsResponses;

  /// The error of all grants, or null if they succeed.
  @Nullable ErrorCode grantError;

  private final TestKeyspaces keyspaces;
  private final ArrayDeque<Runnable> held = new ArrayDeque<>();
  private long keys;

  HeldSteps(TestKeyspaces keyspaces) {
    this.keyspaces = keyspaces;
  }

  Node node() {
    return keyspaces.members().findFirst().orElseThrow().node();
  }

  HostedShard shard(int keyspace) {
    return Objects.requireNonNull(node().hosted(map().shardsOf(keyspace).getFirst().id()));
  }

  /// Runs the requests until there is a result, and returns it.
  String runUntil(List<String> results) {
    requests = 0;
    while (results.isEmpty()) {
      before.getOrDefault(++requests, () -> {}).run();
      held.remove().run();
      keyspaces.nodes.until("the step ends", () -> !results.isEmpty() || !held.isEmpty());
    }
    assertThat(results).hasSize(1);
    return results.getFirst();
  }

  @Override
  public void exists(ExpiringCommit.AddedKey key, Consumer<Boolean> found) {
    long shard = map().shardsOf(key.keyspace()).getFirst().id();
    read(
        new CheckedCommit.StoredKey(key.keyspace(), shard, key.key(), 0),
        value -> found.accept(value != null),
        _ -> found.accept(false));
  }

  @Override
  public void grant(
      ExpiringCommit.AddedKey key,
      long ttlSeconds,
      LongConsumer done,
      Consumer<ConcordException> failed) {
    held.add(() -> {
      if (grantError != null) {
        failed.accept(new ConcordException(grantError));
        return;
      }
      long id = 100L + granted.size();
      granted.add(id);
      shard(key.keyspace()).grantLease(id, ttlSeconds, Reply.from(_ -> done.accept(id), failed));
    });
  }

  @Override
  public void revoke(ExpiringCommit.AddedKey key, long lease, Runnable ended) {
    held.add(() -> {
      revoked.add(lease);
      shard(key.keyspace())
          .write(new Mutation.RevokeLease(lease), Reply.from(_ -> ended.run(), _ -> ended.run()));
    });
  }

  @Override
  public void commit(CommitRequest request, Reply<CommitOutcome> reply) {
    var late =
        new RequestStep<CommitOutcome>(
            reply,
            outcome -> held.add(() -> reply.done(outcome)),
            error -> held.add(() -> reply.failed(error)));
    held.add(() -> node().transactions().commit(request, holdsResponses ? late : reply));
  }

  @Override
  public void read(
      CheckedCommit.StoredKey key, Consumer<@Nullable Bytes> found, Consumer<String> failed) {
    held.add(() -> {
      if (failingReads-- > 0) {
        failed.accept("compacted");
        return;
      }
      Objects.requireNonNull(node().hosted(key.shard()))
          .range(
              RangeQuery.of(Span.of(key.key())).at(key.revision()),
              false,
              Reply.from(
                  answer ->
                      found.accept(
                          answer.value().pairs().stream()
                              .map(pair -> pair.value())
                              .findFirst()
                              .orElse(null)),
                  error -> failed.accept(error.code().name())));
    });
  }

  @Override
  public ShardMap map() {
    return node().defaultShard().stateMachine().shardMap();
  }

  @Override
  public long nanos() {
    return keyspaces.nodes.simulation.nanos();
  }

  @Override
  public Bytes newKey() {
    return new ByteWriter().u64(1).u64(++keys).finish();
  }

  @Override
  public void lock(LockKeysRequest request, Reply<TransactionRank> reply) {
    node().transactions().lock(request, reply);
  }

  @Override
  public void release(TransactionRank rank) {
    node().transactions().release(rank);
  }

  @Override
  public void list(Reply<List<OpenTransaction>> reply) {
    node().transactions().list(reply);
  }
}
