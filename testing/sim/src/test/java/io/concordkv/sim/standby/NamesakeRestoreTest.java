package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.node.api.Header;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.ClusterSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// The cluster checks the owner at the commit point, also without a preview.
final class NamesakeRestoreTest {
  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite site = sites.east;
  private final ClusterLink link =
      (call, request, reply) -> node(site).journals().send(call, request, reply);

  @Test
  void a_copy_is_refused_if_the_name_of_its_original_changes_hands_during_the_restore() {
    createTeam("first");
    var destination = stagedCopy();
    sites.<ShardMap>ask(reply -> node(site).keyspaces().drop("team", reply));
    createTeam("second");

    assertThatThrownBy(() -> sites.<Boolean>call(reply -> destination.promote(List.of(), reply)))
        .hasMessageContaining("may have another owner");
    assertThat(TwoSites.names(site)).containsExactly("default", "team");
  }

  private void createTeam(String hash) {
    sites.create(site, "team");
    for (var change :
        List.of(
            new AuthChange.AddUser("root", new PasswordHash(Bytes.of(hash)), false),
            new AuthChange.GrantRole("root", "root"),
            new AuthChange.Enable())) {
      sites.<Header>ask(reply -> TwoSites.shard(site, "team").accounts().change(change, reply));
    }
  }

  private ClusterDestination stagedCopy() {
    var source = new ClusterSource(link, "test", Duration.ofSeconds(30));
    sites.<Boolean>call(reply -> source.retain(ShardPositions.NONE, reply));
    ClusterCatalog catalog = sites.call(source::catalog);
    var team = Objects.requireNonNull(catalog.keyspace("team"));
    var copy =
        new ClusterCatalog.Keyspace(team.id(), "copy", false, team.settings(), team.shards());
    long shard = team.shards().getFirst().id();
    JournalSource.BasePart base = sites.call(reply -> source.base(shard, Bytes.EMPTY, reply));
    var end = Objects.requireNonNull(base.end());

    var request = new RestoreRequest("backup", 1, "team", RestoreRequest.Users.PRESENT, "", "");
    var plan =
        new RestoreDestination.Plan(
            request.planId(), RestoreDestination.Scope.NEW_KEYSPACES, false, 0);
    var destination = new ClusterDestination(sites.west.envs().getFirst(), link, plan);
    sites.call(destination::open);
    sites.<Boolean>call(reply -> destination.catalog(catalog.withKeyspaces(List.of(copy)), reply));
    sites.<Boolean>call(reply -> destination.append(shard, List.of(base.piece(), end), reply));
    var cut = new ShardPositions(new TreeMap<>(Map.of(shard, end.position())));
    sites.<Boolean>call(reply -> destination.commit(cut, reply));
    return destination;
  }
}
