package io.concordkv.cli.sharded;

import io.concordkv.cli.RunningCluster;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Three servers. Each shard has two replicas, so one member passes its calls on.
@Tag("long")
final class GrowingClusterIT extends GrowingShardsContract {
  @RegisterExtension
  static final RunningCluster NODES = new RunningCluster("growing-cluster", 3, "--bcrypt-cost=4");

  GrowingClusterIT() {
    super(NODES, 2);
  }

  @BeforeAll
  static void enableUsers() {
    addUsers(NODES);
  }
}
