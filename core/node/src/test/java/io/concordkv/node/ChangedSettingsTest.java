package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.NodeDescriptor;
import io.concordkv.node.cluster.RateLimit;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.cluster.SitePolicy;
import io.concordkv.node.transaction.CommitOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Changes each setting of a keyspace or node alone, in both directions, and observes its effect on
/// running members. A new component of the settings needs a case here.
final class ChangedSettingsTest {
  private static final String NAME = "team";
  private static final List<String> MEMBERS = List.of("n0", "n1", "n2");

  /// The components without an effect to observe here.
  private static final List<String> EXEMPT =
      List.of(
          "id", // never changes
          "flushBytes", // no call changes it
          "rateLimit", // its components have cases
          "idempotencyRetention", // ArchivedResultsTest
          "closed"); // the server enforces it: AlteredSettingsIT

  private static final Map<String, Consumer<Cluster>> CASES =
      Map.ofEntries(
          Map.entry("callsPerSecond", Cluster::callsPerSecond),
          Map.entry("reportOnly", Cluster::reportOnly),
          Map.entry("quotaBytes", Cluster::quotaBytes),
          Map.entry("transactions", Cluster::transactions),
          Map.entry("replicas", Cluster::replicas),
          Map.entry("pinned", Cluster::pinned),
          Map.entry("datacenters", Cluster::datacenters),
          Map.entry("leaderIn", Cluster::leaderIn),
          Map.entry("labels", Cluster::labels),
          Map.entry("draining", Cluster::draining),
          Map.entry("forced", Cluster::forced));

  static Stream<Arguments> settings() {
    return Stream.of(
            KeyspaceSettings.class, RateLimit.class, SitePolicy.class, NodeDescriptor.class)
        .flatMap(type -> Stream.of(type.getRecordComponents()))
        .map(component -> component.getName())
        .filter(name -> !EXEMPT.contains(name))
        .flatMap(name -> Stream.of(Arguments.of(name, 0), Arguments.of(name, 2)));
  }

  @ParameterizedTest(name = "{0}, {1} shards")
  @MethodSource("settings")
  void a_setting_takes_effect_without_a_restart(String setting, int shards) {
    Objects.requireNonNull(CASES.get(setting), "the setting needs a case")
        .accept(new Cluster(shards));
  }

  private static final class Cluster {
    private static final int BURST = 40;

    private final TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    private final NodeCalls admin = at("n0");
    private final int shards;

    Cluster(int shards) {
      this.shards = Math.max(1, shards);
      admin.create(NAME, KeyspaceSettings.DEFAULT, shards);
    }

    private NodeCalls at(String member) {
      return NodeCalls.to(nodes, member);
    }

    /// The pause lets the shards quiesce, so the next change also has to wake them.
    private void change(Consumer<Reply<ShardMap>> request) {
      admin.call(request);
      nodes.simulation.runFor(Duration.ofSeconds(3));
    }

    private void alter(UnaryOperator<KeyspaceSettings> edit) {
      change(reply -> admin.node().keyspaces().alter(NAME, edit, reply));
    }

    private void alterNode(String member, UnaryOperator<NodeDescriptor> edit) {
      change(reply -> admin.node().placement().alter(at(member).node().id(), edit, reply));
    }

    private void locate(List<String> datacenters, List<String> leaderIn) {
      change(reply ->
          admin.node().keyspaces().locate(NAME, _ -> new SitePolicy(datacenters, leaderIn), reply));
    }

    private void label(String member, String datacenter) {
      alterNode(
          member, node -> node.with(new TreeMap<>(Map.of(NodeDescriptor.DATACENTER, datacenter))));
    }

    private void place(List<String> members) {
      var ids = members.stream().map(member -> at(member).node().id()).toList();
      change(reply -> admin.node().keyspaces().place(NAME, ids, reply));
    }

    private void awaitReplicasOn(List<String> members) {
      nodes.until(
          "the replicas are on " + members,
          () ->
              MEMBERS.stream()
                  .allMatch(each ->
                      at(each).replicas(NAME).size() == (members.contains(each) ? shards : 0)));
    }

    private void awaitLeadersOn(String member) {
      nodes.until(
          member + " leads",
          () -> at(member).replicas(NAME).stream().filter(NodeCalls::leads).count() == shards);
    }

    /// Checks how many reads of a burst each member serves at once.
    private void checkBurst(int expected) {
      var served = new ArrayList<String>();
      for (var member : MEMBERS) {
        for (int i = 0; i < BURST; i++) {
          at(member)
              .replicas(NAME)
              .get(i % shards)
              .range(
                  RangeQuery.of(Span.of(Bytes.of("k"))),
                  true,
                  Reply.from(_ -> served.add(member), _ -> {}));
        }
      }
      nodes.simulation.runFor(Duration.ofMillis(20));
      assertThat(MEMBERS.stream().map(each -> Collections.frequency(served, each)))
          .containsOnly(expected);
      nodes.until("all reads are served", () -> served.size() == MEMBERS.size() * BURST);
    }

