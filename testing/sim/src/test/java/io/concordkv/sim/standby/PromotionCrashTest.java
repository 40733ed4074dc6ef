package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static io.concordkv.sim.standby.TwoSites.serves;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.raft.Role;
import io.concordkv.sim.recovery.AcknowledgedWrites;
import io.concordkv.sim.recovery.SecondCrash;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import io.concordkv.txn.Priority;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/// The primary is cut off in the middle of a commit, and the standby fails over. The member that
/// leads the promotion crashes at each of its steps.
@Tag("heavy")
@Tag("scaled")
class PromotionCrashTest {
  private static final List<String> KEYSPACES = List.of("default", "a");
  private static final Bytes COMMITTED = Bytes.of("committed");

  @TestFactory
  Stream<DynamicTest> the_only_member_of_a_standby_crashes_during_a_failover() {
    return SecondCrash.atEachStep("promotion of one", 6, crash -> new Failover(1).run(crash));
  }

  @TestFactory
  Stream<DynamicTest> the_leader_of_a_standby_crashes_during_a_failover() {
    return SecondCrash.atEachStep("promotion of three", 2, crash -> new Failover(3).run(crash));
  }

  private static final class Failover {
    private final int size;
    private final TwoSites sites;
    private final Simulation simulation;
    private final SimSite east;
    private final SimSite west;
    private final TreeMap<String, AcknowledgedWrites> writes = new TreeMap<>();

    Failover(int size) {
      this.size = size;
      sites = new TwoSites(1 << 20, MemberRules.DEFAULT, size, SiteOracles::observe);
      simulation = sites.simulation;
      east = sites.east;
      west = sites.west;
      KEYSPACES.forEach(name -> writes.put(name, new AcknowledgedWrites(simulation)));
    }

    void run(SecondCrash crash) {
      follow();
      loseThePrimaryInACommit();
      long lostRevision = writeToLostPrimary();
      simulation.observe(() -> {
        if (serves(west) && node(east).defaultShard().stateMachine().roleRefusal() == null) {
          throw new AssertionError("both clusters serve");
        }
      });
      promote(crash);

      writeEverywhere(west);
      for (var pairs : contents()) {
        assertThat(pairs).extracting(KeyValue::key).as("the open commit").contains(COMMITTED);
        assertThat(pairs.getLast().modRevision()).as("a new write").isGreaterThan(lostRevision);
      }
      var before = contents();
      west.stop();
      west.start();
      assertThat(contents()).as("after a power cut").isEqualTo(before);
      assertThat(west.is(pair -> pair.role() == PairRole.PRIMARY)).isTrue();
    }

    private void follow() {
      sites.<ShardMap>ask(reply ->
          node(east).keyspaces().alter("default", each -> each.withTransactions(true), reply));
      sites.create(east, "a");
      sites.follow(west, 3);
      awaitReplicas(east);
      writeEverywhere(east);
    }

    /// The standby gets the decision of a commit, but not the end of the participant's intent.
    private void loseThePrimaryInACommit() {
      var put = new Operation.Put(COMMITTED, COMMITTED, 0, false, false, false);
      var parts =
          KEYSPACES.stream()
              .map(name -> Objects.requireNonNull(SimSite.map(node(east)).keyspace(name)).id())
              .map(id ->
                  new CommitRequest.Part(id, Principal.NOBODY, List.of(), List.of(), List.of(put)))
              .toList();
      var key = Bytes.of("0123456789abcdef");
      var request = CommitRequest.withoutAge(parts, Priority.NORMAL, null, key, false, 2000);
      CommitOutcome outcome = sites.ask(reply -> node(east).transactions().commit(request, reply));
      assertThat(outcome).isInstanceOf(CommitOutcome.Committed.class);
      // The participant's log hangs before it stores the outcome.
      east.envs().forEach(env -> env.stallLog(Duration.ofMinutes(5)));
      sites.until(
          () -> !TwoSites.shard(west, "a").stateMachine().transactions().records().isEmpty());
      east.mute = true;
      west.mute = true;
    }

    /// Returns the highest revision of some writes that never reach the standby.
    private long writeToLostPrimary() {
      east.envs().forEach(SimEnv::resume);
      long highest = 0;
      for (int i = 0; i < 3; i++) {
        for (var keyspace : KEYSPACES) {
          highest = Math.max(highest, sites.put(east, keyspace, "lost"));
        }
      }
      return highest;
    }

    /// The operator repeats the command if the crash came before its first step was stored.
    private void promote(SecondCrash crash) {
      var node =
          west.nodes().stream()
              .filter(each -> each.defaultShard().replica().status().role() == Role.LEADER)
              .findFirst()
              .orElseThrow();
      var env = west.envs().get(west.nodes().indexOf(node));
      crash.arm(simulation, env, () -> node);
      node.standby().failover(false, false, Reply.from(_ -> {}, _ -> {}));
      sites.until(() -> crash.happened() || isPromoted());
      crash.disarm();
      if (crash.happened()) {
        west.restart(env.node());
        awaitReplicas(west);
        sites.pass(1);
        if (west.is(pair -> pair.role() == PairRole.STANDBY)) {
          sites.failover(west, false);
        }
        sites.until(this::isPromoted);
      } else {
        assertThat(simulation.marks()).contains("backup/settling", "backup/opened");
      }
    }

    private boolean isPromoted() {
      return west.is(pair -> pair.role() == PairRole.PRIMARY);
    }

    private void writeEverywhere(SimSite site) {
      writes.forEach((keyspace, client) -> {
        int sent = client.sent();
        client.put(TwoSites.shard(site, keyspace));
        sites.until(() -> client.hasAcknowledgedAfter(sent));
      });
    }

    private void awaitReplicas(SimSite site) {
      sites.until(() ->
          KEYSPACES.stream()
              .map(keyspace -> replicas(site, keyspace))
              .allMatch(all ->
                  all.size() == size
                      && all.stream().allMatch(each -> each.replica().status().leader() != 0)));
    }

    private static List<HostedShard> replicas(SimSite site, String keyspace) {
      return site.nodes().stream()
          .flatMap(node -> SimSite.shards(node, keyspace).stream())
          .toList();
    }

    /// Checks the members against each other and against the acknowledged writes of both clusters.
    private List<List<KeyValue>> contents() {
      awaitReplicas(west);
      return writes.entrySet().stream()
          .map(each -> each.getValue().check(replicas(west, each.getKey())))
          .toList();
    }
  }
}
