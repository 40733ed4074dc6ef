package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.ids;
import static io.concordkv.sim.standby.TwoSites.node;
import static io.concordkv.sim.standby.TwoSites.serves;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.Reply;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.CopyFacts;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.standby.Standby;
import io.concordkv.node.standby.Standby.Consent;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RebuiltSiteTest {
  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite east = sites.east;
  private final SimSite west = sites.west;

  private String problem(SimSite site) {
    return sites.run(site, Standby::status).problem();
  }

  /// Writes to all members from their start on.
  private static void neverServes(TwoSites sites, SimSite site) {
    var put = new Operation.Put(Bytes.of("stray"), Bytes.EMPTY, 0, false, false, false);
    var errors = new ArrayList<ErrorCode>();
    for (int i = 0; i < 300; i++) {
      site.nodes()
          .forEach(node ->
              node.defaultShard()
                  .write(
                      put,
                      Reply.from(
                          _ -> {
                            throw new AssertionError("a write is served");
                          },
                          error -> errors.add(error.code()))));
      sites.simulation.runFor(Duration.ofMillis(20));
    }
    assertThat(errors).containsOnly(ErrorCode.NOT_PRIMARY);
    var stale = RangeQuery.of(Span.of(put.key()));
    assertThatThrownBy(() ->
            sites.<Answer<Result.Ranged>>ask(
                reply -> node(site).defaultShard().range(stale, true, reply)))
        .hasMessageContaining("is new");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void a_rebuilt_primary_waits_until_it_follows_its_former_standby(int size) {
    var pair = new TwoSites(1 << 20, MemberRules.DEFAULT, size);
    pair.put(pair.east, "default", "k");
    pair.follow(pair.west, 0);
    pair.west.delayMillis = 2500;
    pair.east.wipe();
    neverServes(pair, pair.east);
    pair.west.delayMillis = 20;
    assertThatThrownBy(() -> pair.create(pair.east, "a")).hasMessageContaining("failover` there");
    assertThat(pair.run(pair.west, Standby::status).problem()).contains("failover` here");
    pair.failover(pair.west, true);
    pair.pass(3);
    assertThat(pair.run(pair.west, Standby::status).problem())
        .contains("follow` there")
        .doesNotContain("detach");
    pair.follow(pair.east, 0);
    pair.pass(3);
    pair.run(pair.east, Standby::switchover);
    pair.pass(1);
    assertThat(pair.keys(pair.east, "default")).containsExactly("k");
  }

  @Test
  void the_wait_outlasts_a_restart_without_the_peer_and_ends_with_detach() {
    sites.follow(west, 0);
    sites.run(west, Standby::switchover);
    east.wipe();
    sites.pass(3);
    west.stop();
    east.stop();
    east.start();
    neverServes(sites, east);
    assertThat(problem(east)).contains("detach --both-writable");
    assertThatThrownBy(() -> sites.detach(east)).hasMessageContaining("--both-writable");
    assertThat(sites.detach(east, Consent.BOTH_WRITABLE).generation()).isEqualTo(2);
    assertThat(sites.put(east, "default", "k")).isPositive();
  }

  @Test
  void a_detached_standby_cannot_discard_its_data_for_its_rebuilt_primary() {
    sites.follow(west, 0);
    east.wipe();
    sites.pass(3);
    assertThatThrownBy(() -> sites.detach(west)).hasMessageContaining("--both-writable");
    sites.detach(west, Consent.BOTH_WRITABLE);
    assertThatThrownBy(() -> sites.follow(west, 0, Consent.DISCARD)).hasMessageContaining("is new");
  }

  @Test
  void a_rebuilt_primary_waits_while_its_standby_is_unreachable() {
    sites.put(east, "default", "k");
    sites.follow(west, 0);
    west.mute = true;
    east.wipe();
    sites.pass(5);
    neverServes(sites, east);
  }

  @Test
  void a_new_cluster_waits_for_a_peer_that_is_silent_or_has_data() {
    east.stop();
    west.wipe();
    neverServes(sites, west);
    assertThat(problem(west)).contains("does not respond", "detach");
    east.start();
    sites.until(() -> serves(west) && serves(east));
    sites.put(east, "default", "k");
    sites.pass(1);
    assertThat(problem(west)).contains("follow east");
  }

  @Test
  void a_cluster_with_data_serves_before_its_first_standby_exists() {
    sites.put(east, "default", "k");
    west.stop();
    east.stop();
    east.start();
    sites.pass(5);
    assertThat(sites.keys(east, "default")).containsExactly("k");
  }

  @Test
  void a_wrong_login_keeps_a_new_cluster_waiting() {
    west.tamper =
        link ->
            (call, request, reply) ->
                link.send(
                    call,
                    request,
                    reply.after(
                        _ -> reply.failed(new ConcordException(ErrorCode.PERMISSION_DENIED))));
    west.wipe();
    neverServes(sites, west);
    assertThat(problem(west)).contains("permission denied");
  }

  @Test
  void a_cluster_that_starts_as_a_standby_follows_with_the_fence_of_the_lost_one() {
    sites.put(east, "default", "k");
    sites.follow(west, 3);
    west.standbyOf = "east";
    east.stop();
    west.wipe();
    neverServes(sites, west);
    east.start();
    sites.until(
        () -> west.is(pair -> pair.complete() && pair.fenceMillis() == 3000) && serves(east));
    sites.detach(west, Consent.BOTH_WRITABLE);
    sites.pass(5);
    assertThat(sites.keys(west, "default")).containsExactly("k");
  }

  private SimSite twin(String name) {
    var twin = new SimSite(sites.simulation, name, "east", 1, sites.config);
    east.pairWith(twin);
    twin.start();
    sites.pass(3);
    assertThat(node(twin).cluster()).isEqualTo(node(east).cluster());
    sites.follow(twin, 0);
    return twin;
  }

  @Test
  void clusters_with_equal_ids_are_told_apart() {
    sites.put(east, "default", "a");
    var former = twin("north");
    sites.run(east, Standby::detach);
    var present = twin("south");
    sites.pass(3);
    sites.put(east, "default", "b");
    sites.run(east, Standby::switchover);
    sites.pass(3);
    assertThat(problem(former)).contains("no longer paired");
    sites.run(east, Standby::switchover);
    sites.detach(former, Consent.BOTH_WRITABLE);
    assertThat(sites.keys(former, "default")).containsExactly("a");
    sites.pass(3);
    sites.run(present, Standby::switchover);
    assertThat(sites.keys(present, "default")).containsExactly("a", "b");
  }

  @Test
  void a_primary_without_ids_is_refused_until_it_has_them() {
    east.tamper = RebuiltSiteTest::withoutIds;
    west.tamper = east.tamper;
    assertThatThrownBy(() -> sites.follow(west, 3))
        .hasMessageContaining("concord upgrade finalize");
    assertThat(node(east).defaultShard().stateMachine().copies().pair().role())
        .isEqualTo(PairRole.ALONE);
    east.tamper = link -> link;
    west.tamper = east.tamper;
    sites.follow(west, 3);
    sites.pass(3);
    assertThat(ids(west).lineage()).isEqualTo(ids(east).lineage());
  }

  /// Removes the ids from the facts that a cluster tells its peer.
  private static ClusterLink withoutIds(ClusterLink link) {
    return (call, request, reply) ->
        link.send(
            call,
            request,
            call != ClusterCall.PAIR_FACTS
                ? reply
                : reply.after(facts -> {
                  var in = new ByteReader(facts);
                  var out = new ByteWriter();
                  CopyFacts.read(in).write(out);
                  var _ = HistoryIds.read(in);
                  reply.done(HistoryIds.NONE.write(out).finish().plus(in.rest()));
                }));
  }
}
