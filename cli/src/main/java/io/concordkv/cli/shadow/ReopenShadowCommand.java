package io.concordkv.cli.shadow;

import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.UserListing;
import io.concordkv.shadow.KeyspaceReopening;
import io.concordkv.shadow.ShadowObstacle;
import io.concordkv.shadow.ShadowOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "reopen",
    description = "Undo a rollback while etcd is unchanged: fence it, and open the keyspace")
final class ReopenShadowCommand extends ShadowCommands.Confirmed {
  @Mixin private final EtcdOptions etcdOptions = new EtcdOptions();

  @Override
  void run(ShadowOperator operator, ShadowKeyspace keyspace) throws InterruptedException {
    try (var etcd = new EtcdCluster(etcdOptions.client(session()));
        var access = new EtcdConnections(etcd)) {
      var _ = ReplicatorCommand.identify(etcd);
      new KeyspaceReopening(operator, access, () -> compare(etcd, keyspace)).run();
    }
  }

  private static void compare(EtcdCluster etcd, ShadowKeyspace keyspace) {
    var different = EtcdUsers.differences(keyspace, UserListing.of(etcd.client()));
    if (!different.isEmpty()) {
      throw ShadowObstacle.unchanged(
          "these differ between etcd and the keyspace: " + String.join(", ", different));
    } else if (!keyspace.leases().keySet().containsAll(etcd.leases())) {
      throw ShadowObstacle.unchanged(
          "etcd has leases that the keyspace lacks, so clients may use it");
    }
  }
}
