package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.SitePolicy;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.cut.CutPosition;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.shadow.ShadowState;
import io.concordkv.node.standby.Standby;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class PairCommandsTest {
  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite east = sites.east;
  private final SimSite west = sites.west;

  @Test
  void wrong_commands_are_refused_with_the_reason() {
    sites.put(west, "default", "own");
    assertThatThrownBy(() -> sites.failover(west, true)).hasMessageContaining("nor a standby");
    assertThatThrownBy(() -> sites.follow(west, 0)).hasMessageContaining("has data");
    assertThatThrownBy(() -> sites.follow(west, 1, Standby.Consent.DISCARD))
        .hasMessageContaining("between 3s and 1h");
    assertThat(node(east).defaultShard().stateMachine().copies().isUsed()).isFalse();
    sites.follow(west, 0, Standby.Consent.DISCARD);
    assertThatThrownBy(() -> sites.follow(east, 0, Standby.Consent.DISCARD))
        .hasMessageContaining("as the primary. Run this command on the cluster that should be");
    assertThatThrownBy(() -> sites.put(west, "default", "k"))
        .hasMessageContaining("Use the cluster east");
    assertThatThrownBy(() -> sites.keys(west, "default")).hasMessageContaining("is a standby");
    assertThatThrownBy(() -> sites.create(west, "a")).hasMessageContaining("in the cluster east");
    assertThatThrownBy(() -> sites.failover(west, true)).hasMessageContaining("east is alive");
    east.stop();
    sites.pass(4);
    assertThatThrownBy(() -> sites.failover(west, false))
        .hasMessageContaining("--primary-is-stopped");
    assertThatThrownBy(() -> sites.run(west, Standby::switchover))
        .hasMessageContaining("east does not respond");
    sites.failover(west, true);
    assertThat(sites.keys(west, "default")).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"LOADING", "FOLLOWING", "CLOSED"})
  void no_switchover_opens_a_keyspace_whose_clients_use_etcd(ShadowMode mode) {
    sites.create(east, "team");
    sites.follow(west, 0);
    if (mode == ShadowMode.FOLLOWING) {
      enter(ShadowMode.LOADING);
    }
    enter(mode);
    sites.pass(2);

    assertThatThrownBy(() -> sites.run(west, Standby::switchover))
        .hasMessageContaining("is a shadow of etcd");
    assertThatThrownBy(() -> sites.run(east, Standby::switchover))
        .hasMessageContaining("shadow of etcd in team");
    sites.until(() -> east.is(pair -> pair.role() == PairRole.PRIMARY));
    sites.put(east, "default", "k");
    assertThatThrownBy(() -> sites.put(west, "team", "k")).hasMessageContaining("is a standby");

    enter(ShadowMode.OPEN);
    sites.pass(2);
    sites.run(east, Standby::switchover);
    sites.put(west, "team", "k");
  }

  private static void connect(SimSite site, Map<String, ClusterLink> peers) {
    node(site).standby().connect(new TreeMap<>(peers), "", () -> {});
  }

  private void enter(ShadowMode mode) {
    var shadow = TwoSites.shard(east, "team").shadow();
    long version = shadow.current().version();
    var update = new ShadowCommand.Update(7, version, 0, mode, false, 0, Bytes.of("report"));
    sites.<ShadowState>ask(reply -> shadow.apply(update, reply));
  }

  @Test
  void a_watch_on_the_empty_cluster_gets_no_keys_that_users_protect() {
    sites.put(east, "default", "secret");
    sites.enableUsers(east);
    var answers = new ArrayList<WatchAnswer>();
    var sink =
        new WatchSink() {
          @Override
          public boolean ready() {
            return true;
          }

          @Override
          public void send(WatchAnswer answer) {
            answers.add(answer);
          }
        };
    node(west)
        .defaultShard()
        .watch(sink, Caller.NOBODY)
        .create(
            new WatchRequest(Span.prefix(Bytes.EMPTY), 0, 0, false, false, false, false, false));
    sites.follow(west, 0);
    assertThat(answers).allMatch(each -> each.events().isEmpty()).anyMatch(WatchAnswer::canceled);
  }

  @Test
  void a_cluster_cannot_follow_itself() {
    connect(west, Map.of("east", node(west).journals()));
    assertThatThrownBy(() -> sites.follow(west, 0)).hasMessageContaining("cannot follow itself");
  }

  @Test
  void a_standby_does_not_copy_a_stranger_at_the_address_of_its_primary() {
    sites.create(east, "a");
    sites.follow(west, 0);
    var stranger =
        new SimSite(
            sites.simulation, "north", 1, NodeConfig.builder().wal(SimSite.SMALL_LOG).build());
    stranger.start();
    west.pairWith(stranger);
    sites.pass(10);
    assertThat(TwoSites.names(west)).contains("a");
    assertThat(sites.ask(node(west).standby()::status).problem()).contains("no longer paired");
  }

  @Test
  void a_primary_with_a_fence_stops_without_its_standby_until_it_is_detached() {
    sites.follow(west, 3);
    sites.put(east, "default", "a");
    west.stop();
    sites.pass(4);
    assertThatThrownBy(() -> sites.put(east, "default", "b"))
        .hasMessageContaining("standby detach");
    sites.detach(east, Standby.Consent.STANDBY_IS_STOPPED);
    assertThat(sites.keys(east, "default")).containsExactly("a");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3})
  void a_refused_detach_of_a_standby_changes_nothing(int fenceSeconds) {
    sites.follow(west, fenceSeconds);
    assertThatThrownBy(() -> sites.detach(west))
        .hasMessageContainingAll("standby switchover", "standby failover", "--both-writable");
    sites.pass(5);
    assertThat(TwoSites.serves(west)).isFalse();
    assertThat(sites.run(east, Standby::status))
        .matches(status -> status.role() == PairRole.PRIMARY && status.problem().isEmpty())
        .matches(status -> status.fenceMillis() == fenceSeconds * 1000L);
  }

  @Test
  void a_standby_needs_the_override_after_its_primary_has_detached() {
    sites.follow(west, 3);
    sites.detach(east);
    assertThatThrownBy(() -> sites.detach(west)).hasMessageContaining("--both-writable");
    assertThatThrownBy(() -> sites.failover(west, true)).hasMessageContaining("--both-writable");
    sites.pass(3);
    assertThat(TwoSites.serves(west)).isFalse();
    assertThat(sites.run(west, Standby::status).problem()).contains("detach --both-writable");
    assertThat(sites.detach(west, Standby.Consent.BOTH_WRITABLE).role()).isEqualTo(PairRole.ALONE);
  }

  @Test
  void a_detached_standby_keeps_its_data_and_both_clusters_serve() {
    sites.put(east, "default", "a");
    sites.follow(west, 3);
    sites.detach(west, Standby.Consent.BOTH_WRITABLE);
    sites.pass(5);
    assertThat(sites.put(west, "default", "b")).isGreaterThan(sites.put(east, "default", "c"));
    assertThat(sites.keys(west, "default")).containsExactly("a", "b");
    assertThat(node(east).defaultShard().stateMachine().journal().isRecording()).isFalse();
  }

  @Test
  void a_switchover_that_loses_its_link_reopens_the_primary() {
    sites.follow(west, 0);
    node(west).standby().switchover(Reply.from(_ -> {}, _ -> {}));
    sites.until(() -> east.is(pair -> pair.role() == PairRole.DRAINING));
    east.mute = true;
    sites.until(() -> east.is(pair -> pair.role() == PairRole.PRIMARY));
    long revision = sites.put(east, "default", "a");
    east.mute = false;
    sites.pass(8);
    sites.run(east, Standby::switchover);
    assertThat(sites.put(west, "default", "b")).isEqualTo(revision + 1);
  }

  @Test
  void a_failover_after_the_commit_point_of_a_switchover_loses_nothing() {
    sites.follow(west, 0);
    sites.put(east, "default", "a");
    node(west).standby().switchover(Reply.from(_ -> {}, _ -> {}));
    sites.until(() -> east.is(pair -> pair.role() == PairRole.STANDBY));
    east.mute = true;
    sites.failover(west, true);
    assertThat(sites.keys(west, "default")).containsExactly("a");
    east.mute = false;
    long revision = sites.put(west, "default", "b");
    sites.until(() -> node(east).defaultShard().stateMachine().store().revision() == revision);
  }

  @Test
  void a_fenced_primary_lists_the_lost_writes() {
    sites.follow(west, 3);
    east.mute = true;
    long lost = sites.put(east, "default", "late");
    sites.failover(west, false);
    assertThat(sites.put(west, "default", "new")).isGreaterThan(lost + 1_000_000);
    east.mute = false;
    sites.until(() -> east.is(pair -> pair.role() == PairRole.FENCED));
    Standby.Loss loss = sites.ask(reply -> node(east).standby().lost(10, reply));
    assertThat(loss.changes()).extracting(Standby.LostChange::summary).containsExactly("put late");
  }

  @Test
  void cursors_fit_a_keyspace_in_both_clusters_but_not_its_successor() {
    sites.create(east, "gone");
    sites.<ShardMap>ask(reply -> node(east).keyspaces().drop("gone", reply));
    sites.create(east, "a");
    int id = cursorId(east);
    sites.follow(west, 0);
    sites.run(west, Standby::switchover);
    assertThat(cursorId(west)).isEqualTo(id);
    sites.<ShardMap>ask(reply -> node(west).keyspaces().drop("a", reply));
    sites.create(west, "a");
    assertThat(cursorId(west)).isNotEqualTo(id);
  }

  private static int cursorId(SimSite site) {
    return Objects.requireNonNull(SimSite.map(node(site)).shard(TwoSites.shard(site, "a").id()))
        .cursorId();
  }

  @Test
  void a_standby_does_not_trust_a_fence_that_its_primary_is_about_to_lift() {
    sites.follow(west, 3);
    west.mute = true;
    sites.detach(west, Standby.Consent.BOTH_WRITABLE);
    west.mute = false;
    sites.run(
        west,
        (standby, reply) ->
            standby.follow("east", Duration.ZERO, Set.of(Standby.Consent.DISCARD), reply));
    connect(east, Map.of());
    sites.until(() -> west.is(pair -> pair.complete()));
    // Now only the calls of the primary arrive.
    connect(
        west,
        Map.of("east", (_, _, reply) -> reply.failed(new ConcordException(ErrorCode.TIMEOUT))));
    connect(east, Map.of("west", node(west).journals()));
    sites.until(() -> east.is(pair -> pair.fenceMillis() == 0));

    assertThatThrownBy(() -> sites.failover(west, false))
        .hasMessageContaining("--primary-is-stopped");
  }

  @Test
  void a_nearly_full_disk_trims_the_journal_and_the_standby_takes_a_new_base() {
    sites.follow(west, 0);
    west.stop();
    var put =
        new Operation.Put(Bytes.of("k"), Bytes.wrap(new byte[50_000]), 0, false, false, false);
    for (int i = 0; i < 16; i++) {
      sites.<Answer<Result>>ask(reply -> node(east).defaultShard().write(put, reply));
    }
    var journal = node(east).defaultShard().stateMachine().journal();
    sites.pass(3);
    assertThat(journal.bytes()).isGreaterThan(800_000);

    sites.simulation.disk("east0").limitSpace(8 << 20);
    node(east).defaultShard().write(put, Reply.from(_ -> {}, _ -> {}));
    sites.until(() -> journal.bytes() <= 512 << 10);
    west.start();
    sites.pass(15);
    sites.run(west, Standby::switchover);
    assertThat(sites.keys(west, "default")).containsExactly("k");
  }

  @Test
  void a_cut_off_primary_cannot_detach_from_a_standby_that_trusts_its_fence() {
    sites.follow(west, 3);
    east.mute = true;
    assertThatThrownBy(() -> sites.run(east, Standby::detach))
        .hasMessageContaining("--standby-is-stopped");
    sites.failover(west, false);
    assertThatThrownBy(() -> sites.put(east, "default", "k"))
        .hasMessageContaining("not the primary");
  }

  @Test
  void a_standby_gives_up_the_fence_before_its_primary_detaches() {
    sites.follow(west, 3);
    sites.run(east, Standby::detach);
    east.mute = true;
    assertThatThrownBy(() -> sites.failover(west, false))
        .hasMessageContaining("--primary-is-stopped");
  }

  @Test
  void a_primary_detaches_from_a_standby_that_has_left() {
    sites.follow(west, 3);
    east.stop();
    sites.detach(west, Standby.Consent.BOTH_WRITABLE);
    east.start();
    sites.pass(5);
    var problem = sites.run(east, Standby::status).problem();
    assertThat(problem).contains("no longer paired").endsWith("`concord standby detach`");
    assertThatThrownBy(() -> sites.put(east, "default", "k")).hasMessageEndingWith(problem);
    sites.run(east, Standby::detach);
    assertThat(sites.put(east, "default", "k")).isPositive();
  }

  @Test
  void a_primary_with_a_fence_names_its_rebuilt_standby() {
    sites.put(east, "default", "a");
    sites.follow(west, 3);
    west.wipe();
    sites.pass(5);
    assertThatThrownBy(() -> sites.put(east, "default", "k"))
        .hasMessageContaining("a new cluster is at its address");
  }

  @Test
  void a_primary_that_rejects_the_call_does_not_count_as_lost_and_a_dry_run_changes_nothing() {
    sites.follow(west, 3);
    west.tamper =
        _ -> (_, _, reply) -> reply.failed(new ConcordException(ErrorCode.PERMISSION_DENIED));
    assertThatThrownBy(() -> sites.failover(west, false))
        .hasMessage(ErrorCode.PERMISSION_DENIED.message());
    sites.run(west, (standby, reply) -> standby.failover(true, true, reply));
    sites.pass(5);
    assertThat(west.is(pair -> pair.role() == PairRole.STANDBY)).isTrue();
    sites.failover(west, true);
    assertThat(TwoSites.serves(west)).isTrue();
  }

  @Test
  void a_standby_that_misses_a_handover_and_its_reversal_stays_the_standby() {
    sites.follow(west, 0);
    node(west).standby().switchover(Reply.from(_ -> {}, _ -> {}));
    sites.until(() -> east.is(pair -> pair.role() == PairRole.STANDBY));
    east.mute = true;
    sites.failover(east, true);
    long revision = sites.put(east, "default", "kept");
    east.mute = false;
    sites.until(() ->
        TwoSites.serves(west)
            || node(west).defaultShard().stateMachine().store().revision() == revision);
    assertThat(TwoSites.serves(west)).isFalse();
    sites.pass(3);
    sites.run(west, Standby::switchover);
    assertThat(sites.keys(west, "default")).containsExactly("kept");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void a_keyspace_that_is_dropped_before_its_first_base_and_a_restart_leaves_nothing(int shards) {
    sites.put(east, "default", "kept");
    sites.follow(west, 0);
    west.tamper =
        link ->
            (call, request, reply) -> {
              if (call == ClusterCall.BASE) {
                reply.failed(new ConcordException(ErrorCode.TIMEOUT));
              } else {
                link.send(call, request, reply);
              }
            };
    create(east, PairClients.SETTINGS, shards);
    sites.pass(3);
    assertThat(TwoSites.names(west)).hasSize(2);
    west.stop();
    sites.<ShardMap>ask(reply -> node(east).keyspaces().drop("a", reply));
    sites.pass(3);
    west.tamper = link -> link;
    west.start();
    sites.pass(10);
    assertThat(TwoSites.names(west)).containsExactly("default");
    sites.run(west, Standby::switchover);
    assertThat(sites.keys(west, "default")).containsExactly("kept");
  }

  @Test
  void a_standby_gives_no_cut() {
    sites.follow(west, 0);
    assertThatThrownBy(() ->
            sites.<List<CutPosition>>ask(
                reply -> node(west).cuts().take(1, Duration.ofSeconds(5), reply)))
        .hasMessageContaining("is a standby");
  }

  /// Creates the keyspace `a`; with 0 shards, an etcd keyspace.
  private void create(SimSite site, KeyspaceSettings settings, int shards) {
    var hashed = KeyspaceDescriptor.Partitioning.hashed(KeyspaceDescriptor.HashInput.KEY, 0);
    sites.<ShardMap>ask(reply ->
        node(site).keyspaces().create("a", settings, hashed, shards, SitePolicy.NONE, reply));
  }
}
