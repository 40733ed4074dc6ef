package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static io.concordkv.sim.standby.TwoSites.serves;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.RestoredRevision;
import io.concordkv.node.SnapshotRestoration;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.maintenance.NodeSnapshots;
import io.concordkv.node.standby.Standby;
import io.concordkv.node.standby.Standby.Consent;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The primary `east` is lost, and its replacement `north` gets its data from a snapshot.
final class RestoredSiteTest {
  private static final int LEASE_SECONDS = 8;

  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite east = sites.east;
  private final SimSite west = sites.west;
  private final SimSite north = new SimSite(sites.simulation, "north", 1, sites.config);

  @BeforeEach
  void saveSnapshot() {
    sites.put(east, "default", "k");
    sites.follow(west, 0);
    for (var change :
        List.<Mutation>of(
            new Mutation.GrantLease(7, LEASE_SECONDS),
            new Operation.Put(Bytes.of("leased"), Bytes.EMPTY, 7, false, false, false))) {
      sites.<Answer<Result>>ask(reply -> node(east).defaultShard().write(change, reply));
    }
    sites.<NodeSnapshots.Saved>ask(
        reply -> node(east).defaultShard().snapshots().save("saved", "", true, reply));
    east.stop();
  }

  private void restore(RestoredRevision revision) {
    var disk = east.copyDisks().files().values().iterator().next();
    var saved = new TreeMap<>(disk);
    saved.keySet().removeIf(path -> !path.startsWith("snapshots/"));
    north.place("north0", saved);
    var env = sites.simulation.env("north0");
    SnapshotRestoration.place(env.files(), "snapshots/saved", "state");
    var members = new TreeMap<>(Map.of("north0", List.of("http://north0:2380")));
    var bootstrap = Bootstrap.founder("north0", "north", members, List.of());
    sites.<SnapshotRestoration.Done>call(done ->
        env.loop()
            .post(
                () -> SnapshotRestoration.run(env, sites.config, bootstrap, revision, done::done)));
    sites.simulation.kill("north0");
  }

  /// Starts or restarts `north` while its peer is down.
  private void startWithSilentPeer() {
    north.stop();
    west.stop();
    north.pairWith(west);
    north.start();
    sites.pass(10);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_restored_cluster_waits_for_its_silent_peer_until_it_is_detached(boolean raised) {
    restore(raised ? RestoredRevision.RAISED : RestoredRevision.KEPT);
    for (int start = 0; start < 2; start++) {
      startWithSilentPeer();
      assertThatThrownBy(() -> sites.put(north, "default", "stray"))
          .hasMessageContainingAll("was restored", "does not respond", "standby detach");
    }
    assertThatThrownBy(() -> sites.detach(north)).hasMessageContaining("--both-writable");
    sites.detach(north, Consent.BOTH_WRITABLE);
    assertThat(sites.keys(north, "default")).startsWith("k").doesNotContain("stray");
    assertThat(TwoSites.ids(north).upgraded()).isFalse();
  }

  @Test
  void a_restored_cluster_follows_the_peer_that_has_taken_over() {
    restore(RestoredRevision.RAISED);
    sites.failover(west, true);
    sites.put(west, "default", "later");
    startWithSilentPeer();
    west.start();
    sites.pass(10);
    assertThat(serves(north)).isFalse();
    assertThat(sites.run(north, Standby::status).problem()).contains("follow west --discard");
    startWithSilentPeer();
    assertThatThrownBy(() -> sites.detach(north)).hasMessageContaining("--both-writable");
  }

  @Test
  void a_restored_cluster_waits_for_a_former_standby_that_serves_alone() {
    restore(RestoredRevision.RAISED);
    sites.detach(west, Consent.BOTH_WRITABLE);
    north.pairWith(west);
    north.start();
    sites.pass(10);
    assertThatThrownBy(() -> sites.put(north, "default", "stray"))
        .hasMessageContaining("west has data");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_restored_cluster_that_has_served_no_longer_waits(boolean hasEmptyPeer) {
    restore(RestoredRevision.RAISED);
    if (hasEmptyPeer) {
      north.pairWith(west);
      west.wipe();
    }
    north.start();
    sites.pass(15);
    sites.put(north, "default", "new");
    startWithSilentPeer();
    assertThat(sites.keys(north, "default")).containsExactly("k", "new");
  }

  /// The expiry of a lease raises the revision, but is no write of a client.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_restored_cluster_that_has_run_without_peers_and_writes_still_waits(boolean raised) {
    restore(raised ? RestoredRevision.RAISED : RestoredRevision.KEPT);
    north.start();
    sites.pass(5);
    assertThat(sites.keys(north, "default")).containsExactly("k", "leased");
    sites.pass(LEASE_SECONDS);
    assertThat(sites.keys(north, "default")).containsExactly("k");
    startWithSilentPeer();
    assertThatThrownBy(() -> sites.put(north, "default", "stray"))
        .hasMessageContainingAll("was restored", "does not respond");
  }

  @Test
  void a_restored_cluster_with_a_new_keyspace_no_longer_waits() {
    restore(RestoredRevision.RAISED);
    north.start();
    sites.pass(5);
    sites.create(north, "a");
    startWithSilentPeer();
    assertThat(serves(north)).isTrue();
  }

  @Test
  void an_unused_cluster_that_has_run_without_peers_still_waits() {
    north.start();
    sites.pass(10);
    startWithSilentPeer();
    assertThatThrownBy(() -> sites.put(north, "default", "stray"))
        .hasMessageContainingAll("is new", "does not respond");
  }

  /// Its data would end the wait.
  @Test
  void a_waiting_cluster_refuses_the_restore_of_a_backup() {
    startWithSilentPeer();
    ClusterLink link = (call, request, reply) -> node(north).journals().send(call, request, reply);
    var plan =
        new RestoreDestination.Plan("backup", RestoreDestination.Scope.EMPTY_CLUSTER, true, 0);
    var destination = new ClusterDestination(north.envs().getFirst(), link, plan);
    assertThatThrownBy(() -> sites.call(destination::open)).hasMessageContaining("standby detach");
    assertThatThrownBy(() -> sites.detach(north)).hasMessageContaining("--both-writable");
    sites.detach(north, Consent.BOTH_WRITABLE);
    sites.call(destination::open);
  }
}