    void callsPerSecond() {
      for (int rate : List.of(20, 30, 15, 0, 15)) {
        alter(settings -> settings.withRateLimit(new RateLimit(rate, false)));
        checkBurst(rate == 0 ? BURST : rate);
      }
    }

    void reportOnly() {
      for (boolean reportOnly : List.of(false, true, false)) {
        alter(settings -> settings.withRateLimit(new RateLimit(20, reportOnly)));
        checkBurst(reportOnly ? BURST : 20);
      }
    }

    void quotaBytes() {
      long ofNodes = admin.replicas(NAME).getFirst().quotaBytes();
      for (long quota : List.of(1L << 20, 4L << 20, 0L, 2L << 20, 4096L)) {
        alter(settings -> settings.withQuotaBytes(quota));
        assertThat(
                MEMBERS.stream()
                    .flatMap(each -> at(each).replicas(NAME).stream())
                    .map(HostedShard::quotaBytes))
            .containsOnly(quota == 0 ? ofNodes : quota / shards);
      }
      var key = Bytes.of("k");
      var keyspace = admin.keyspace(NAME);
      long id = new ShardRouter(keyspace, admin.map().shardsOf(keyspace.id())).shard(key).id();
      var shard = Objects.requireNonNull(admin.node().hosted(id));
      var put = new Operation.Put(key, Bytes.wrap(new byte[8192]), 0, false, false, false);
      assertThatThrownBy(() -> nodes.<Result>ask(reply -> shard.write(put, reply)))
          .hasMessageContaining(ErrorCode.NO_SPACE.message());
    }

    void transactions() {
      admin.create("other", KeyspaceSettings.DEFAULT.withTransactions(true), 0);
      for (boolean allowed : List.of(false, true, false, true)) {
        alter(settings -> settings.withTransactions(allowed));
        for (var member : MEMBERS) {
          Consumer<Reply<CommitOutcome>> commit =
              reply -> at(member).node().transactions().commit(admin.commit(NAME, "other"), reply);
          if (allowed) {
            assertThat(admin.call(commit)).isInstanceOf(CommitOutcome.Committed.class);
          } else {
            assertThatThrownBy(() -> admin.call(commit)).hasMessageContaining("transactions");
          }
        }
      }
    }

    void replicas() {
      for (int count : List.of(1, 2, 0)) {
        alter(settings -> settings.withReplicas(count));
        nodes.until(
            "the setting " + count + " is in effect",
            () ->
                MEMBERS.stream().mapToInt(each -> at(each).replicas(NAME).size()).sum()
                    == shards * (count == 0 ? MEMBERS.size() : count));
      }
    }

    /// Without the pin, the replicas spread over both datacenters.
    void pinned() {
      MEMBERS.forEach(each -> label(each, each.equals("n2") ? "west" : "east"));
      alter(settings -> settings.withReplicas(2));
      place(List.of("n0", "n1"));
      nodes.simulation.runFor(Duration.ofSeconds(20));
      awaitReplicasOn(List.of("n0", "n1"));
      alter(settings -> settings.withReplicas(2));
      nodes.until("the west has replicas", () -> at("n2").replicas(NAME).size() == shards);
    }

    void datacenters() {
      MEMBERS.forEach(each -> label(each, each));
      for (var allowed : List.of(List.of("n1"), List.of("n2"), List.<String>of())) {
        locate(allowed, List.of());
        awaitReplicasOn(allowed.isEmpty() ? MEMBERS : allowed);
      }
    }

    void leaderIn() {
      MEMBERS.forEach(each -> label(each, each));
      for (var preferred : List.of(List.of("n0"), List.of("n1", "n2"), List.of("n2", "n1"))) {
        locate(List.of(), preferred);
        awaitLeadersOn(preferred.getFirst());
      }
    }

    void labels() {
      MEMBERS.forEach(each -> label(each, each));
      locate(List.of("n0", "n1"), List.of("n0"));
      awaitReplicasOn(List.of("n0", "n1"));
      label("n2", "n0");
      awaitReplicasOn(MEMBERS);
      label("n0", "n1");
      awaitLeadersOn("n2");
      label("n1", "");
      awaitReplicasOn(List.of("n0", "n2"));
    }

    void draining() {
      alter(settings -> settings.withReplicas(2));
      for (var member : List.of("n1", "n2")) {
        alterNode(member, node -> node.drained(true));
        awaitReplicasOn(MEMBERS.stream().filter(each -> !each.equals(member)).toList());
        alterNode(member, node -> node.drained(false));
      }
    }

    void forced() {
      alter(settings -> settings.withReplicas(3));
      // The usual call rejects a drain without a successor.
      long id = at("n2").node().id();
      change(reply ->
          admin.node().keyspaces().change(map -> map.put(map.node(id).drained(true)), reply));
      nodes.simulation.runFor(Duration.ofSeconds(20));
      assertThat(at("n2").replicas(NAME)).hasSize(shards);
      alterNode("n2", NodeDescriptor::drainedByForce);
      awaitReplicasOn(List.of("n0", "n1"));
      alterNode("n2", node -> node.drained(false));
      awaitReplicasOn(MEMBERS);
    }
  }
}
