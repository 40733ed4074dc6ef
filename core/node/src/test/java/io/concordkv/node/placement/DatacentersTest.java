package io.concordkv.node.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.ReplicaLoad;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestDelay;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.NodeDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.SitePolicy;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.control.DatacenterSurvey;
import io.concordkv.node.table.Member;
import io.concordkv.raft.RaftOptions;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Two datacenters with two members each, and a witness in a third one.
class DatacentersTest {
  private static final List<String> SITES = List.of("east", " East", "west", "west", "north");
  private static final Duration BOUND = Duration.ofSeconds(5);

  private final TestNodes nodes =
      TestNodes.found(
          4,
          NodeConfig.builder()
              .raft(RaftOptions.DEFAULT.forRoundTrip(Duration.ofMillis(80)))
              .build());

  @BeforeEach
  void stretch() {
    nodes.add(nodes.leader(), "n4", MemberType.WITNESS);
    nodes.join("n4", nodes.leader());
    nodes.settle();
    for (int i = 0; i < SITES.size(); i++) {
      node(i).placement().publish(new TreeMap<>(Map.of("datacenter", SITES.get(i))));
    }
    nodes.until("all have labels", () -> map().nodes().size() == SITES.size());
  }

  private Node node(int number) {
    return nodes.one("n" + number).node();
  }

  private ShardMap map() {
    return node(3).defaultShard().stateMachine().shardMap();
  }

  private <T> T ask(Consumer<Reply<T>> call) {
    return nodes.ask(reply ->
        call.accept(
            Reply.from(
                value -> reply.done(new Answer<>(node(3).defaultShard().header(0), value)),
                reply::failed)));
  }

  private long create(String name, int replicas, List<String> datacenters, String... leaderIn) {
    ShardMap map =
        ask(reply ->
            node(3)
                .keyspaces()
                .create(
                    name,
                    KeyspaceSettings.DEFAULT.withReplicas(replicas),
                    KeyspaceDescriptor.Partitioning.WHOLE,
                    0,
                    new SitePolicy(datacenters, List.of(leaderIn)),
                    reply));
    nodes.settle();
    return map.nextShard() - 1;
  }

  private HostedShard replica(int node, long shard) {
    return Objects.requireNonNull(node(node).hosted(shard));
  }

  private void put(int node, long shard, String key) {
    Result _ =
        nodes.ask(reply ->
            replica(node, shard)
                .write(
                    new Operation.Put(Bytes.of(key), Bytes.EMPTY, 0, false, false, false), reply));
  }

  private String leadingSite(long shard) {
    return map().sites().of(replica(3, shard).replica().status().leader());
  }

  @Test
  void a_keyspace_survives_the_datacenter_of_its_leader_and_returns_there() {
    long shard = create("k", 3, List.of(), "EAST");
    assertThat(replica(3, shard).replica().status().configuration().voters()).hasSize(5);
    assertThat(leadingSite(shard)).isEqualTo("east");
    put(0, shard, "before");
    List.of("n0", "n1", "n4").forEach(nodes::kill);
    nodes.start("n4");
    nodes.until("west leads", () -> leadingSite(shard).equals("west"));
    put(3, shard, "after");
    assertThat(replica(3, shard).stateMachine().store().revision()).isEqualTo(3);
    assertThat(replica(4, shard).stateMachine().store().revision()).isOne();
    nodes.start("n0");
    nodes.until("east leads again", () -> leadingSite(shard).equals("east"));
    ShardMap _ = ask(reply -> node(3).keyspaces().drop("k", reply));
    nodes.until("the witness follows the drop", () -> node(4).hosted(shard) == null);
  }

  @Test
  void a_witness_gets_an_entry_only_after_the_other_datacenter_or_a_timeout() {
    long shard = create("k", 0, List.of(), "east");
    long before = replica(4, shard).replica().status().last().index();
    List.of("n2", "n3").forEach(nodes::deafen);
    long start = nodes.simulation.nanos();
    put(0, shard, "first");
    assertThat(nodes.simulation.nanos() - start).isGreaterThan(900_000_000);
    assertThat(replica(4, shard).replica().status().last().index()).isGreaterThan(before);
    start = nodes.simulation.nanos();
    put(0, shard, "second");
    assertThat(List.of(0, 1))
        .anyMatch(node -> ReplicaLoad.isExposed(replica(node, shard), map().sites()));
    assertThat(nodes.simulation.nanos() - start).isLessThan(100_000_000);
  }

  @Test
  void replicas_stay_in_the_datacenters_of_their_keyspace() {
    long shard = create("k", 0, List.of("east"));
    assertThat(node(3).hosted(shard)).isNull();
    List<DatacenterSurvey.Site> sites = ask(node(3).placement().datacenters()::list);
    assertThat(sites)
        .map(site -> site.name() + site.dependents())
        .containsExactly("east[k]", "north[]", "west[]");
    assertThatThrownBy(() ->
            this.<ShardMap>ask(
                reply -> node(3).placement().move(shard, node(0).id(), node(3).id(), reply)))
        .hasMessageContaining("limited to the datacenters [east]");
    assertThatThrownBy(() -> create("other", 0, List.of("north")))
        .hasMessageContaining("The datacenters are [east, west]");
    assertThatThrownBy(() -> create("other", 0, List.of("east"), "west"))
        .hasMessageContaining("the leader cannot be in west");
    put(0, shard, "key");
    ShardMap _ =
        ask(reply ->
            node(3)
                .keyspaces()
                .locate("k", _ -> new SitePolicy(List.of("west"), List.of()), reply));
    nodes.until(
        "the data has moved", () -> node(0).hosted(shard) == null && node(1).hosted(shard) == null);
    assertThat(replica(3, shard).stateMachine().store().revision()).isEqualTo(2);
  }

