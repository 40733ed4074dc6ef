package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Header;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Permissions in a sharded keyspace are stored by its name, in another shard than its keys.
final class NamesakeFailoverTest {
  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite east = sites.east;
  private final SimSite west = sites.west;

  private void create() {
    var hashed = KeyspaceDescriptor.Partitioning.hashed(KeyspaceDescriptor.HashInput.KEY, 0);
    sites.<ShardMap>ask(
        reply -> node(east).keyspaces().create("wide", PairClients.SETTINGS, hashed, 1, reply));
    sites.pass(3);
  }

  @Test
  void a_failover_gives_a_new_keyspace_no_permissions_of_its_dropped_namesake() {
    create();
    var read = new RolePermission(0, Span.prefix(Bytes.of("k")));
    for (var change :
        List.of(
            new AuthChange.AddRole("old"),
            new AuthChange.GrantIn("wide", new AuthChange.GrantPermission("old", read)))) {
      sites.<Header>ask(reply -> node(east).defaultShard().accounts().change(change, reply));
    }
    sites.follow(west, 0);
    west.starvedShard = ShardMap.DEFAULT_SHARD;
    sites.<ShardMap>ask(reply -> node(east).keyspaces().drop("wide", reply));
    create();
    sites.put(east, "wide", "k-secret");
    sites.pass(20);
    east.stop();
    sites.failover(west, true);

    boolean granted = node(west).defaultShard().stateMachine().auth().hasPermissionsIn("wide");
    assertThat(granted ? sites.keys(west, "wide") : List.of()).isEmpty();
  }
}
