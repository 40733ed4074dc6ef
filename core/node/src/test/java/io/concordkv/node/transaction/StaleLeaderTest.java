package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.LeaderRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommitKey;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.txn.AttemptResult;
import io.concordkv.txn.CommitAttempt;
import io.concordkv.txn.Priority;
import io.concordkv.txn.ShardTransactions;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionMessage;
import io.concordkv.txn.TransactionPart;
import io.concordkv.txn.TransactionRank;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Decisions that a leader may take from its own state only if that is current.
final class StaleLeaderTest {
  private final TestKeyspaces keyspaces = new TestKeyspaces(NodeConfig.DEFAULT);
  private final TestKeyspaces.Store store = keyspaces.create("a");
  private final TestNodes.One leader = keyspaces.leader(store);
  private final HostedShard hosted = Objects.requireNonNull(leader.node().hosted(store.shard()));
  private final LocalShard shard =
      new LocalShard(store.shard(), hosted.steps(), hosted.stateMachine().transactions());
  private final long term = hosted.steps().leadership().term();

  private static Bytes key(int request, int fingerprint) {
    return new CommitKey(new ByteWriter().u64(0).u64(request).finish(), fingerprint, null).encode();
  }

  private void commit(Bytes key, CommitRequest.Part part) {
    var ends = new ArrayList<Object>();
    var request = new CommitRequest(List.of(part), Priority.NORMAL, null, key, true, 10_000, 0);
    leader.node().transactions().commit(request, Reply.from(ends::add, ends::add));
    keyspaces.nodes.until("the commit ends", () -> !ends.isEmpty());
  }

