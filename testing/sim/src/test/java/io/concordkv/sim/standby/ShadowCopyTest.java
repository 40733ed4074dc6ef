package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.node.copy.ClusterSource;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.shadow.ShadowState;
import io.concordkv.node.standby.Standby;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The copies of a keyspace whose clients use etcd.
class ShadowCopyTest {
  private static final String CLOSED = "is a copy of a shadow";

  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite east = sites.east;
  private final SimSite west = sites.west;

  @BeforeEach
  void createKeyspaces() {
    sites.create(east, "team");
    sites.create(east, "other");
  }

  private void update(SimSite site, String keyspace, ShadowMode mode, Bytes report) {
    var shadow = TwoSites.shard(site, keyspace).shadow();
    var update = new ShadowCommand.Update(7, shadow.current().version(), 0, mode, false, 0, report);
    sites.<ShadowState>ask(reply -> shadow.apply(update, reply));
  }

  private void enter(String keyspace, ShadowMode mode) {
    update(east, keyspace, mode, Bytes.of("report"));
  }

  private void failOver() {
    sites.pass(3);
    east.stop();
    sites.failover(west, true);
  }

  @ParameterizedTest
  @CsvSource({"default, LOADING", "default, CLOSED", "team, FOLLOWING", "team, CLOSED"})
  void a_failover_keeps_the_copy_closed_until_it_is_opened(String keyspace, ShadowMode mode) {
    sites.follow(west, 0);
    if (mode == ShadowMode.FOLLOWING) {
      enter(keyspace, ShadowMode.LOADING);
    }
    enter(keyspace, mode);
    failOver();
    west.stop();
    west.start();
    sites.pass(5);

    assertThatThrownBy(() -> sites.put(west, keyspace, "k")).hasMessageContaining(CLOSED);
    assertThatThrownBy(() -> sites.keys(west, keyspace)).hasMessageContaining(CLOSED);
    sites.put(west, "other", "k");
    update(west, keyspace, ShadowMode.OPEN, Bytes.EMPTY);
    sites.put(west, keyspace, "k");
  }

  @Test
  void a_detached_standby_keeps_the_copy_closed() {
    enter("team", ShadowMode.CLOSED);
    sites.follow(west, 0);
    sites.pass(3);
    sites.detach(west, Standby.Consent.BOTH_WRITABLE);
    assertThatThrownBy(() -> sites.put(west, "team", "k")).hasMessageContaining(CLOSED);
  }

  @Test
  void the_copy_is_open_after_the_clients_have_switched() {
    sites.follow(west, 0);
    enter("team", ShadowMode.LOADING);
    enter("team", ShadowMode.FOLLOWING);
    sites.pass(3);
    enter("team", ShadowMode.OPEN);
    failOver();
    assertThat(sites.put(west, "team", "k")).isPositive();
  }

  @Test
  void a_switchover_ignores_an_outdated_mark() {
    sites.follow(west, 0);
    sites.pass(3);
    // The leader corrects the mark only while the cluster is the primary.
    node(west).standby().switchover(Reply.from(_ -> {}, _ -> {}));
    sites.until(() -> east.is(pair -> pair.role() == PairRole.DRAINING));
    var team = Objects.requireNonNull(SimSite.map(node(east)).keyspace("team"));
    node(east)
        .journals()
        .context()
        .changeMap(draft -> draft.put(team.withShadow(true)), Completion.of(_ -> {}, _ -> {}));
    sites.until(() -> Objects.requireNonNull(SimSite.map(node(west)).keyspace("team")).isShadow());
    sites.until(() -> TwoSites.serves(west));

    assertThat(sites.put(west, "team", "k")).isPositive();
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "team"})
  void a_restored_copy_accepts_no_write_at_any_time(String keyspace) {
    sites.put(east, keyspace, "saved");
    enter(keyspace, ShadowMode.CLOSED);
    sites.pass(3);
    sites.detach(west, Standby.Consent.BOTH_WRITABLE);
    var destination = stage();
    var ended = new ArrayList<Boolean>();
    var accepted = new ArrayList<Boolean>();
    var put = new Operation.Put(Bytes.of("stray"), Bytes.EMPTY, 0, false, false, false);
    destination.promote(List.of(), Completion.of(ended::add, _ -> ended.add(false)));
    while (ended.isEmpty()) {
      sites.simulation.runFor(Duration.ofNanos(200_000));
      if (node(west).journals().context().copies().destination().phase()
          == DestinationState.Phase.OPENING) {
        west.store(keyspace)
            .ifPresent(
                store -> store.shard().write(put, Reply.from(_ -> accepted.add(true), _ -> {})));
      }
    }

    assertThat(ended).containsExactly(true);
    assertThatThrownBy(() -> sites.put(west, keyspace, "k")).hasMessageContaining(CLOSED);
    assertThat(accepted).isEmpty();
    update(west, keyspace, ShadowMode.OPEN, Bytes.EMPTY);
    assertThat(sites.keys(west, keyspace)).containsExactly("saved");
  }

  /// Sends all keyspaces of `east` to a restore in `west`.
  private ClusterDestination stage() {
    var source = new ClusterSource(node(east).journals(), "test", Duration.ofSeconds(30));
    var plan = new RestoreDestination.Plan("plan", RestoreDestination.Scope.EMPTY_CLUSTER, true, 0);
    var destination = new ClusterDestination(east.envs().getFirst(), node(west).journals(), plan);
    sites.<Boolean>call(reply -> source.retain(ShardPositions.NONE, reply));
    var catalog = sites.call(source::catalog);
    sites.call(destination::open);
    sites.<Boolean>call(reply -> destination.catalog(catalog, reply));
    var cut = new TreeMap<Long, Long>();
    for (long shard : catalog.shardIds()) {
      JournalSource.BasePart base = sites.call(reply -> source.base(shard, Bytes.EMPTY, reply));
      var end = Objects.requireNonNull(base.end());
      sites.<Boolean>call(reply -> destination.append(shard, List.of(base.piece(), end), reply));
      cut.put(shard, end.position());
    }
    sites.<Boolean>call(reply -> destination.commit(new ShardPositions(cut), reply));
    return destination;
  }
}