  @Test
  void a_witness_may_not_leave_while_a_keyspace_needs_its_vote() {
    long shard = create("k", 2, List.of());
    var holder = node(0).hosted(shard) != null ? "n0" : "n1";
    nodes.kill(holder);
    nodes.settle();
    Runnable remove =
        () ->
            nodes.<List<Member>>ask(
                reply -> node(3).defaultShard().membership().remove(node(4).id(), reply));
    assertThatThrownBy(remove::run).hasMessage(ErrorCode.KEYSPACE_NEEDS_MEMBER.message());
    nodes.start(holder);
    nodes.settle();
    remove.run();
    var replica = Objects.requireNonNull(nodes.one(holder).node().hosted(shard)).replica();
    nodes.until(
        "the shard removes it, too", () -> replica.status().configuration().witnesses().isEmpty());
  }

  @Test
  void an_isolated_member_answers_within_the_bound_and_then_fails() {
    nodes.simulation.runFor(BOUND);
    for (int i = 0; i < 10; i++) {
      assertThat(boundedReadWaits(0)).isEqualTo(i == 0);
      nodes.simulation.runFor(Duration.ofSeconds(1));
    }
    nodes.deafen("n3");
    assertThat(boundedReadWaits(1)).isFalse();
    assertThatThrownBy(() -> boundedReadWaits(2))
        .as("another member may have this revision")
        .hasMessage(ErrorCode.TIMEOUT.message());
    assertThatThrownBy(() -> boundedReadWaits(0)).hasMessage(ErrorCode.TIMEOUT.message());
  }

  private boolean boundedReadWaits(long revision) {
    var query = RangeQuery.of(Span.of(Bytes.of("k"))).at(revision);
    return this.<Boolean>ask(
        reply -> node(3).defaultShard().range(query, false, new BoundedRead(reply)));
  }

  /// Replies whether the read has waited for a quorum.
  private static final class BoundedRead extends Caller implements Reply<Answer<Result.Ranged>> {
    private final Reply<Boolean> reply;
    private boolean waited;

    BoundedRead(Reply<Boolean> reply) {
      this.reply = reply;
    }

    @Override
    public Caller caller() {
      return this;
    }

    @Override
    public long maxStalenessNanos() {
      return BOUND.toNanos();
    }

    @Override
    public void delayed(RequestDelay step, long nanos) {
      waited |= step == RequestDelay.QUORUM;
    }

    @Override
    public void done(Answer<Result.Ranged> answer) {
      reply.done(waited);
    }

    @Override
    public void failed(ConcordException error) {
      reply.failed(error);
    }
  }

  @Test
  void a_drain_keeps_the_witness_while_a_datacenter_is_connected_but_silent() {
    long shard = create("k", 3, List.of(), "west");
    nodes.settle();
    List.of("n0", "n1").forEach(nodes::deafen);
    nodes.settle();
    for (int silent = 0; silent < 2; silent++) {
      long id = node(silent).id();
      ShardMap _ =
          ask(reply -> node(3).placement().alter(id, NodeDescriptor::drainedByForce, reply));
      nodes.until("it leaves", () -> replica(3, shard).stateMachine().member(id) == null);
      put(3, shard, "key");
    }
  }

  /// Prints the times of puts, and the bytes that they send from east to west.
  @Test
  void concurrent_puts_take_one_round_trip_between_datacenters() {
    long shard = create("k", 3, List.of(), "east");
    nodes.settle();
    var linkBytes = new AtomicLong();
    var sites = map().sites();
    for (int i = 0; i < SITES.size(); i++) {
      var from = sites.of(node(i).id());
      nodes.one("n" + i).delays =
          (to, frame) -> {
            if (from.equals("east") && sites.of(to).equals("west")) {
              linkBytes.addAndGet(frame.payload().length());
            }
            return Duration.ofMillis(from.equals(sites.of(to)) ? 0 : 40);
          };
    }
    var leader =
        replica(replica(0, shard).replica().status().leader() == node(0).id() ? 0 : 1, shard);
    var put = new Operation.Put(Bytes.of("k"), Bytes.wrap(new byte[256]), 0, false, false, false);
    int perSecond = 10_000;
    int count = 400;
    var millis = new LongSummaryStatistics();
    for (int i = 0; i < count; i++) {
      long start = nodes.simulation.nanos();
      leader.write(
          put,
          Reply.from(_ -> millis.accept((nodes.simulation.nanos() - start) / 1_000_000), _ -> {}));
      nodes.simulation.runFor(Duration.ofSeconds(1).dividedBy(perSecond));
    }
    nodes.until("all are acknowledged", () -> millis.getCount() == count);
    System.out.println("milliseconds: " + millis + "; bytes a put: " + linkBytes.get() / count);
    assertThat(millis.getMin()).isGreaterThanOrEqualTo(80);
    assertThat(millis.getMax()).isLessThanOrEqualTo(96);
  }
}
