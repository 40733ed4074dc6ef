package io.concordkv.storage.engine.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.storage.engine.CrashPoints;
import io.concordkv.storage.engine.ScriptedEngine.Death;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.testkit.SimDisk;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// After a crash at any file operation, the content is that after one of the batches, with all
/// durable batches.
@Tag("scaled")
@Tag("heavy")
class LsmCrashTest {
  private static final int BATCHES = CrashPoints.batches(58);

  @Test
  void a_power_cut_at_any_file_operation_loses_nothing_durable() {
    assertThat(dieEverywhere(SimDisk::powerCutAtOperation, TinyOptions.PLAIN)).isGreaterThan(200);
  }

  @Tag("long")
  @Test
  void a_power_cut_at_any_file_operation_loses_nothing_durable_in_tiers() {
    assertThat(dieEverywhere(SimDisk::powerCutAtOperation, TinyOptions.TIERED)).isGreaterThan(200);
  }

  @Tag("long")
  @Test
  void a_power_cut_at_any_file_operation_loses_no_value_in_a_file_of_its_own() {
    assertThat(dieEverywhere(SimDisk::powerCutAtOperation, TinyOptions.SEPARATED))
        .isGreaterThan(200);
  }

  @Tag("long")
  @Test
  void a_kill_at_any_file_operation_loses_nothing_durable() {
    assertThat(dieEverywhere(SimDisk::killAtOperation, TinyOptions.PLAIN)).isGreaterThan(200);
  }

  @Test
  void a_crash_of_an_engine_that_was_opened_without_writes_loses_nothing_durable() {
    int batches = CrashPoints.batches(25);
    int ended =
        CrashPoints.each(
            1, SimDisk::killAtOperation, seed -> new DeferredLsm(seed, batches, TinyOptions.PLAIN));
    assertThat(ended).isGreaterThan(100);
  }

  private static int dieEverywhere(Death death, LsmOptions options) {
    return CrashPoints.each(1, death, seed -> new ScriptedLsm(seed, BATCHES, options));
  }
}
