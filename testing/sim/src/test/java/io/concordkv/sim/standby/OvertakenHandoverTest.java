package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static io.concordkv.sim.standby.TwoSites.serves;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.base.Bytes;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.node.cluster.SplitPlans;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.PairState;
import io.concordkv.node.standby.Standby;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Other work of the primary that overtakes one of its steps in a switchover.
@Tag("heavy")
class OvertakenHandoverTest {
  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite east = sites.east;
  private final SimSite west = sites.west;

  /// Requests a switchover, which `work` must prevent. Returns the roles that the primary had.
  private Set<PairRole> overtake(Runnable work) {
    sites.follow(west, 0);
    sites.pass(1);
    var roles = EnumSet.noneOf(PairRole.class);
    sites.simulation.observe(() -> roles.add(context().copies().pair().role()));
    east.envs().getFirst().atMark("standby/step", work);
    node(west).standby().switchover(ignored());
    sites.pass(5);
    assertThat(serves(east)).isTrue();
    assertThat(serves(west)).isFalse();
    return roles;
  }

  private CopyContext context() {
    return node(east).journals().context();
  }

  private static <T> Reply<T> ignored() {
    return Reply.ofCluster(_ -> {}, _ -> {});
  }

  /// The command of a client would need more steps, and come too late.
  private void store(Supplier<Row> row) {
    context().update(() -> List.of(row.get()), Completion.of(_ -> {}, _ -> {}));
  }

  @Test
  void a_restore_keeps_the_primary_from_draining() {
    var plan = new RestoreDestination.Plan("plan", RestoreDestination.Scope.REPLACE, false, 0);

    var roles =
        overtake(
            () -> store(() -> ClusterCopies.row(context().copies().destination().begin(plan))));

    assertThat(roles).containsExactly(PairRole.PRIMARY);
    assertThat(context().copies().destination().plan()).isEqualTo(plan);
  }

  @Test
  void a_step_does_not_undo_a_detachment() {
    var alone = PairState.of(PairRole.ALONE, 0, 1, "", 0, 0);

    assertThat(overtake(() -> store(() -> ClusterCopies.row(alone))))
        .containsExactlyInAnyOrder(PairRole.PRIMARY, PairRole.ALONE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_drop_or_a_split_ends_before_the_roles_change(boolean splits) {
    var hashed = Partitioning.hashed(HashInput.KEY, 0);
    sites.<ShardMap>ask(
        reply -> node(east).keyspaces().create("a", KeyspaceSettings.DEFAULT, hashed, 1, reply));
    sites.pass(2);
    var parent = SimSite.shards(node(east), "a").getFirst();
    var put = new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 0, false, false, false);
    sites.<Answer<Result>>ask(reply -> parent.write(put, reply));

    var _ =
        overtake(() -> {
          if (splits) {
            node(east).keyspaces().change(map -> SplitPlans.begin(map, parent.id()), ignored());
          } else {
            node(east).keyspaces().drop("a", ignored());
          }
        });
    sites.run(east, Standby::switchover);

    sites.until(() -> serves(west));
    var shards = SimSite.shards(node(west), "a");
    assertThat(shards).hasSize(splits ? 2 : 0);
    assertThat(
            shards.stream()
                .mapToLong(each -> each.stateMachine().store().count(Span.of(put.key())))
                .sum())
        .isEqualTo(splits ? 1 : 0);
  }

  /// The test stores the role that a later leader would have reached meanwhile.
  @Test
  void a_step_does_not_drain_the_shards_of_a_primary_that_has_reopened() {
    sites.follow(west, 0);
    node(west).standby().switchover(ignored());
    sites.until(() -> east.is(pair -> pair.role() == PairRole.DRAINING));

    store(() -> ClusterCopies.row(context().copies().pair().as(PairRole.PRIMARY)));
    sites.pass(5);

    sites.put(east, "default", "k");
    assertThat(sites.keys(east, "default")).containsExactly("k");
  }
}
