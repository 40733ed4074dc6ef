package io.concordkv.cli.contract;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.client.ConcordClient;
import java.util.stream.IntStream;

/// Clients and commands for one keyspace of a [Place], which all call the same member.
final class PlaceCalls {
  private final TestCluster cluster;
  private final Place place;
  private final String keyspace;
  private final int member;

  PlaceCalls(TestCluster cluster, Place place, String keyspace) {
    this.cluster = cluster;
    this.place = place;
    this.keyspace = keyspace;
    member = place == Place.NO_REPLICA ? memberWithoutReplica(cluster, keyspace) : 0;
  }

  private static int memberWithoutReplica(TestCluster cluster, String keyspace) {
    var root = cluster.client();
    long holder =
        Eventually.until(
                () -> root.keyspaces().describe(keyspace).getShards(0),
                shard ->
                    shard.getPlacementCount() == 1 && shard.getPlacement(0) == shard.getLeader())
            .getLeader();
    return IntStream.range(0, cluster.size())
        .filter(
            i -> root.maintenance().status(cluster.endpoint(i)).getHeader().getMemberId() != holder)
        .findFirst()
        .orElseThrow();
  }

  /// The index of the member that gets all calls.
  int member() {
    return member;
  }

  /// Lets `ann` read and write all keys of the keyspace. She has no other rights.
  void admitAnn() {
    if (place.hasOwnUsers || keyspace.equals("default")) {
      asRoot("user add ann:" + place.password()).succeeded();
      asRoot("role add app").succeeded();
      asRoot("user grant-role ann app").succeeded();
    }
    asRoot("role grant-permission app --prefix readwrite", "").succeeded();
  }

  /// Returns a client of `ann`, which the caller closes.
  ConcordClient open() {
    return ConcordClient.open(
        cluster.options(member).withKeyspace(keyspace).withUser("ann", place.password()));
  }

  Ran asAnn(String line, Object... more) {
    return as("ann", line, more);
  }

  Ran asRoot(String line, Object... more) {
    return as("root", line, more);
  }

  /// Runs a command for the whole cluster as its root.
  Ran asOperator(String line, Object... more) {
    return cluster.runAt(member, line, more);
  }

  private Ran as(String user, String line, Object... more) {
    var flags = "--keyspace=%s --user=%s:%s ".formatted(keyspace, user, place.password());
    return cluster.runAt(member, flags + line, more);
  }
}
