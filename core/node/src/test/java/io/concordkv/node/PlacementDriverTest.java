package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.control.ClusterPlacement;
import io.concordkv.node.placement.BalancingStrategy;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Replicas of keyspaces while members join, leave and die.
@Tag("heavy")
final class PlacementDriverTest {
  private static final NodeConfig CONFIG =
      NodeConfig.builder()
          .members(
              new MemberRules(true, 1, 0, Duration.ofSeconds(20), BalancingStrategy.LOAD, 0, true))
          .build();

  private TestNodes nodes = TestNodes.found(3, CONFIG);
  private final TreeSet<String> names = new TreeSet<>(List.of("n0", "n1", "n2"));

  private void found(int size) {
    nodes = TestNodes.found(size, CONFIG);
    for (int i = 0; i < size; i++) {
      names.add("n" + i);
    }
  }

  private ShardMap change(Consumer<Reply<ShardMap>> request) {
    var maps = new ArrayList<ShardMap>();
    request.accept(
        Reply.from(
            maps::add,
            failure -> {
              throw failure;
            }));
    nodes.until("the change ends", () -> !maps.isEmpty());
    return maps.getFirst();
  }

  /// Creates a keyspace with a key. Returns its shard.
  private long create(String name, int replicas) {
    var settings = KeyspaceSettings.DEFAULT.withReplicas(replicas);
    var map = change(reply -> nodes.one("n0").node().keyspaces().create(name, settings, reply));
    var keyspace = Objects.requireNonNull(map.keyspace(name));
    var shard = map.shardsOf(keyspace.id()).getFirst();
    nodes.until("it has replicas", () -> holders(shard.id()).size() == shard.placement().size());
    var put = new Operation.Put(Bytes.of("k"), Bytes.of("v"), 0, false, false, false);
    var holder = nodes.one(holders(shard.id()).first());
    nodes.<Result>ask(reply -> hosted(holder, shard.id()).write(put, reply));
    return shard.id();
  }

  private static HostedShard hosted(One at, long shard) {
    return Objects.requireNonNull(at.node().hosted(shard));
  }

  /// The running nodes with a replica that votes.
  private SortedSet<String> holders(long shard) {
    var holders = new TreeSet<String>();
    for (var name : names) {
      var here = nodes.one(name).node().hosted(shard);
      if (here != null
          && here.replica()
              .status()
              .configuration()
              .voters()
              .contains(nodes.one(name).node().id())) {
        holders.add(name);
      }
    }
    return holders;
  }

  private void awaitHolders(long shard, String... expected) {
    nodes.until(
        List.of(expected) + " have it",
        () ->
            holders(shard).equals(new TreeSet<>(List.of(expected)))
                && holders(shard).stream()
                    .allMatch(name ->
                        hosted(nodes.one(name), shard)
                                .replica()
                                .status()
                                .configuration()
                                .members()
                                .size()
                            == expected.length));
    for (var name : expected) {
      var all = RangeQuery.of(Span.of(Bytes.of("k")));
      assertThat(
              nodes
                  .<Result.Ranged>ask(
                      reply -> hosted(nodes.one(name), shard).range(all, false, reply))
                  .count())
          .isOne();
    }
  }

  private void kill(String name) {
    nodes.kill(name);
    names.remove(name);
  }

  private void start(String name) {
    nodes.start(name);
    names.add(name);
  }

  /// Removes a member, as a user who repeats the command until it succeeds.
  private void remove(String at, long member) {
    for (int i = 0; i < 10; i++) {
      try {
        nodes.<List<Member>>ask(
            reply -> nodes.one(at).node().defaultShard().membership().remove(member, reply));
        return;
      } catch (ConcordException refused) {
        assertThat(refused.code()).isEqualTo(ErrorCode.KEYSPACE_NEEDS_MEMBER);
      }
    }
    throw new AssertionError("the member is never removed");
  }

  @Test
  void replicas_follow_the_members() {
    long everywhere = create("a", 0);
    long two = create("b", 2);
    var before = holders(two);
    nodes.add(nodes.one("n0"), "n3", false);
    nodes.join("n3", nodes.one("n0"));
    names.add("n3");
    awaitHolders(everywhere, "n0", "n1", "n2", "n3");
    assertThat(holders(two)).isEqualTo(before);

    var leaving = before.last();
    remove("n0", nodes.one(leaving).node().id());
    nodes.stop(leaving);
    names.remove(leaving);
    awaitHolders(everywhere, names.toArray(String[]::new));
    assertThat(holders(two)).hasSize(2).doesNotContain(leaving);
  }

