package io.concordkv.node.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.limits.NodeSizes;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("heavy")
final class WriteCostTest {
  @Test
  void another_keyspace_writes_about_the_bytes_of_the_default_one() {
    var config = NodeConfig.builder().lsm(LsmOptions.of(Map.of("memtable-bytes", "8MiB"))).build();
    var first = new LoadedNodes(1, config);
    var other = new LoadedNodes(1, config);
    other.useKeyspace("other");
    for (var load : List.of(first, other)) {
      load.put(load.random.ints(15_000, 0, 1_000_000), 900);
      load.runSeconds(1);
    }

    assertThat(other.writtenBytes()).isPositive().isLessThan(first.writtenBytes() * 13 / 10);
  }

  @Test
  void a_small_keyspace_has_a_small_memtable() {
    var load = new LoadedNodes(1, NodeConfig.DEFAULT);
    load.useKeyspace("small");
    load.put(IntStream.range(0, 10), 100);

    assertThat(load.engine("n0").sizes().memory()).isLessThan(32 << 10);
  }

  @Test
  void small_flushes_do_not_rewrite_a_large_first_level() {
    var lsm =
        LsmOptions.of(
            Map.of("memtable-bytes", "32KiB", "level1-bytes", "8MiB", "table-bytes", "2MiB"));
    var load = new LoadedNodes(1, NodeConfig.builder().lsm(lsm).build());
    load.put(load.random.ints(8000, 0, 1_000_000), 900);

    assertThat(load.writtenBytes()).isLessThan(16 * load.diskBytes("n0", false));
  }

  @Test
  void a_start_and_a_purge_read_no_objects_of_the_usual_size() {
    var load = new LoadedNodes(1, NodeConfig.DEFAULT);
    // A compaction of a smaller store reads it for a hash.
    load.put(IntStream.range(0, 13_000).map(i -> i % 12_000), 1500);
    load.shard("n0").stateMachine().flush();
    load.runSeconds(1);
    load.nodes.stop("n0");
    var reads = new ArrayList<Integer>();
    load.nodes
        .simulation
        .disk("n0")
        .watch((path, _, bytes) -> reads.add(path.startsWith("state") ? bytes : 0));

    load.nodes.start("n0");
    load.compact(true);

    assertThat(reads.stream().mapToInt(Integer::intValue).sum()).isBetween(1, 3_000_000);
    load.delete(IntStream.range(0, 12_000));
    reads.clear();
    load.compact(true);
    assertThat(reads.stream().mapToInt(Integer::intValue).sum()).isLessThan(6_000_000);
  }

  @Test
  void the_block_cache_follows_the_heap() {
    var env = new Simulation(1).env("n");
    env.limitMemory(8L << 30);

    assertThat(NodeSizes.fit(NodeConfig.DEFAULT, env).lsm().cache().blockBytes())
        .isBetween(400L << 20, 450L << 20);
  }
}
