package io.concordkv.node.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.admission.KeyspaceCounts.Count;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.RateLimit;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.txn.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Admission in whole nodes.
final class AdmittedCallsTest {
  private final TestNodes nodes = TestNodes.found(1, NodeConfig.DEFAULT);
  private final List<String> answered = new ArrayList<>();

  private Node node() {
    return nodes.one("n0").node();
  }

  private HostedShard create(String name, KeyspaceSettings settings) {
    var maps = new ArrayList<ShardMap>();
    node().keyspaces().create(name, settings, Reply.from(maps::add, _ -> {}));
    nodes.settle();
    return shard(name);
  }

  private HostedShard shard(String name) {
    var map = node().defaultShard().stateMachine().shardMap();
    int id = Objects.requireNonNull(map.keyspace(name)).id();
    return Objects.requireNonNull(node().hosted(map.shardsOf(id).getFirst().id()));
  }

  private static Operation.Put put(String key) {
    return new Operation.Put(Bytes.of(key), Bytes.of("value"), 0, false, false, false);
  }

  private <T> Reply<T> noting(String name) {
    return Reply.from(_ -> answered.add(name), error -> answered.add(error.code().name()));
  }

  @Test
  void a_put_of_a_quiet_keyspace_overtakes_a_flood_of_transactions() {
    var busy = create("busy", KeyspaceSettings.DEFAULT);
    var quiet = create("quiet", KeyspaceSettings.DEFAULT);
    var puts = IntStream.range(0, 64).<Operation>mapToObj(i -> put("k" + i)).toList();
    for (int i = 0; i < 300; i++) {
      busy.write(new Operation.GuardedCommit(List.of(), puts, List.of()), noting("busy"));
    }

    quiet.write(put("k"), noting("quiet"));
    nodes.until("all have an answer", () -> answered.size() == 301);

    assertThat(answered).containsOnly("busy", "quiet");
    assertThat(answered.indexOf("quiet")).isLessThan(40);
  }

  @Test
  void a_stored_rate_limit_delays_keys_and_grants_but_no_renewal_and_no_revocation() {
    create("team", KeyspaceSettings.DEFAULT.withRateLimit(new RateLimit(1, false)));
    nodes.kill("n0");
    nodes.start("n0");
    nodes.settle();
    var team = shard("team");
    nodes.<Result>ask(reply -> team.grantLease(5, 60, reply));

    team.write(put("k"), noting("put"));
    team.range(RangeQuery.of(Span.of(Bytes.of("k"))), false, noting("get"));
    team.grantLease(6, 60, noting("grant"));
    team.keepAlive(5, noting("renewal"));
    nodes.simulation.runFor(Duration.ofMillis(500));
    assertThat(answered).containsExactly("renewal");
    team.write(new Mutation.RevokeLease(5), noting("revocation"));
    nodes.simulation.runFor(Duration.ofMillis(2700));

    assertThat(answered).containsExactly("renewal", "put", "get", "grant", "revocation");
    var counts = node().admission().counts().lastEntry().getValue();
    assertThat(
            Stream.of(Count.READS, Count.WRITES, Count.READ_BYTES, Count.WRITTEN_BYTES)
                .map(counts::get))
        .containsExactly(1L, 4L, 6L, 6L);
  }

  private static Operation.GuardedCommit resign(String key, long created) {
    var span = Span.of(Bytes.of(key));
    return new Operation.GuardedCommit(
        List.of(
            new Compare(span, Compare.Target.CREATE, Compare.Result.EQUAL, created, Bytes.EMPTY)),
        List.of(delete(key)),
        List.of());
  }

  private static Operation.DeleteRange delete(String key) {
    return new Operation.DeleteRange(Span.of(Bytes.of(key)), false);
  }

