package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnsafeRecoveryTest {
  private TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);

  private UnsafeRecovery.Done recover(Env env, long cluster) {
    var done = new ArrayList<UnsafeRecovery.Done>();
    UnsafeRecovery.run(env, NodeConfig.DEFAULT, cluster, "somebody", done::add);
    nodes.until("it is durable", () -> !done.isEmpty());
    return done.getFirst();
  }

  @Test
  void one_of_three_members_continues_alone_and_accepts_new_members() {
    nodes.put(nodes.leader(), "k");
    long cluster = nodes.one("n0").node().cluster();
    for (var name : new String[] {"n2", "n1", "n0"}) {
      nodes.stop(name);
    }
    var done = recover(nodes.simulation.env("n0"), cluster);
    assertThat(done.index()).isPositive();

    var alone = nodes.start("n0");
    nodes.put(alone, "l");
    assertThat(nodes.keys(alone)).isEqualTo(2);
    assertThat(alone.members).singleElement().matches(member -> member.name().equals("n0"));
    nodes.settle();
    assertThat(alone.removed).hasSize(2);
    nodes.add(alone, "n3", false);
    var fresh = nodes.join("n3", alone);
    nodes.settle();
    nodes.put(fresh, "m");
    assertThat(nodes.keys(fresh)).isEqualTo(3);
    assertThat(fresh.removed).hasSize(2);
  }

  @Test
  void the_data_of_another_cluster_is_left_alone() {
    nodes.stop("n0");
    var env = nodes.simulation.env("n0");
    assertThatThrownBy(() -> recover(env, 1)).hasMessageContaining("nothing was changed");
    assertThatThrownBy(() -> recover(nodes.simulation.env("empty"), 1))
        .hasMessageContaining("holds no data of a node");

    nodes.start("n0");
    nodes.settle();
    assertThat(nodes.one("n0").members).hasSize(3);
  }

  /// Stops `name`, and checks that its recovery is refused and leaves the log as it is.
  private void assertRefused(String name, long cluster, String why) {
    nodes.stop(name);
    var env = nodes.simulation.env(name);
    // After a recovery, the log would end with a configuration that has this member.
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> recover(env, cluster))
          .hasMessageContaining(why)
          .hasMessageContaining("nothing was changed");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "LEARNER, false, was removed",
    "LEARNER, true, was removed",
    "VOTER, false, was removed",
    "WITNESS, false, of a witness"
  })
  void a_removed_member_is_refused(MemberType type, boolean promoted, String why) {
    var first = nodes.one("n0");
    long id = nodes.add(first, "n3", type).member().id();
    nodes.join("n3", first);
    nodes.settle();
    var membership = first.node().defaultShard().membership();
    if (promoted) {
      nodes.<List<Member>>ask(reply -> membership.promote(id, reply));
    }
    nodes.<List<Member>>ask(reply -> membership.remove(id, reply));
    nodes.simulation.runFor(Duration.ofSeconds(2));
    assertRefused("n3", first.node().cluster(), why);
  }

  @Test
  void a_new_member_that_has_received_nothing_is_refused() {
    var first = nodes.one("n0");
    nodes.add(first, "n3", true);
    nodes.join("n3", first);
    nodes.deafen("n3");
    nodes.simulation.runFor(Duration.ofSeconds(2));
    assertRefused("n3", first.node().cluster(), "has not received its data");
  }

  @Test
  void a_learner_continues_as_the_only_voter() {
    var first = nodes.one("n0");
    long cluster = first.node().cluster();
    nodes.put(first, "k");
    nodes.add(first, "n3", true);
    nodes.join("n3", first);
    nodes.settle();
    List.of("n3", "n2", "n1", "n0").forEach(nodes::stop);
    recover(nodes.simulation.env("n3"), cluster);

    var alone = nodes.start("n3");
    nodes.put(alone, "l");
    assertThat(nodes.keys(alone)).isEqualTo(2);
    assertThat(alone.members).singleElement().matches(each -> each.type() == MemberType.VOTER);
  }

  private List<Long> ids(String... names) {
    return Stream.of(names).map(name -> nodes.one(name).node().id()).toList();
  }

  /// Creates a keyspace with the key `k`. Returns its shard.
  private long create(String name, String... founders) {
    var ends = new ArrayList<Object>();
    TestNodes.create(nodes.one("n0").node(), name, ids(founders), Reply.from(ends::add, ends::add));
    nodes.until("it exists", () -> !ends.isEmpty());
    long shard = ((ShardMap) ends.getFirst()).nextShard() - 1;
    put(founders[0], shard, "k");
    nodes.simulation.runFor(Duration.ofSeconds(2));
    return shard;
  }

  private HostedShard replica(String name, long shard) {
    nodes.until(
        "it has a leader",
        () -> {
          var here = nodes.one(name).node().hosted(shard);
          return here != null && here.replica().status().leader() != 0;
        });
    return Objects.requireNonNull(nodes.one(name).node().hosted(shard));
  }

  private void put(String name, long shard, String key) {
    var replica = replica(name, shard);
    var put = new Operation.Put(Bytes.of(key), Bytes.of("v"), 0, false, false, false);
    nodes.<Result>ask(reply -> replica.write(put, reply));
  }

  private long keys(String name, long shard) {
    var replica = replica(name, shard);
    var all = RangeQuery.of(new Span(Bytes.of("\0"), Bytes.of("\0")));
    return nodes.<Result.Ranged>ask(reply -> replica.range(all, false, reply)).count();
  }

  private void awaitVoters(long shard, String... names) {
    var replica = replica(names[0], shard).replica();
    var expected = new TreeSet<>(ids(names));
    nodes.until(
        "the replicas move", () -> replica.status().configuration().voters().equals(expected));
  }

  private UnsafeRecovery.Done recoverShards(String name, long cluster, Long... shards) {
    var done = new ArrayList<UnsafeRecovery.Done>();
    var env = nodes.simulation.env(name);
    UnsafeRecovery.shards(env, NodeConfig.DEFAULT, cluster, List.of(shards), "somebody", done::add);
    nodes.until("it is durable", () -> !done.isEmpty());
    return done.getFirst();
  }

  @Test
  void the_keyspaces_of_the_member_continue_and_get_replicas_on_new_members() {
    long shared = create("shared", "n0", "n1", "n2");
    long own = create("own", "n0");
    create("lost", "n1");
    long cluster = nodes.one("n0").node().cluster();
    List.of("n2", "n1", "n0").forEach(nodes::kill);
    assertThat(recover(nodes.simulation.env("n0"), cluster).shards()).containsExactly(shared, own);

    var alone = nodes.start("n0");
    put("n0", shared, "l");
    assertThat(keys("n0", own)).isOne();
    nodes.settle();
    nodes.add(alone, "n3", false);
    nodes.join("n3", alone);
    awaitVoters(shared, "n0", "n3");
    assertThat(keys("n3", shared)).isEqualTo(2);

    var ends = new ArrayList<Object>();
    alone.node().keyspaces().drop("lost", Reply.from(ends::add, ends::add));
    nodes.until("the call ends", () -> !ends.isEmpty());
    assertThat(((ShardMap) ends.getFirst()).keyspace("lost")).isNull();
  }

  /// Other shards may have intents of those terms, which only a leader of a later term ends.
  @Test
  void a_shard_continues_after_the_terms_that_the_member_has_missed() {
    long shard = create("a", "n0", "n1", "n2");
    long cluster = nodes.one("n0").node().cluster();
    nodes.kill("n0");
    for (int i = 0; i < 5; i++) {
      nodes.kill("n2");
      nodes.simulation.runFor(Duration.ofSeconds(5));
      nodes.start("n2");
      replica("n2", shard);
    }
    long missed = replica("n1", shard).replica().status().hardState().term();
    List.of("n2", "n1").forEach(nodes::kill);
    recover(nodes.simulation.env("n0"), cluster);

    nodes.start("n0");
    assertThat(replica("n0", shard).replica().status().hardState().term()).isGreaterThan(missed);
  }

  @Test
  void one_shard_continues_in_a_cluster_that_has_kept_its_quorum() {
    long shard = create("a", "n1", "n2");
    long other = create("b", "n0", "n1", "n2");
    long cluster = nodes.one("n0").node().cluster();
    long dead = nodes.one("n2").node().id();
    List.of("n2", "n1").forEach(nodes::kill);
    assertThat(recoverShards("n1", cluster, shard).shards()).containsExactly(shard);

    nodes.start("n1");
    put("n1", shard, "l");
    assertThat(replica("n1", other).replica().status().configuration().voters()).hasSize(3);
    nodes.simulation.runFor(Duration.ofSeconds(15));
    var ends = new ArrayList<Object>();
    nodes
        .one("n0")
        .node()
        .defaultShard()
        .membership()
        .remove(dead, Reply.from(ends::add, ends::add));
    nodes.until("the call ends", () -> !ends.isEmpty());
    awaitVoters(shard, "n1", "n0");
    assertThat(keys("n0", shard)).isEqualTo(2);
  }

  @Test
  void another_remaining_replica_of_a_recovered_shard_is_copied_again() {
    nodes = TestNodes.found(5, NodeConfig.DEFAULT);
    long shard = create("a", "n0", "n1", "n2", "n3");
    long cluster = nodes.one("n0").node().cluster();
    nodes.kill("n1");
    put("n0", shard, "lost");
    List.of("n2", "n3").forEach(nodes::kill);
    recoverShards("n1", cluster, shard);

    nodes.start("n1");
    put("n1", shard, "l");
    put("n1", shard, "m");
    awaitVoters(shard, "n1", "n0");
    assertThat(keys("n0", shard)).isEqualTo(3);
  }

  @Test
  void nothing_changes_if_the_member_lacks_one_of_the_named_shards() {
    long here = create("a", "n0", "n1", "n2");
    long elsewhere = create("b", "n1");
    long cluster = nodes.one("n0").node().cluster();
    nodes.kill("n0");
    for (long wrong : List.of(elsewhere, 99L)) {
      assertThatThrownBy(() -> recoverShards("n0", cluster, here, wrong))
          .hasMessageContaining("no usable replica of shard " + wrong)
          .hasMessageContaining("nothing was changed");
    }

    nodes.start("n0");
    put("n0", here, "l");
    assertThat(keys("n1", here)).isEqualTo(2);
  }

  @Test
  void the_refusal_of_a_damaged_replica_names_the_file() {
    long shard = create("a", "n0", "n1", "n2");
    long cluster = nodes.one("n0").node().cluster();
    replica("n0", shard).stateMachine().flush();
    nodes.simulation.runFor(Duration.ofSeconds(2));
    nodes.kill("n0");
    var disk = nodes.simulation.disk("n0");
    disk.paths().stream()
        .filter(path -> path.startsWith(ShardSite.state(shard)) && disk.content(path).length > 0)
        .forEach(path -> disk.flipBit(path, 0, 1));

    assertThatThrownBy(() -> recoverShards("n0", cluster, shard))
        .hasMessageContaining("no usable replica of shard " + shard)
        .hasMessageContaining(ShardSite.state(shard));
  }

  @Test
  void a_replica_that_has_not_arrived_yet_does_not_become_an_empty_keyspace() {
    long shard = create("a", "n1");
    long cluster = nodes.one("n0").node().cluster();
    var target = ids("n0");
    nodes.kill("n1");
    nodes.leader();
    nodes.one("n0").node().keyspaces().place("a", target, Reply.from(_ -> {}, _ -> {}));
    nodes.until("it waits", () -> nodes.one("n0").node().hosted(shard) != null);
    nodes.simulation.runFor(Duration.ofSeconds(1));
    List.of("n2", "n0").forEach(nodes::kill);

    var done = recover(nodes.simulation.env("n0"), cluster);
    assertThat(done.shards()).isEmpty();
    assertThat(done.unusable()).containsExactly(shard);
  }
}