  @Test
  void the_only_replica_moves_before_its_member_is_removed() {
    long shard = create("a", 0);
    var leaving = nodes.one("n2").node().id();
    change(reply -> nodes.one("n0").node().keyspaces().place("a", List.of(leaving), reply));
    awaitHolders(shard, "n2");
    remove("n0", leaving);
    nodes.stop("n2");
    names.remove("n2");
    assertThat(holders(shard)).hasSize(1);
    awaitHolders(shard, holders(shard).first());
  }

  @Test
  void a_dead_member_with_the_only_replica_stays() {
    long shard = create("a", 0);
    long dead = nodes.one("n2").node().id();
    change(reply -> nodes.one("n0").node().keyspaces().place("a", List.of(dead), reply));
    awaitHolders(shard, "n2");
    kill("n2");
    nodes.simulation.runFor(Duration.ofSeconds(40));
    expectNeeded(dead);
    start("n2");
    awaitHolders(shard, "n2");
  }

  private void expectNeeded(long member) {
    assertThatThrownBy(() ->
            nodes.<List<Member>>ask(
                reply -> nodes.one("n0").node().defaultShard().membership().remove(member, reply)))
        .isInstanceOfSatisfying(
            ConcordException.class,
            refusal -> assertThat(refusal.code()).isEqualTo(ErrorCode.KEYSPACE_WITHOUT_QUORUM));
  }

  private long id(String name) {
    return nodes.one(name).node().id();
  }

  private void place(String keyspace, String name) {
    change(reply -> nodes.one("n0").node().keyspaces().place(keyspace, List.of(id(name)), reply));
  }

  /// A node that neither leads the default shard nor is `n0`.
  private String bystander() {
    return nodes.name(nodes.leader()).equals("n2") ? "n1" : "n2";
  }

  @Test
  void a_dead_member_stays_if_it_got_the_only_replica_after_the_last_report() {
    long shard = create("a", 0);
    var dead = bystander();
    place("a", "n0");
    awaitHolders(shard, "n0");
    nodes.simulation.runFor(Duration.ofSeconds(20));
    // The list of nodes renews the reports.
    var lists = new ArrayList<>();
    nodes.leader().node().placement().nodes(Reply.from(lists::add, lists::add));
    nodes.until("all have reported", () -> !lists.isEmpty());
    place("a", dead);
    nodes.until("it votes", () -> holders(shard).contains(dead));
    long id = id(dead);
    kill(dead);

    expectNeeded(id);
    start(dead);
    nodes.simulation.runFor(Duration.ofSeconds(10));
    remove("n0", id);
    kill(dead);
    nodes.until("one replica is left", () -> holders(shard).size() == 1);
    awaitHolders(shard, holders(shard).first());
  }

  @Test
  void a_dead_member_stays_if_it_is_the_only_founder_of_a_shard() {
    var dead = bystander();
    long id = id(dead);
    create("first", 0);
    kill(dead);
    change(reply -> TestNodes.create(nodes.one("n0").node(), "a", List.of(id), reply));
    place("a", "n0");
    nodes.simulation.runFor(Duration.ofSeconds(15));

    expectNeeded(id);
  }

