package io.concordkv.storage.engine.bplustree;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.storage.engine.CrashPoints;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.SimDisk;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// After an end at any file operation, the engine has the content after one of the batches, at
/// least all durable ones, and a valid tree.
@Tag("scaled")
class BPlusTreeCrashTest {
  private static final int BATCHES = CrashPoints.batches(50);

  @Test
  void a_power_cut_at_any_file_operation_loses_nothing_durable() {
    int operations =
        CrashPoints.each(
            Repetitions.of(1, 2),
            SimDisk::powerCutAtOperation,
            seed -> new ScriptedTree(seed, BATCHES));
    assertThat(operations).isGreaterThan(200);
  }

  @Tag("long")
  @Test
  void a_kill_at_any_file_operation_loses_nothing_durable() {
    int operations =
        CrashPoints.each(1, SimDisk::killAtOperation, seed -> new ScriptedTree(seed, BATCHES));
    assertThat(operations).isGreaterThan(200);
  }
}
