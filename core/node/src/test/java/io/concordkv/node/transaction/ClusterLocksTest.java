package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.LeaderRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.transaction.TestKeyspaces.Store;
import io.concordkv.raft.RaftConfig;
import io.concordkv.txn.DeadlockRule;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionRank;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Locks before a commit, in two keyspaces on three members.
final class ClusterLocksTest {
  /// A request for locks.
  private static final class Locking {
    final List<TransactionRank> ranks = new ArrayList<>();
    final List<ConcordException> failures = new ArrayList<>();

    boolean ended() {
      return !ranks.isEmpty() || !failures.isEmpty();
    }
  }

  private static TestKeyspaces open(DeadlockRule rule) {
    return new TestKeyspaces(
        NodeConfig.builder()
            .leaders(new LeaderRules(0, RaftConfig.HIGHEST_PRIORITY, rule, Duration.ZERO))
            .build());
  }

  private static CommitRequest.Part key(Store store, String key) {
    return new CommitRequest.Part(
        store.keyspace(),
        Principal.NOBODY,
        List.of(),
        List.of(),
        List.of(new Operation.DeleteRange(Span.of(Bytes.of(key)), false)));
  }

  private static Locking lock(One at, @Nullable TransactionRank rank, CommitRequest.Part... keys) {
    var locking = new Locking();
    at.node()
        .transactions()
        .lock(
            new LockKeysRequest(List.of(keys), Priority.NORMAL, rank, 10_000),
            Reply.from(locking.ranks::add, locking.failures::add));
    return locking;
  }

  private static TransactionRank locked(
      TestKeyspaces keyspaces, One at, @Nullable TransactionRank rank, CommitRequest.Part... keys) {
    var locking = lock(at, rank, keys);
    keyspaces.nodes.until("it is locked", locking::ended);
    assertThat(locking.failures).isEmpty();
    return locking.ranks.getFirst();
  }

  private static List<OpenTransaction> open(TestKeyspaces keyspaces) {
    var open = new ArrayList<OpenTransaction>();
    var answers = new ArrayList<Boolean>();
    keyspaces
        .members()
        .forEach(member ->
            member
                .node()
                .transactions()
                .list(
                    Reply.from(
                        found -> {
                          open.addAll(found);
                          answers.add(true);
                        },
                        _ -> {})));
    keyspaces.nodes.until("all members answer", () -> answers.size() == 3);
    return open;
  }

  @ParameterizedTest
  @EnumSource
  void one_of_two_transactions_in_a_deadlock_ends_within_100_ms(DeadlockRule rule) {
    var keyspaces = open(rule);
    var a = keyspaces.create("a");
    var b = keyspaces.create("b");
    var members = keyspaces.members().toList();
    var old = locked(keyspaces, members.get(0), null, key(a, "x"));
    keyspaces.nodes.simulation.runFor(Duration.ofMillis(5));
    var young = locked(keyspaces, members.get(1), null, key(b, "x"));

    long start = keyspaces.nodes.simulation.nanos();
    var first = lock(members.get(0), old, key(b, "x"));
    var second = lock(members.get(1), young, key(a, "x"));
    keyspaces.nodes.until("one ends", second::ended);
    assertThat(second.failures)
        .singleElement()
        .satisfies(failure -> {
          assertThat(failure.code()).isEqualTo(ErrorCode.DEADLOCK);
          assertThat(failure).hasMessageContaining(old.name()).hasMessageContaining("'x'");
        });
    keyspaces.nodes.until("the other continues", first::ended);
    assertThat(first.ranks).containsExactly(old);
    assertThat(Duration.ofNanos(keyspaces.nodes.simulation.nanos() - start))
        .isLessThan(Duration.ofMillis(100));
  }

