package io.concordkv.node.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.api.NodeConfig;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class IdleFlushTest {
  @Test
  void all_replicas_of_an_idle_shard_flush_once_at_the_same_entry() {
    var load = new LoadedNodes(3, NodeConfig.DEFAULT);
    load.put(IntStream.range(0, 300), 10_000);
    for (int second = 0; second < 8; second++) {
      load.put(IntStream.of(second), 10);
      load.runSeconds(1);
    }
    long written = applied(load, "n0");
    assertThat(load.engine("n0").durableMark()).as("a busy shard").isZero();

    load.runSeconds(30);

    for (var member : List.of("n0", "n1", "n2")) {
      assertThat(applied(load, member)).isEqualTo(written + 1);
      assertThat(load.engine(member).durableMark()).isEqualTo(written + 1);
      assertThat(load.engine(member).isDeterministic()).isTrue();
    }
  }

  @Test
  void a_quiesced_keyspace_flushes_only_a_memtable_that_is_worth_a_table() {
    var load = new LoadedNodes(1, NodeConfig.DEFAULT);
    load.useKeyspace("other");
    load.put(IntStream.range(0, 50), 10_000);
    load.runSeconds(30);
    assertThat(load.engine("n0").durableMark()).isZero();

    load.put(IntStream.range(0, 250), 10_000);
    load.runSeconds(30);

    assertThat(load.engine("n0").durableMark()).isEqualTo(applied(load, "n0"));
  }

  private static long applied(LoadedNodes load, String member) {
    return load.shard(member).stateMachine().applied().last().index();
  }
}
