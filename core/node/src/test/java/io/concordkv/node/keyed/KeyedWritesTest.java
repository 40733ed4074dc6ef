package io.concordkv.node.keyed;

import static io.concordkv.node.keyed.KeyedCaller.first;
import static io.concordkv.node.keyed.KeyedCaller.generated;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.command.FinalizeUpgrade;
import io.concordkv.node.command.ForgetResults;
import io.concordkv.node.command.WriteKey;
import io.concordkv.node.intent.WriteResults;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.txn.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Copies of writes at any member and at any time.
final class KeyedWritesTest {
  private static final List<String> NAMES = List.of("n0", "n1", "n2");
  private static final Duration MARGIN = KeyedWrites.AGE_MARGIN.plusSeconds(5);

  private TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);

  private static Operation.Put put(String key, String value) {
    return new Operation.Put(Bytes.of(key), Bytes.of(value), 0, false, false, false);
  }

  private static Result.PutDone at(long revision) {
    return new Result.PutDone(revision, null);
  }

  private HostedShard shard(String member) {
    return nodes.one(member).node().defaultShard();
  }

  private WriteResults results(String member) {
    return shard(member).stateMachine().transactions().results();
  }

  private Object send(String key, Mutation write) {
    return first(key).send(shard("n0"), write).await(nodes);
  }

  private Object resend(String key, long ageMillis, Mutation write) {
    return new KeyedCaller(key, ageMillis).send(shard("n1"), write).await(nodes);
  }

  private void pass(Duration time) {
    nodes.simulation.runFor(time);
  }

  @Test
  void copies_that_arrive_together_at_all_members_apply_once() {
    for (var key : List.of("order/7", generated(1, 1))) {
      long next = shard("n0").stateMachine().store().revision() + 1;
      var copies =
          IntStream.range(0, 9)
              .mapToObj(i -> first(key).send(shard(NAMES.get(i % 3)), put("k", key)))
              .toList();
      assertThat(copies.stream().map(each -> each.await(nodes))).containsOnly(at(next));
      pass(Duration.ofSeconds(1));
    }
    assertThat(shard("n2").stateMachine().store().revision()).isEqualTo(3);
  }

  @Test
  void a_slot_keeps_one_result_and_drops_a_late_copy() {
    for (int sequence = 1; sequence <= 3; sequence++) {
      assertThat(send(generated(1, sequence), put("k", "v"))).isEqualTo(at(sequence + 1));
    }
    assertThat(send(generated(1, 2), put("k", "v"))).isEqualTo(ErrorCode.OUTCOME_FORGOTTEN);
    assertThat(resend(generated(1, 3), 10, put("k", "v"))).isEqualTo(at(4));
    assertThat(resend(generated(1, 4), 10, put("k", "v"))).as("a lost request").isEqualTo(at(5));
    assertThat(results("n1").size()).isOne();
  }

  @Test
  void another_request_with_the_key_writes_nothing() {
    for (var key : List.of("order/7", generated(1, 1))) {
      var _ = send(key, put("k", "1"));
      long revision = shard("n0").stateMachine().store().revision();
      for (var other :
          List.of(
              put("k", "2"),
              put("l", "1"),
              new Operation.DeleteRange(Span.of(Bytes.of("k")), false))) {
        assertThat(send(key, other)).isEqualTo(ErrorCode.IDEMPOTENCY_KEY_REUSED);
      }
      assertThat(shard("n0").stateMachine().store().revision()).isEqualTo(revision);
    }
  }

  @Test
  void a_rejection_is_not_stored_and_another_lease_is_the_same_request() {
    var leased = new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 7, false, false, false);
    assertThat(send("a", leased)).isEqualTo(ErrorCode.LEASE_NOT_FOUND);
    var _ = nodes.<Result>ask(reply -> shard("n0").grantLease(7, 60, reply));
    assertThat(send("a", leased)).isEqualTo(at(2));
    assertThat(send("a", new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 8, false, false, false)))
        .isEqualTo(at(2));
    assertThat(send("a", put("k", ""))).isEqualTo(ErrorCode.IDEMPOTENCY_KEY_REUSED);
  }

  @Test
  void results_outlast_restarts_and_compactions_but_their_values_do_not() {
    var swap = new Operation.Put(Bytes.of("k"), Bytes.of("2"), 0, true, false, false);
    var _ = send("a", put("k", "1"));
    var _ = send("b", swap);
    nodes.put(nodes.one("n0"), "k");
    var _ = nodes.<Result>ask(reply -> shard("n0").compact(4, true, reply));
    NAMES.forEach(nodes::kill);
    NAMES.forEach(nodes::start);
    nodes.settle();
    assertThat(resend("a", 10_000, put("k", "1"))).isEqualTo(at(2));
    assertThat(resend("b", 10_000, swap)).isEqualTo(ErrorCode.RESPONSE_LOST);
    assertThat(resend("c", 60_000, put("k", "3"))).as("a lost request").isEqualTo(at(5));
  }

  @Test
  void results_leave_the_memory_after_the_window() {
    var _ = send("a", put("k", "1"));
    pass(ResultRetention.WINDOW.minusSeconds(5));
    var _ = send("b", put("k", "2"));
    assertThat(send("a", put("k", "1"))).isEqualTo(at(2));
    pass(Duration.ofSeconds(70));
    assertThat(results("n2").size()).isOne();
    long age = ResultRetention.WINDOW.toMillis() + 65_000;
    assertThat(resend("a", age, put("k", "1"))).isEqualTo(at(2));
    assertThat(resend("lost", age, put("k", "1"))).isEqualTo(ErrorCode.OUTCOME_FORGOTTEN);
    assertThat(resend("b", 70_000, put("k", "2"))).isEqualTo(at(3));
    pass(ResultRetention.WINDOW);
    assertThat(results("n2").oldest()).isZero();
  }

  @Test
  @Tag("heavy")
  void more_expired_results_than_one_entry_deletes_go_without_a_pause_and_a_younger_one_stays() {
    nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    for (int from = 0; from < 25_000; from += 500) {
      IntStream.range(from, from + 500)
          .mapToObj(i -> first(generated(i, 1L << 50)).send(shard("n0"), put("k", "")))
          .toList()
          .forEach(each -> each.await(nodes));
    }
    pass(Duration.ofMinutes(2));
    var young = send("young", put("k", "young"));
    pass(ResultRetention.WINDOW.minusMinutes(2).minusSeconds(5));
    nodes.until("the first ones expire", () -> results("n0").size() < 25_000);
    assertThat(results("n0").size()).isGreaterThan(1);
    pass(Duration.ofSeconds(5));
    assertThat(results("n0").size()).isOne();
    assertThat(send("young", put("k", "young"))).isEqualTo(young);
  }

  @Test
  void results_give_way_before_new_keys_are_refused() {
    nodes = TestNodes.found(3, NodeConfig.DEFAULT, 64 << 20);
    IntStream.range(0, 5000).forEach(i -> send("w" + i, put("k", "")));
    for (int i = 0; send("n" + i, put(i + "k".repeat(20_000), "")) instanceof Result; i++) {
      pass(Duration.ofMillis(50));
    }
    assertThat(results("n0").memoryBytes()).isLessThan(100 << 10);
  }

  @Test
  void another_request_with_the_same_fingerprint_writes_nothing() {
    var other = new Operation.DeleteRange(Span.of(Bytes.of("k")), false);
    var colliding =
        IdempotencyKey.parse(Bytes.of("a"), IdempotencyKey.FIRST)
            .binding(WriteKey.fingerprint(Principal.NOBODY.name(), other), null);
    assertThat(new KeyedCaller(colliding).send(shard("n0"), put("k", "1")).await(nodes))
        .isEqualTo(at(2));
    assertThat(send("a", other)).isEqualTo(ErrorCode.IDEMPOTENCY_KEY_REUSED);
    assertThat(nodes.keys(nodes.one("n0"))).isOne();
  }

  private static Operation.GuardedCommit commit(Operation... operations) {
    return new Operation.GuardedCommit(List.of(), List.of(operations), List.of());
  }

  @Test
  void a_copy_reads_a_past_revision_again_but_not_between_two_changes() {
    var _ = send("a", put("k", "1"));
    var _ = send("b", put("k", "2"));
    var all = RangeQuery.of(Span.prefix(Bytes.EMPTY));
    var past = commit(put("k", "3"), new Operation.Range(all.at(2)), put("l", "3"));
    var between = commit(put("k", "4"), new Operation.Range(all), put("l", "4"));
    var response = send("past", past);
    assertThat(List.of(response, send("between", between))).hasOnlyElementsOfType(Result.class);
    assertThat(resend("past", 10, past)).isEqualTo(response);
    assertThat(resend("between", 10, between)).isEqualTo(ErrorCode.RESPONSE_LOST);
  }

  /// Other errors would tell the client that the write had no effect.
  @Test
  void a_member_that_cannot_read_the_response_again_does_not_deny_the_write() {
    nodes = TestNodes.of(3, NodeConfig.DEFAULT);
    nodes.configs.put(
        "n1",
        NodeConfig.builder().mvcc(NodeConfig.DEFAULT.mvcc().withMaxAnswerBytes(100_000)).build());
    nodes.heaps.put("n2", 256L << 20);
    NAMES.forEach(nodes::start);
    nodes.settle();
    var _ = send("a", put("k", "v".repeat(500_000)));
    var swap = new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 0, true, false, false);
    var response = send("b", swap);
    pass(Duration.ofSeconds(1));
    assertThat(resend("b", 1000, swap)).isEqualTo(ErrorCode.ANSWER_LEFT_OUT);

    var account =
        nodes
            .one("n2")
            .env()
            .memory()
            .account(MemoryUse.ANSWERS, "#" + KeyspaceDescriptor.DEFAULT.id());
    var answers = Stream.generate(account::open).takeWhile(each -> each.tryAdd(100_000)).toList();
    assertThat(first("b").send(shard("n2"), swap).await(nodes)).isEqualTo(ErrorCode.TIMEOUT);
    answers.forEach(MemoryReservation::close);
    assertThat(first("b").send(shard("n2"), swap).await(nodes)).isEqualTo(response);
  }

  private void holdUpgrade() {
    var held =
        NodeConfig.builder()
            .members(new MemberRules(true, 1, 0, MemberRules.REPLACE_AFTER, null, 0, false))
            .build();
    nodes = TestNodes.of(3, held);
    NAMES.forEach(nodes::startUpgraded);
    nodes.settle();
  }

  @Test
  void a_member_that_has_yet_to_apply_the_finalization_does_not_refuse_a_key() {
    holdUpgrade();
    var leader = nodes.leader();
    var late = nodes.follower().node();
    leader.delays = (to, _) -> Duration.ofMillis(to == late.id() ? 100 : 0);
    leader.submitWithoutGate(new FinalizeUpgrade(ClusterFeature.NEWEST));
    nodes.until("it is finalized", () -> leader.node().upgrade().rollbackFormat() == 0);
    for (var at : List.of(late, leader.node())) {
      var copy = first(generated(1, 1)).send(at.defaultShard(), put("k", "1"));
      assertThat(copy.await(nodes)).isEqualTo(at(2));
    }
  }

  @Test
  void keys_start_with_the_finalization_of_an_upgrade() {
    holdUpgrade();
    nodes.<Result>ask(reply -> nodes.one("n0").node().defaultShard().write(put("k", "1"), reply));
    assertThat(send(generated(1, 1), put("k", "1"))).isEqualTo(ErrorCode.UPGRADE_NOT_FINALIZED);
    assertThat(resend(generated(1, 1), 10, put("k", "1"))).isEqualTo(ErrorCode.OUTCOME_FORGOTTEN);
    assertThat(send("chosen", put("k", "1"))).isEqualTo(ErrorCode.UPGRADE_NOT_FINALIZED);

    nodes.one("n0").node().upgrade().finalizeNow(Reply.ofCluster(_ -> {}, _ -> {}));
    pass(Duration.ofSeconds(3));
    assertThat(send("chosen", put("k", "2"))).isEqualTo(at(3));
    assertThat(resend(generated(1, 1), 3000, put("k", "1"))).isEqualTo(ErrorCode.OUTCOME_FORGOTTEN);
    pass(MARGIN);
    assertThat(resend(generated(1, 1), MARGIN.toMillis() + 3000, put("k", "1")))
        .isEqualTo(ErrorCode.OUTCOME_FORGOTTEN);
    assertThat(resend(generated(2, 1), 10, put("k", "3"))).isEqualTo(at(4));
  }

  private List<HostedShard> shards() {
    var node = nodes.one("n0").node();
    var map = node.defaultShard().stateMachine().shardMap();
    return map.shardsOf(Objects.requireNonNull(map.keyspace("parts")).id()).stream()
        .map(each -> Objects.requireNonNull(node.hosted(each.id())))
        .toList();
  }

  private HostedShard createParts() {
    nodes
        .one("n0")
        .node()
        .keyspaces()
        .create(
            "parts",
            KeyspaceSettings.DEFAULT,
            Partitioning.hashed(HashInput.TAG, 0),
            1,
            Reply.ofCluster(_ -> {}, _ -> {}));
    pass(Duration.ofSeconds(3));
    return shards().getFirst();
  }

  @Test
  void both_halves_of_a_split_know_the_results_and_count_their_own_keys() {
    var node = nodes.one("n0").node();
    var parent = createParts();
    for (int i = 0; i < 20; i++) {
      var _ = first(generated(i, 1)).send(parent, put("k" + i, "")).await(nodes);
    }
    var single = new Operation.DeleteRange(Span.of(Bytes.of("k0")), false);
    var several =
        commit(new Operation.DeleteRange(Span.prefix(Bytes.of("k1")), false), put("l", ""));
    var responses =
        List.of(
            first("single").send(parent, single).await(nodes),
            first("several").send(parent, several).await(nodes));
    var clear = new Operation.DeleteRange(Span.prefix(Bytes.of("k")), false);
    var _ = first("clear").send(parent, clear).await(nodes);
    node.splits().begin(parent.id(), Reply.ofCluster(_ -> {}, _ -> {}));
    pass(Duration.ofSeconds(10));

    assertThat(shards()).hasSize(2);
    long deleted = 0;
    for (var half : shards()) {
      assertThat(new KeyedCaller(generated(3, 1), 10_000).send(half, put("k3", "")).await(nodes))
          .isEqualTo(at(5));
      assertThat(
              List.of(
                  first("single").send(half, single).await(nodes),
                  first("several").send(half, several).await(nodes)))
          .isEqualTo(responses);
      deleted += ((Result.Deleted) first("clear").send(half, clear).await(nodes)).count();
    }
    assertThat(deleted).isEqualTo(8);
  }

  @ParameterizedTest
  @CsvSource({"false, UPGRADE_NOT_FINALIZED", "true, TIMEOUT"})
  void a_held_feature_does_not_deny_a_commit_that_may_have_been_applied(
      boolean resent, ErrorCode expected) {
    holdUpgrade();
    var add = new Addition(Bytes.of("k"), 1, 0, 9);
    var part =
        new CommitRequest.Part(
            KeyspaceDescriptor.DEFAULT.id(),
            Principal.NOBODY,
            List.of(),
            List.of(add.condition()),
            List.of(add.put()));
    var key = Bytes.wrap(new byte[CommitRequest.KEY_BYTES]);
    var request =
        CommitRequest.withoutAge(List.of(part), Priority.NORMAL, null, key, resent, 10_000);
    var ends = new ArrayList<Object>();

    var transactions = nodes.one("n0").node().transactions();
    transactions.commit(request, Reply.from(ends::add, error -> ends.add(error.code())));
    pass(Duration.ofSeconds(1));

    assertThat(ends).containsExactly(expected);
    assertThat(nodes.keys(nodes.one("n0"))).isZero();
  }

  @Test
  void a_frozen_shard_sends_a_copy_to_its_halves() {
    var parent = createParts();
    var swap = new Operation.Put(Bytes.of("k"), Bytes.of("2"), 0, true, false, false);
    var _ = first("a").send(parent, put("k", "1")).await(nodes);
    var response = first("b").send(parent, swap).await(nodes);

    nodes.one("n0").node().splits().begin(parent.id(), Reply.ofCluster(_ -> {}, _ -> {}));
    nodes.until("it freezes", () -> !parent.stateMachine().tables().split().serves());

    assertThat(first("b").send(parent, swap).await(nodes)).isEqualTo(ErrorCode.SHARD_IS_SPLIT);
    pass(Duration.ofSeconds(10));
    assertThat(shards().stream().map(half -> first("b").send(half, swap).await(nodes)))
        .containsOnlyOnce(response);
  }

  /// The stalled logs commit both copies and the deletion together.
  @Test
  void a_copy_gets_its_response_before_the_next_entry_deletes_the_result() {
    var leader = nodes.leader();
    var shard = leader.node().defaultShard();
    NAMES.forEach(name -> nodes.one(name).env().stallLog(Duration.ofMillis(50)));
    var _ = first("filler").send(shard, put("other", ""));
    pass(Duration.ofMillis(10));
    var copies = Stream.generate(() -> first("a").send(shard, put("k", ""))).limit(2).toList();
    pass(Duration.ofMillis(10));
    long applied = shard.stateMachine().applied().last().index();
    leader.submitWithoutGate(new ForgetResults(applied + 3, true));

    assertThat(copies.stream().map(each -> each.await(nodes))).containsExactly(at(3), at(3));
    pass(Duration.ofSeconds(1));
    assertThat(resend("a", 1100, put("k", ""))).isEqualTo(ErrorCode.OUTCOME_FORGOTTEN);
    assertThat(shard.stateMachine().store().revision()).isEqualTo(3);
  }
}