  @Test
  void a_commit_ends_the_locks_of_its_transaction() {
    var keyspaces = open(DeadlockRule.PREVENT);
    var a = keyspaces.create("a");
    var b = keyspaces.create("b");
    var member = keyspaces.members().toList().getLast();
    var rank = locked(keyspaces, member, null, key(b, "x"), key(a, "x"));
    assertThat(open(keyspaces))
        .extracting(OpenTransaction::name)
        .containsExactly(rank.name(), rank.name());

    var waiting = lock(keyspaces.members().toList().getFirst(), null, key(a, "x"));
    var outcomes = new ArrayList<CommitOutcome>();
    var commit = keyspaces.request(TestKeyspaces.put(a, "x", "1"), TestKeyspaces.put(b, "x", "1"));
    member
        .node()
        .transactions()
        .commit(
            CommitRequest.withoutAge(
                commit.parts(), Priority.NORMAL, rank, commit.idempotencyKey(), false, 10_000),
            Reply.from(outcomes::add, _ -> {}));
    keyspaces.nodes.until("the next one has the lock", waiting::ended);
    assertThat(outcomes)
        .containsExactly(new CommitOutcome.Committed(rank, Collections.emptySortedMap(), null));
    assertThat(waiting.failures).isEmpty();
  }

  @Test
  void a_commit_with_reads_ends_at_once_if_another_transaction_has_locked_its_keys() {
    var keyspaces = open(DeadlockRule.PREVENT);
    var a = keyspaces.create("a");
    var b = keyspaces.create("b");
    var member = keyspaces.members().toList().getFirst();
    var _ = locked(keyspaces, member, null, key(a, "x"));

    var write = TestKeyspaces.put(a, "x", "1");
    var missing = ReadVersion.inOneShard(Span.of(Bytes.of("x")), 0, 0);
    var checked =
        new CommitRequest.Part(
            write.keyspace(), write.user(), List.of(missing), List.of(), write.writes());
    var outcomes = new ArrayList<CommitOutcome>();
    member
        .node()
        .transactions()
        .commit(
            keyspaces.request(checked, TestKeyspaces.put(b, "x", "1")),
            Reply.from(outcomes::add, _ -> {}));
    keyspaces.nodes.until("it ends", () -> !outcomes.isEmpty());
    assertThat(outcomes).singleElement().isInstanceOf(CommitOutcome.Failed.class);
  }

  @Test
  void a_new_leader_grants_waiting_locks() {
    var keyspaces = open(DeadlockRule.PREVENT);
    var a = keyspaces.create("a");
    var leader = keyspaces.leader(a);
    var others = keyspaces.members().filter(each -> !each.equals(leader)).toList();
    var _ = locked(keyspaces, others.getFirst(), null, key(a, "x"));
    keyspaces.nodes.kill(keyspaces.nodes.name(leader));
    // Locks are lost with the leader, and requests continue with its successor.
    keyspaces.nodes.until(
        "somebody gets the lock",
        () -> {
          var next = lock(others.getLast(), null, key(a, "x"));
          keyspaces.nodes.until("it ends", next::ended);
          return !next.ranks.isEmpty();
        });
  }

  @Test
  void a_lock_without_heartbeats_ends_after_5_s() {
    var keyspaces = open(DeadlockRule.PREVENT);
    var a = keyspaces.create("a");
    var member = keyspaces.members().toList().getFirst();
    var silent = locked(keyspaces, member, null, key(a, "x"));
    var alive = locked(keyspaces, member, null, key(a, "y"));
    for (int i = 0; i < 8; i++) {
      keyspaces.nodes.simulation.runFor(Duration.ofSeconds(1));
      var _ = lock(member, alive);
    }
    keyspaces.nodes.simulation.runFor(Duration.ofMillis(100));
    assertThat(open(keyspaces)).extracting(OpenTransaction::name).containsExactly(alive.name());
    assertThat(silent).isNotEqualTo(alive);
    member.node().transactions().release(alive);
    keyspaces.nodes.until("it is released", () -> open(keyspaces).isEmpty());
  }
}
