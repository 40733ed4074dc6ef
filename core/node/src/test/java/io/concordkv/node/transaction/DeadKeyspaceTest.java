package io.concordkv.node.transaction;

import static io.concordkv.node.transaction.TestKeyspaces.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.control.ForcedDrop;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.node.table.Member;
import io.concordkv.node.transaction.TestKeyspaces.Store;
import io.concordkv.txn.Priority;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A commit over the keyspaces a, b and cache, whose coordinator `cache` is lost and dropped. Each
/// has one copy on a member of its own. Four more members keep the quorum of the default keyspace.
@Tag("heavy")
final class DeadKeyspaceTest {
  private static final Duration ELECTIONS = Duration.ofSeconds(5);

  private final TestNodes nodes = TestNodes.found(7, NodeConfig.DEFAULT);
  private final TreeMap<Long, String> hosts = new TreeMap<>();
  private final Store a = create("a", "n1");
  private final Store b = create("b", "n2");
  private final Store cache = create("cache", "n3");
  private final List<CommitOutcome> outcomes = new ArrayList<>();

  private Node node(String name) {
    return nodes.one(name).node();
  }

  private KeyspaceChanges keyspaces() {
    return node("n0").keyspaces();
  }

  private ShardMap map() {
    return node("n0").defaultShard().stateMachine().shardMap();
  }

  private <T> Object outcome(Consumer<Reply<T>> call) {
    var ends = new ArrayList<Object>();
    call.accept(Reply.from(ends::add, ends::add));
    nodes.until("the call ends", () -> !ends.isEmpty());
    return ends.getFirst();
  }

  private Store create(String name, String host) {
    var settings = KeyspaceSettings.DEFAULT.withTransactions(true);
    var _ = nodes.leader();
    var _ = this.<ShardMap>outcome(reply -> keyspaces().create(name, settings, reply));
    var place = List.of(node(host).id());
    var map = (ShardMap) this.<ShardMap>outcome(reply -> keyspaces().place(name, place, reply));
    int id = Objects.requireNonNull(map.keyspace(name)).id();
    var store = new Store(id, map.shardsOf(id).getFirst().id());
    hosts.put(store.shard(), host);
    nodes.until(
        "it has one copy",
        () ->
            TestKeyspaces.leads(nodes.one(host), store)
                && replica(store).stateMachine().members().size() == 1);
    nodes.simulation.runFor(ELECTIONS);
    return store;
  }

  private HostedShard replica(Store store) {
    var host = Objects.requireNonNull(hosts.get(store.shard()));
    return Objects.requireNonNull(node(host).hosted(store.shard()));
  }

  private StoredTransactions state(Store store) {
    return replica(store).stateMachine().transactions();
  }

  private long count(Store store) {
    var query = RangeQuery.of(Span.of(Bytes.of("x")));
    return nodes.<Result.Ranged>ask(reply -> replica(store).range(query, false, reply)).count();
  }

  /// Runs the commit until the coordinator has decided it.
  private TransactionId decide() {
    var parts = Stream.of(a, b, cache).map(store -> put(store, "x", "1")).toList();
    var key = new ByteWriter().u64(0).u64(1).finish();
    var request = CommitRequest.withoutAge(parts, Priority.NORMAL, null, key, false, 10_000);
    node("n0").transactions().commit(request, Reply.from(outcomes::add, _ -> {}));
    nodes.until("it is decided", () -> !state(cache).records().isEmpty());
    return state(cache).records().iterator().next();
  }

  private void awaitAcknowledgement() {
    nodes.until("the client has the outcome", () -> !outcomes.isEmpty());
    assertThat(outcomes.getFirst()).isInstanceOf(CommitOutcome.Committed.class);
  }

  /// Only a applies its part. The members of b and cache are down afterwards.
  private void applyInOne() {
    var _ = decide();
    nodes.kill("n2");
    awaitAcknowledgement();
    assertThat(count(a)).isOne();
    nodes.kill("n3");
    nodes.simulation.runFor(ELECTIONS);
  }

