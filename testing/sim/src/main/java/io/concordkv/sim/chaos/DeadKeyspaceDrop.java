package io.concordkv.sim.chaos;

import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.v1.KeyspaceSettings;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/// A keyspace with one copy joins the transfers, loses its member, and is dropped.
///
/// @param name the name of the new keyspace
record DeadKeyspaceDrop(RealCluster cluster, KeyspaceTransfers transfers, String name) {
  private static final Duration PATIENCE = Duration.ofSeconds(10);
  private static final int TRANSFERS = 10;

  /// @return the name of the fault, which tells how the drop ended
  String run(ConcordClient client, SplittableRandom chance) {
    // A keyspace that allows transactions only later coordinates them, despite its single copy.
    var settings = KeyspaceSettings.newBuilder().setReplicas(1);
    var _ =
        client.keyspaces().create(name, settings.setTransactions(chance.nextInt(4) == 0).build());
    var allowed = KeyspaceSettings.newBuilder().setTransactions(true).build();
    long member = client.keyspaces().alter(name, allowed).getShards(0).getPlacement(0);
    int victim =
        IntStream.range(0, cluster.size())
            .filter(i -> cluster.id(i) == member)
            .findFirst()
            .orElseThrow();
    transfers.involve(name);
    RealCluster.eventually("transfers with " + name, () -> transfers.involving(name) >= TRANSFERS);
    cluster.node(victim).kill();
    transfers.involve("");
    try (var others = cluster.clientWithout(PATIENCE, victim)) {
      RealCluster.eventually("a quorum without the member", () -> RealCluster.serves(others));
      try {
        others.keyspaces().drop(name);
        return "drop";
      } catch (ClientException refused) {
        transfers.mayUndo(name);
        RealCluster.eventually("the forced drop of " + name, () -> force(others));
        return "forced drop";
      }
    }
  }

  private boolean force(ConcordClient client) {
    try {
      if (client.keyspaces().list().stream().anyMatch(each -> each.getName().equals(name))) {
        var _ = client.keyspaces().dropByForce(name);
      }
      return true;
    } catch (ClientException notNow) {
      return false;
    }
  }
}
