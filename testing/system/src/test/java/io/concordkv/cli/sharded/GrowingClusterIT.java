package io.concordkv.cli.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.TestCluster;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// Three servers. Each shard has two replicas, so one member passes its calls on.
@Tag("long")
final class GrowingClusterIT extends GrowingShardsContract {
  @RegisterExtension
  static final TestCluster NODES = TestCluster.of("growing-cluster", 3, "--bcrypt-cost=4");

  GrowingClusterIT() {
    super(NODES, 2);
  }

  @BeforeAll
  static void enableUsers() {
    addUsers(NODES);
  }

  @Test
  void a_backup_during_a_split_restores_keys_and_leases_for_the_same_users(
      @TempDir Path repository) {
    var ann = create("saved", 2);
    long lease = ann.lease().grant(600).getID();
    IntStream.range(0, 20).forEach(i -> put(ann, "app/" + i, i < 10 ? lease : 0));
    succeed("shard split " + shards("saved").getFirst());
    succeed("shard split --no-wait " + shards("saved").getLast());
    succeed("backup save --yes " + repository);
    ann.kv().deletePrefix("app/");
    succeed("backup restore --keyspace=saved --replace " + repository);
    succeed("shard split " + shards("saved").getFirst());
    assertThat(ann.kv().scanPrefix("app/")).hasSize(20);
    ann.lease().revoke(lease);
    assertThat(ann.kv().scanPrefix("app/")).hasSize(10);
  }
}