  /// No participant hears of the outcome. The member of cache is down afterwards.
  private TransactionId applyInNone() {
    var id = decide();
    nodes.kill("n1");
    nodes.kill("n2");
    awaitAcknowledgement();
    nodes.kill("n3");
    start("n1");
    start("n2");
    return id;
  }

  private void start(String name) {
    var _ = nodes.start(name);
    nodes.simulation.runFor(ELECTIONS);
  }

  private Object drop(String name) {
    return this.<ShardMap>outcome(reply -> keyspaces().drop(name, reply));
  }

  private ForcedDrop force(String name) {
    return (ForcedDrop) this.<ForcedDrop>outcome(reply -> keyspaces().dropByForce(name, reply));
  }

  private void awaitNoCopies() {
    nodes.until(
        "no copy remains", () -> state(a).copies().isEmpty() && state(b).copies().isEmpty());
  }

  @Test
  void a_commit_that_one_participant_has_applied_reaches_the_other_one() {
    applyInOne();
    start("n2");

    assertThat(drop("cache")).isInstanceOf(ShardMap.class);
    assertThat(count(b)).isOne();
    awaitNoCopies();
  }

  @Test
  void a_participant_that_is_down_during_a_forced_drop_commits_later() {
    applyInOne();
    assertThat((ConcordException) drop("cache")).hasMessageContaining("do not respond: b");
    assertThat(force("cache").map().keyspace("cache")).isNull();
    // No timer deletes the proof of the commit.
    nodes.simulation.runFor(Duration.ofSeconds(30));

    start("n2");
    assertThat(count(b)).isOne();
    awaitNoCopies();
  }

  @Test
  void a_participant_waits_for_the_one_that_has_applied_the_commit() {
    applyInOne();
    nodes.kill("n1");
    start("n2");
    var _ = force("cache");
    nodes.simulation.runFor(ELECTIONS);
    assertThat(state(b).hasIntents()).isTrue();

    start("n1");
    assertThat(count(b)).isOne();
  }

  @Test
  void a_participant_stops_waiting_when_the_other_one_is_dropped_too() {
    applyInOne();
    nodes.kill("n1");
    start("n2");
    var _ = force("cache");

    assertThat(drop("a")).isInstanceOf(ShardMap.class);
    assertThat(count(b)).isZero();
  }

  @Test
  void an_alarm_in_a_participant_does_not_lose_the_proof_of_a_commit() {
    var id = decide();
    nodes.kill("n2");
    var alarm = new Alarm(node("n1").id(), Alarm.CORRUPT);
    replica(a).alarms().raise(alarm, Reply.from(_ -> {}, _ -> {}));
    nodes.until("a has applied it", () -> !state(a).hasIntents());

    assertThat(state(a).copies()).containsExactly(id);
  }

  @Test
  void a_drop_names_the_commit_that_no_participant_has_heard_of_and_ends_when_it_is_known() {
    var id = applyInNone();

    var refused = (ConcordException) drop("cache");
    assertThat(refused.code()).isEqualTo(ErrorCode.KEYSPACE_IN_DOUBT);
    assertThat(refused).hasMessageContainingAll(id + " in a", id + " in b", "drop cache --force");
    // The leader of the default keyspace does not complete it either.
    nodes.simulation.runFor(Duration.ofSeconds(40));
    assertThat(map().keyspace("cache")).isNotNull();

    start("n3");
    assertThat(List.of(count(a), count(b))).containsExactly(1L, 1L);
    nodes.until("the drop ends", () -> map().keyspace("cache") == null);
  }

  private void turnTransactionsOff(String... names) {
    for (var name : names) {
      assertThat(
              this.<ShardMap>outcome(
                  reply -> keyspaces().alter(name, old -> old.withTransactions(false), reply)))
          .isInstanceOf(ShardMap.class);
    }
  }

  @Test
  void a_commit_stays_in_doubt_after_its_participants_have_turned_transactions_off() {
    var id = applyInNone();
    turnTransactionsOff("a", "b");

    assertThat(drop("cache"))
        .isInstanceOfSatisfying(
            ConcordException.class,
            refused -> assertThat(refused).hasMessageContainingAll(id + " in a", id + " in b"));
  }

