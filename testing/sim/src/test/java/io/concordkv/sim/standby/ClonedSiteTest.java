package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.standby.Standby;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A copy of the disks of a primary or a standby has all its ids, but must not take its place.
final class ClonedSiteTest {
  private TwoSites sites = new TwoSites(1 << 20);
  private SimSite east = sites.east;
  private SimSite west = sites.west;

  private void use(TwoSites others) {
    sites = others;
    east = others.east;
    west = others.west;
  }

  private SimSite cloneOf(SimSite site) {
    sites.pass(2);
    var clone = site.startClone(site.copyDisks());
    sites.pass(8);
    return clone;
  }

  private void put(SimSite site, String prefix, int count) {
    IntStream.range(0, count).forEach(i -> sites.put(site, "default", prefix + i));
    sites.pass(2);
  }

  private String problem(SimSite site) {
    return sites.run(site, Standby::status).problem();
  }

  /// The clone writes first, so its records are not newer than the copied ones.
  @ParameterizedTest
  @CsvSource({"1,false", "2,false", "5,false", "2,true", "5,true"})
  void a_standby_copies_nothing_of_a_clone_and_continues_with_its_primary(
      int writes, boolean restarts) {
    sites.follow(west, 0);
    var clone = cloneOf(east);
    put(clone, "clone", writes);
    put(east, "real", 2);
    if (restarts) {
      west.stop();
    }
    west.pairWith(clone);
    west.start();
    sites.pass(10);
    assertThat(problem(west)).contains("earlier state", "copies nothing");

    west.pairWith(east);
    put(east, "later", 1);
    sites.pass(10);
    assertThat(List.of(problem(east), problem(west))).containsOnly("");
    sites.run(west, Standby::switchover);
    assertThat(sites.keys(west, "default")).containsExactly("later0", "real0", "real1");
  }

  @Test
  void records_of_a_clone_are_refused_if_only_some_calls_reach_it() {
    sites.follow(west, 0);
    var clone = cloneOf(east);
    put(clone, "clone", 5);
    put(east, "real", 2);
    var env = west.envs().getFirst();
    west.tamper =
        link ->
            (call, request, reply) -> {
              if (call == ClusterCall.RECORDS) {
                node(clone)
                    .journals()
                    .send(
                        call,
                        request,
                        Completion.of(
                            answer -> env.loop().post(() -> reply.done(answer)),
                            error -> env.loop().post(() -> reply.failed(error))));
              } else {
                link.send(call, request, reply);
              }
            };
    put(east, "later", 1);
    west.tamper = link -> link;
    sites.pass(10);

    sites.run(west, Standby::switchover);
    assertThat(sites.keys(west, "default")).containsExactly("later0", "real0", "real1");
  }

  @Test
  void a_standby_keeps_a_keyspace_that_a_reverted_primary_never_had() {
    sites.follow(west, 0);
    var image = east.copyDisks();
    sites.create(east, "new");
    sites.put(east, "new", "k");
    sites.pass(3);
    west.stop();
    east.startFrom(image);
    west.start();
    sites.pass(15);

    assertThat(problem(west)).contains("earlier state");
    assertThat(TwoSites.names(west)).contains("new");
  }

  @Test
  void a_reverted_primary_does_not_open_a_closed_keyspace_in_the_standby() {
    sites.create(east, "a");
    sites.follow(west, 0);
    var image = east.copyDisks();
    sites.<ShardMap>ask(
        reply -> node(east).keyspaces().alter("a", settings -> settings.withClosed(true), reply));
    sites.pass(3);
    east.startFrom(image);
    sites.pass(15);

    assertThat(problem(west)).contains("earlier state");
    assertThat(SimSite.map(node(west)).keyspaces()).anyMatch(each -> each.settings().closed());
  }

  @Test
  void the_problem_outlasts_the_journal_of_a_reverted_primary() {
    use(new TwoSites(4096));
    sites.follow(west, 0);
    var image = east.copyDisks();
    put(east, "lost", 2);
    east.startFrom(image);
    sites.pass(15);
    put(east, "new", 100);
    sites.pass(15);

    assertThat(problem(west)).contains("earlier state");
    east.stop();
    sites.failover(west, true);
    assertThat(sites.keys(west, "default")).containsExactly("lost0", "lost1");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 4})
  void a_reverted_primary_does_not_claim_to_list_its_lost_changes(int writes) {
    sites.follow(west, 0);
    var image = east.copyDisks();
    put(east, "copied", 2);
    east.startFrom(image);
    sites.pass(15);
    put(east, "only-here", writes);
    east.stop();
    sites.failover(west, true);
    east.start();
    sites.until(() -> east.is(pair -> pair.role() == PairRole.FENCED));
    sites.pass(3);

    Standby.Loss loss = sites.ask(reply -> node(east).standby().lost(10, reply));
    assertThat(loss.keyspaces()).singleElement().asString().contains("default", "earlier state");
  }

  @Test
  void a_cloned_primary_says_so_and_cannot_change_the_pair() {
    sites.follow(west, 5);
    var clone = cloneOf(east);
    put(clone, "clone", 1);
    assertThat(sites.run(clone, Standby::status))
        .matches(status -> status.problem().contains("copy of the disks"))
        .matches(status -> status.lagMillis() < 0);
    assertThatThrownBy(() -> sites.run(clone, Standby::switchover))
        .hasMessageContaining("copy of the disks");
    assertThat(sites.run(clone, Standby::detach).role()).isEqualTo(PairRole.ALONE);
    assertIntactPair();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void a_cloned_standby_stops_and_detaches_alone(int members) {
    use(new TwoSites(1 << 20, MemberRules.DEFAULT, members));
    sites.follow(west, 5);
    var clone = cloneOf(west);
    put(east, "real", 1);
    assertThat(problem(clone)).contains("copy of the disks");
    assertThat(sites.detach(clone, Standby.Consent.BOTH_WRITABLE).role()).isEqualTo(PairRole.ALONE);
    assertThat(sites.keys(clone, "default")).isEmpty();
    assertIntactPair();
  }

  @Test
  void a_cloned_standby_cannot_lift_the_fence_while_the_real_one_is_silent() {
    sites.follow(west, 5);
    var image = west.copyDisks();
    west.stop();
    var clone = west.startClone(image);
    sites.pass(5);
    sites.detach(clone, Standby.Consent.BOTH_WRITABLE);
    west.start();
    assertIntactPair();
  }

  @Test
  void a_standby_that_moves_to_copies_of_its_disks_continues() {
    sites.follow(west, 0);
    var moved = cloneOf(west);
    west.stop();
    east.pairWith(moved);
    put(east, "real", 1);
    sites.pass(10);
    sites.run(moved, Standby::switchover);
    assertThat(sites.keys(moved, "default")).containsExactly("real0");
  }

  private void assertIntactPair() {
    sites.pass(8);
    assertThat(List.of(sites.run(east, Standby::status), sites.run(west, Standby::status)))
        .extracting(each -> each.role() + " " + each.fenceMillis() + each.problem())
        .containsExactly("PRIMARY 5000", "STANDBY 5000");
  }
}