  @Test
  void a_dead_member_is_removed_although_a_shard_was_to_move_there() {
    long shard = create("a", 0);
    var dead = bystander();
    long id = id(dead);
    place("a", "n0");
    awaitHolders(shard, "n0");
    kill(dead);
    change(reply -> nodes.one("n0").node().keyspaces().place("a", List.of(id), reply));

    remove("n0", id);
    nodes.simulation.runFor(Duration.ofSeconds(20));
    awaitHolders(shard, holders(shard).first());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 4, 8, 16})
  void no_keyspace_is_founded_on_a_member_that_leaves_at_the_same_time(int millisLater) {
    change(
        reply -> nodes.one("n0").node().keyspaces().create("a", KeyspaceSettings.DEFAULT, reply));
    change(reply -> nodes.one("n0").node().keyspaces().drop("a", reply));
    nodes.simulation.runFor(Duration.ofSeconds(15));
    var leaving = bystander();
    long id = id(leaving);
    var leader = nodes.leader().node();
    var ends = new ArrayList<>();
    var single = KeyspaceSettings.DEFAULT.withReplicas(1);
    for (var name : List.of("x", "y", "z")) {
      nodes.one("n0").node().keyspaces().create(name, single, Reply.from(ends::add, ends::add));
    }
    nodes.simulation.runFor(Duration.ofMillis(millisLater));
    leader.defaultShard().membership().remove(id, Reply.from(ends::add, ends::add));
    nodes.until("all calls end", () -> ends.size() == 4);

    var state = leader.defaultShard().stateMachine();
    assertThat(state.shardMap().shards()).hasSize(4);
    if (state.member(id) == null) {
      assertThat(state.shardMap().shards()).noneMatch(shard -> shard.placement().contains(id));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {-4, -2, -1, 0, 1, 2, 4, 100})
  void no_placement_has_a_member_that_is_removed_at_the_same_time(int removalLeadMillis) {
    long id = id(bystander());
    var leader = nodes.leader().node();
    nodes.simulation.runFor(Duration.ofSeconds(15));
    var ends = new ArrayList<>();
    Runnable removal =
        () -> leader.defaultShard().membership().remove(id, Reply.from(ends::add, ends::add));
    Runnable placement =
        () -> TestNodes.create(leader, "a", List.of(id), Reply.from(ends::add, ends::add));
    var state = leader.defaultShard().stateMachine();
    nodes.simulation.observe(() -> {
      if (state.member(id) == null) {
        assertThat(state.shardMap().shards()).noneMatch(shard -> shard.placement().contains(id));
      }
    });

    (removalLeadMillis < 0 ? placement : removal).run();
    nodes.simulation.runFor(Duration.ofMillis(Math.abs(removalLeadMillis)));
    (removalLeadMillis < 0 ? removal : placement).run();
    nodes.until("both calls end", () -> ends.size() == 2);

    assertThat(state.member(id) == null || state.shardMap().keyspace("a") != null).isTrue();
  }

  @Test
  void no_keyspace_is_founded_on_a_member_that_is_being_replaced() {
    create("first", 0);
    long id = id(bystander());
    var leader = nodes.leader().node();
    var state = leader.defaultShard().stateMachine();
    var succession = new Command.Succession(id, 0, List.of(TestNodes.url("n3")));
    leader.defaultShard().membership().replace(List.of(succession), Reply.from(_ -> {}, _ -> {}));
    nodes.until("both configurations count", () -> state.applied().configuration().joint());
    var map = change(reply -> leader.keyspaces().create("a", KeyspaceSettings.DEFAULT, reply));
    assertThat(List.copyOf(map.shards()).getLast().founders()).doesNotContain(id);
  }

  @Test
  void a_dead_member_is_removed_if_every_keyspace_keeps_its_quorum() {
    long shard = create("a", 0);
    long dead = nodes.one("n2").node().id();
    kill("n2");
    nodes.leader();
    remove("n0", dead);
    awaitHolders(shard, "n0", "n1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"n1", "n2"})
  void no_shard_counts_on_a_removed_member_that_still_runs(String removed) {
    long shard = create("a", 0);
    long id = id(removed);
    var replica = hosted(nodes.one("n0"), shard).replica();
    holders(shard)
        .forEach(name -> hosted(nodes.one(name), shard).replica().transferLeadership(id("n0")));
    nodes.until("n0 leads", () -> replica.status().leader() == id("n0"));
    kill(removed);
    nodes.leader();
    remove("n0", id);
    nodes.start(removed);
    place("a", "n0");

    nodes.until("one has left", () -> replica.status().configuration().voters().size() < 3);
    assertThat(replica.status().configuration().voters()).doesNotContain(id);
  }

  @Test
  void a_live_replica_stays_while_another_one_is_silent() {
    long shard = create("a", 0);
    kill("n2");
    nodes.leader();
    var staying =
        List.of(
            nodes.one("n0").node().id(),
            Objects.requireNonNull(
                    nodes.one("n0").node().defaultShard().stateMachine().shardMap().shard(shard))
                .placement()
                .stream()
                .filter(id -> names.stream().noneMatch(name -> nodes.one(name).node().id() == id))
                .findFirst()
                .orElseThrow());
    change(reply -> nodes.one("n0").node().keyspaces().place("a", staying, reply));
    nodes.simulation.runFor(Duration.ofSeconds(15));
    assertThat(holders(shard)).containsExactly("n0", "n1");
    start("n2");
    awaitHolders(shard, "n0", "n2");
  }

  @Test
  void other_nodes_replace_a_silent_one_and_its_old_replica_ends() {
    found(4);
    long shard = create("a", 3);
    var before = holders(shard);
    var lost = before.last();
    kill(lost);
    nodes.simulation.runFor(Duration.ofSeconds(10));
    assertThat(holders(shard)).hasSize(2);
    awaitHolders(shard, names.toArray(String[]::new));

    start(lost);
    nodes.until("its replica is gone", () -> nodes.one(lost).node().hosted(shard) == null);
    assertThat(holders(shard)).hasSize(3).doesNotContain(lost);
  }

  @Test
  void a_drained_node_gives_its_replicas_away_until_it_accepts_again() {
    long one = create("a", 1);
    long all = create("b", 0);
    var drained = holders(one).first();
    drain(drained, true);
    nodes.until("it is empty", () -> nodes.one(drained).node().hosted().size() == 1);
    assertThat(holders(one)).hasSize(1);
    assertThat(holders(all)).hasSize(2);
    assertThat(states()).filteredOn(state -> state.node().draining()).hasSize(1);

    drain(drained, false);
    awaitHolders(all, "n0", "n1", "n2");
  }

  private void drain(String name, boolean draining) {
    long id = nodes.one(name).node().id();
    var placement = nodes.one("n1").node().placement();
    change(reply ->
        placement.alter(id, node -> draining ? node.drainedByForce() : node.drained(false), reply));
  }

  private List<ClusterPlacement.NodeState> states() {
    var states = new ArrayList<List<ClusterPlacement.NodeState>>();
    nodes.one("n1").node().placement().nodes(Reply.from(states::add, _ -> {}));
    nodes.until("the list comes", () -> !states.isEmpty());
    return states.getFirst();
  }

  @Test
  void the_lists_name_no_dead_member_as_a_leader() {
    long shard = create("a", 0);
    long dead = id("n2");
    place("a", "n2");
    awaitHolders(shard, "n2");
    assertThat(states()).anyMatch(state -> state.member().id() == dead && state.leaders() > 0);
    kill("n2");
    nodes.leader();

    var lists = new ArrayList<List<ClusterPlacement.ShardState>>();
    nodes.one("n1").node().placement().shards(Reply.from(lists::add, _ -> {}));
    nodes.until("the list comes", () -> !lists.isEmpty());
    assertThat(lists.getFirst().getLast())
        .matches(state -> state.leader() == 0 && state.leaderless());
    assertThat(states()).noneMatch(state -> state.member().id() == dead && state.leaders() > 0);
  }

  @Test
  void a_new_node_gets_its_share_of_replicas_and_leaders() {
    var shards = new ArrayList<Long>();
    for (int i = 0; i < 8; i++) {
      shards.add(create("k" + i, 3));
    }
    nodes.add(nodes.one("n0"), "n3", false);
    nodes.join("n3", nodes.one("n0"));
    names.add("n3");
    for (int minute = 0; minute < 8; minute++) {
      nodes.simulation.runFor(Duration.ofMinutes(1));
    }
    assertThat(states()).allMatch(state -> state.replicas() == 6);
    assertThat(states()).allMatch(state -> state.leaders() <= 4);
    assertThat(shards).allMatch(shard -> holders(shard).size() == 3);
  }

  @Test
  void the_next_replicas_move_as_soon_as_the_last_ones_have_arrived() {
    found(4);
    drain("n3", true);
    for (int i = 0; i < 24; i++) {
      create("k" + i, 3);
    }
    drain("n3", false);
    nodes.simulation.runFor(Duration.ofMinutes(3));
    assertThat(states()).extracting(ClusterPlacement.NodeState::replicas).containsOnly(18);
  }

  @Test
  void no_node_is_replaced_while_a_third_of_the_nodes_is_silent() {
    long shard = create("a", 1);
    var only = holders(shard).first();
    kill(only);
    nodes.simulation.runFor(Duration.ofSeconds(60));
    start(only);
    awaitHolders(shard, only);
  }
}