  @Test
  void a_commit_stays_in_doubt_when_no_keyspace_has_transactions_any_more() {
    var id = applyInNone();
    turnTransactionsOff("a", "b", "cache");

    assertThat(drop("cache"))
        .isInstanceOfSatisfying(
            ConcordException.class,
            refused -> assertThat(refused).hasMessageContainingAll(id + " in a", id + " in b"));
    start("n3");
    assertThat(List.of(count(a), count(b))).containsExactly(1L, 1L);
    nodes.until("the drop ends", () -> map().keyspace("cache") == null);
  }

  /// All members with an intent of an acknowledged commit are down, and so is the coordinator.
  private void assertSilenceHoldsTheDrop(String... turnedOff) {
    var _ = decide();
    nodes.kill("n1");
    nodes.kill("n2");
    awaitAcknowledgement();
    nodes.kill("n3");
    nodes.simulation.runFor(ELECTIONS);
    turnTransactionsOff(turnedOff);
    // A further change of the rows must not lose their history.
    turnTransactionsOff(turnedOff);

    assertThat(drop("cache"))
        .isInstanceOfSatisfying(
            ConcordException.class,
            refused -> assertThat(refused).hasMessageContaining("do not respond: a, b"));
    List.of("n1", "n2", "n3").forEach(this::start);
    assertThat(List.of(count(a), count(b))).containsExactly(1L, 1L);
    nodes.until("the drop ends", () -> map().keyspace("cache") == null);
  }

  @Test
  void silent_participants_hold_a_drop_after_they_have_turned_transactions_off() {
    assertSilenceHoldsTheDrop("a", "b");
  }

  @Test
  void silent_participants_hold_a_drop_after_the_coordinator_has_turned_transactions_off() {
    assertSilenceHoldsTheDrop("cache");
  }

  @Test
  void a_forced_drop_undoes_such_a_commit_in_all_participants() {
    var id = applyInNone();

    assertThat(force("cache").unsettled()).containsExactly(id);
    start("n3");
    assertThat(List.of(count(a), count(b))).containsExactly(0L, 0L);
  }

  @Test
  void a_leader_with_an_older_map_than_the_fence_does_not_work_for_the_coordinator() {
    var id = applyInNone();
    var older = map();
    var shard = new LocalShard(a.shard(), replica(a).steps(), state(a));
    var stale = new DropFence(shard, shard.steps().leadership().term(), () -> older);
    var commit = new TransactionMessage.Resolve(id, true);
    assertThat(stale.filter(commit)).isEqualTo(commit);

    var _ = force("cache");
    assertThat(stale.filter(commit)).isNull();
    assertThat(stale.filter(new TransactionMessage.StatusReply(id, true))).isNull();
    assertThat(stale.filter(new TransactionMessage.Vote(id, a.shard(), new StepResult.Done(1))))
        .isEqualTo(new TransactionMessage.Vote(id, a.shard(), new StepResult.Moved()));
  }

  @Test
  void participants_delete_their_copies_after_the_coordinator_has_deleted_its_record() {
    var id = decide();
    nodes.until("b has applied it", () -> !state(b).hasIntents());
    assertThat(state(b).copies()).containsExactly(id);
    awaitNoCopies();
  }

  @Test
  void the_operator_learns_which_keyspace_blocks_keys_and_keeps_the_member() {
    long dead = node("n3").id();
    var _ = applyInNone();
    var lines = new ArrayList<String>();
    node("n1").transactions().observeBlocked(lines::add);
    nodes.simulation.runFor(Duration.ofSeconds(31));
    assertThat(lines).first().asString().contains("block keys of a", "from cache");

    var refused =
        this.<Answer<List<Member>>>outcome(
            reply -> node("n0").defaultShard().membership().remove(dead, reply));
    assertThat((ConcordException) refused)
        .hasMessageContaining("cannot move: cache.")
        .hasMessageNotContaining("move to other members now");
  }
}
