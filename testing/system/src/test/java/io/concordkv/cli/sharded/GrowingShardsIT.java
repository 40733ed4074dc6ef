package io.concordkv.cli.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// One server, which also splits shards by their size.
final class GrowingShardsIT extends GrowingShardsContract {
  @RegisterExtension
  static final TestCluster NODE =
      TestCluster.of(
          "growing-shards",
          1,
          "--bcrypt-cost=4",
          "--shard-split-bytes=" + Long.getLong("split.bytes", 6_000_000));

  GrowingShardsIT() {
    super(NODE, 0);
  }

  @BeforeAll
  static void enableUsers() {
    addUsers(NODE);
  }

  @Test
  void a_shard_above_the_size_is_split() {
    var ann = create("large", 1);
    IntStream.range(0, 16).forEach(i -> ann.kv().put("app/" + i, "v".repeat(400_000)));
    Eventually.holds("it is split", PATIENCE, () -> shards("large").size() == 2);
    assertThat(ann.kv().scanPrefix("app/")).hasSize(16);
  }
}