  private static TransactionPart put(long shard) {
    var put = new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 0, false, false, false);
    return new TransactionPart(
        shard, new Operation.GuardedCommit(List.of(), List.of(put), List.of()), "", 0);
  }

  private @Nullable AttemptResult expired(Bytes key, long leaderTerm) {
    var rank = new TransactionRank(Priority.NORMAL, 1, 1, 1);
    var attempt =
        new CommitAttempt(
            rank, key, true, false, List.of(put(shard.id())), CommitAttempt.EXPIRED_AGE_MILLIS);
    return new StoredResults(shard.state(), attempt).early(leaderTerm, 0);
  }

  @Test
  void a_commit_whose_key_may_have_expired_is_only_looked_up() {
    var write = TestKeyspaces.put(store, "k", "v");
    var outdated = ReadVersion.inOneShard(Span.of(Bytes.of("k")), 0, 0);
    commit(key(1, 5), write);
    commit(
        key(2, 5),
        new CommitRequest.Part(
            write.keyspace(), write.user(), List.of(outdated), List.of(), write.writes()));

    assertThat(expired(key(1, 5), term)).isEqualTo(new AttemptResult.Committed(List.of()));
    assertThat(expired(key(1, 6), term))
        .isEqualTo(new AttemptResult.Refused(ErrorCode.IDEMPOTENCY_KEY_REUSED));
    assertThat(expired(key(2, 5), term)).isEqualTo(new AttemptResult.Failed(0, -1));
    assertThat(expired(key(3, 5), term))
        .isEqualTo(new AttemptResult.Refused(ErrorCode.OUTCOME_FORGOTTEN));
    assertThat(expired(key(3, 5), term + 1))
        .as("before the entries of earlier leaders")
        .isEqualTo(new AttemptResult.Interrupted());
  }

  @Test
  void a_resent_commit_has_its_outcome_kept_apart_or_is_not_executed() {
    commit(key(1, 5), TestKeyspaces.put(store, "k", "v"));
    assertThat(shard.state().outcomes().hasResends()).isTrue();

    var row = new ByteWriter().u8(10).u32(1).u64(1).finish();
    for (long i = 1; shard.state().outcomes().acceptsResends(); i++) {
      var value = new ByteWriter().u64(i * 0x9E3779B97F4A7C15L).u64(i).flag(true).finish();
      shard.state().inherit(row, value, 1000 + i, new WriteBatch());
    }
    var rank = new TransactionRank(Priority.NORMAL, 1, 1, 1);
    var attempt = new CommitAttempt(rank, key(2, 5), true, false, List.of(put(shard.id())), 0);
    assertThat(new StoredResults(shard.state(), attempt).early(term, 0))
        .isEqualTo(new AttemptResult.Refused(ErrorCode.TIMEOUT));
  }

  /// Which messages about a transaction of `coordinator` pass unchanged: a vote for the commit, the
  /// commit as an order and as a reply, and the abort in both forms.
  private static List<Boolean> passing(DropFence fence, long coordinator) {
    var id = new TransactionId(coordinator, 1, 1);
    return Stream.of(
            new TransactionMessage.Vote(id, 9, new StepResult.Done(1)),
            new TransactionMessage.Resolve(id, true),
            new TransactionMessage.StatusReply(id, true),
            new TransactionMessage.Resolve(id, false),
            new TransactionMessage.StatusReply(id, false))
        .map(message -> message.equals(fence.filter(message)))
        .toList();
  }

  @Test
  void a_leader_accepts_no_commit_of_a_coordinator_that_may_have_been_dropped() {
    var other = keyspaces.create("b");
    keyspaces.nodes.simulation.runFor(Duration.ofSeconds(1));
    var open = leader.node().defaultShard().stateMachine().shardMap();
    var keyspace = Objects.requireNonNull(open.keyspace("b"));
    var closing = open.with(open.put(keyspace.close()));
    var dropped = closing.with(closing.drop(keyspace));
    var onlyAborts = List.of(false, false, false, true, true);

    assertThat(passing(new DropFence(shard, term, () -> open), other.shard())).containsOnly(true);
    assertThat(passing(new DropFence(shard, term, () -> closing), other.shard()))
        .containsExactly(false, true, true, true, true);
    assertThat(passing(new DropFence(shard, term + 1, () -> open), other.shard()))
        .isEqualTo(onlyAborts);
    var fence = new DropFence(shard, term, () -> dropped);
    assertThat(passing(fence, other.shard())).isEqualTo(onlyAborts);

    keyspaces.nodes.until("the fence is stored", () -> fence.ensure(dropped.version()));
    assertThat(passing(new DropFence(shard, term, () -> closing), other.shard()))
        .as("with a map from before the fence")
        .isEqualTo(onlyAborts);
  }

  @Test
  void a_wait_for_a_pending_write_ends_once_although_the_write_ends_later() {
    var id = new TransactionId(keyspaces.create("b").shard(), 1, 1);
    var part = put(shard.id());
    var prepare =
        new Command.Prepare(id, new TransactionRank(Priority.NORMAL, 1, 1, 1), part.content());
    assertThat(shard.steps().propose(prepare, Principal.CLUSTER, _ -> {})).isNull();
    keyspaces.nodes.until("it is prepared", () -> shard.state().hasIntent(id));
    var pendingAtEnd = new ArrayList<Boolean>();

    new LocalOutcomes(leader.env().loop(), _ -> shard)
        .await(List.of(part), () -> pendingAtEnd.add(shard.state().hasIntent(id)));
    assertThat(pendingAtEnd).isEmpty();
    keyspaces.nodes.simulation.runFor(LocalOutcomes.LIMIT);
    assertThat(shard.steps().propose(new Command.Resolve(id, false), Principal.CLUSTER, _ -> {}))
        .isNull();
    keyspaces.nodes.simulation.runFor(Duration.ofSeconds(1));

    assertThat(shard.state().hasIntent(id)).isFalse();
    assertThat(pendingAtEnd).containsExactly(true);
  }

  @Test
  void a_full_coordinator_does_not_deny_an_attempt_that_may_have_committed() {
    var parts = List.of(put(keyspaces.create("b").shard()), put(shard.id()));
    var map = leader.node().defaultShard().stateMachine().shardMap();
    var lost =
        new LedShard.Sender() {
          @Override
          public void send(LedShard from, long to, TransactionMessage message) {}

          @Override
          public void send(long to, LockMessage message) {}

          @Override
          public void sendToGateway(long from, long node, LockMessage message) {}
        };
    var polls = new ShardPolls(leader.env(), 1, (_, _) -> {});
    var led =
        new LedShard(
            shard, term, leader.env(), LeaderRules.DEFAULT, lost, () -> map, polls, () -> true);
    var results = new ArrayList<AttemptResult>();

    for (int i = 0; i < ShardTransactions.MAX_RUNNING + 2; i++) {
      var rank = new TransactionRank(Priority.NORMAL, 1, 1, i);
      boolean resent = i > ShardTransactions.MAX_RUNNING;
      led.begin(i, new CommitAttempt(rank, key(i, 5), resent, false, parts, 0), results::add);
    }

    assertThat(results)
        .containsExactly(
            new AttemptResult.Refused(ErrorCode.TOO_MANY_REQUESTS),
            new AttemptResult.Interrupted());
  }
}