  @Test
  void only_the_first_release_of_something_that_exists_passes_the_rate_limit() {
    var team = create("team", KeyspaceSettings.DEFAULT.withRateLimit(new RateLimit(1, false)));
    nodes.<Result>ask(reply -> team.grantLease(5, 600, reply));
    for (var key : List.of("leader", "lock")) {
      var leased = new Operation.Put(Bytes.of(key), Bytes.EMPTY, 5, false, false, false);
      nodes.<Result>ask(reply -> team.write(leased, reply));
    }
    nodes.<Result>ask(reply -> team.write(put("plain"), reply));
    IntStream.range(0, 20).forEach(_ -> team.write(put("k"), Reply.from(_ -> {}, _ -> {})));
    var releases =
        List.<Mutation>of(
            resign("leader", 2),
            delete("lock"),
            new Mutation.Compact(2),
            new Mutation.RevokeLease(5));

    Stream.<Mutation>of(
            resign("leader", 3),
            delete("plain"),
            delete("absent"),
            new Mutation.Compact(99),
            new Mutation.RevokeLease(6))
        .forEach(each -> team.write(each, noting("ordinary")));
    releases.forEach(each -> team.write(each, noting("released")));
    releases.forEach(each -> team.write(each, noting("repeated")));
    nodes.simulation.runFor(Duration.ofSeconds(8));

    assertThat(answered.subList(0, 9)).containsOnly("TOO_MANY_REQUESTS");
    assertThat(answered.subList(9, 13)).containsOnly("released");
  }

  @Test
  void candidates_can_leave_while_their_connection_sends_four_times_the_rate_limit() {
    var team = create("team", KeyspaceSettings.DEFAULT.withRateLimit(new RateLimit(25, false)));
    nodes.<Result>ask(reply -> team.grantLease(5, 600, reply));
    int candidates = 15;
    for (int i = 0; i < candidates; i++) {
      var leased = new Operation.Put(Bytes.of("lock/" + i), Bytes.EMPTY, 5, false, false, false);
      nodes.<Result>ask(reply -> team.write(leased, reply));
    }

    for (int second = 0; second < candidates; second++) {
      // The count varies, or each deletion might be the one call in four that gets a token.
      for (int i = 0; i < 100 + second; i++) {
        team.range(RangeQuery.of(Span.of(Bytes.of("k"))), false, Reply.from(_ -> {}, _ -> {}));
        nodes.simulation.runFor(Duration.ofMillis(10));
      }
      team.write(resign("lock/" + second, 2 + second), noting("left"));
    }
    nodes.simulation.runFor(Duration.ofSeconds(8));

    assertThat(answered).hasSize(candidates).containsOnly("left");
  }

  private CommitRequest commit(int number, String... keyspaces) {
    var map = node().defaultShard().stateMachine().shardMap();
    var parts =
        Stream.of(keyspaces)
            .map(name -> Objects.requireNonNull(map.keyspace(name)).id())
            .map(id ->
                new CommitRequest.Part(
                    id, Principal.NOBODY, List.of(), List.of(), List.of(put("k" + number))))
            .toList();
    return CommitRequest.withoutAge(
        parts, Priority.NORMAL, null, Bytes.of("%016d".formatted(number)), false, 5000);
  }

  @Test
  void a_commit_passes_the_limits_of_all_its_keyspaces_or_has_no_effect() {
    var settings = KeyspaceSettings.DEFAULT.withTransactions(true);
    var free = create("free", settings);
    create("team", settings.withRateLimit(new RateLimit(1, false)));
    for (int i = 0; i < 10; i++) {
      node().transactions().commit(commit(i, "free", "team"), noting("commit"));
    }
    node().transactions().commit(commit(0, "free", "team").sentAgain(), noting("resent"));

    nodes.simulation.runFor(Duration.ofMillis(1500));

    assertThat(answered)
        .containsExactly("TOO_MANY_REQUESTS", "TOO_MANY_REQUESTS", "TIMEOUT", "commit", "commit");
    assertThat(free.stateMachine().store().count(Span.prefix(Bytes.EMPTY))).isEqualTo(2);
    node().admission().update(ShardMap.EMPTY);
    assertThat(answered.subList(5, 11)).containsOnly("STOPPED");
  }

  @Test
  void a_write_weighs_as_much_as_the_watches_that_it_reaches() {
    var shard = node().defaultShard();
    var stream =
        shard.watch(
            new WatchSink() {
              @Override
              public boolean ready() {
                return true;
              }

              @Override
              public void send(WatchAnswer answer) {}
            },
            Caller.NOBODY);
    for (int i = 0; i < 500; i++) {
      stream.create(
          new WatchRequest(Span.of(Bytes.of("k")), 0, 0, false, false, false, false, false));
    }
    for (int i = 0; i < 20; i++) {
      nodes.put(nodes.one("n0"), "k");
    }
    var counts = node().admission().counts().firstEntry().getValue();
    assertThat(counts.get(Count.DELAYED)).isZero();

    IntStream.range(0, 40).forEach(_ -> shard.write(put("k"), noting("put")));
    nodes.until("all have an answer", () -> answered.size() == 40);

    assertThat(counts.get(Count.DELAYED)).isGreaterThan(10);
  }
}
