package io.concordkv.embedded.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.env.FileException;
import io.concordkv.embedded.Options;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.SimDisk.Call;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Repeats the same run, with a failure of its n-th read, write or sync, or with a little more disk
/// space each time. The store must then have the content after one of the commits, with every
/// acknowledged one.
@Tag("heavy")
final class StoreFaultTest {
  private static final int COMMITS = 40;
  private static final int ROOM_BYTES = 3000;

  @ParameterizedTest
  @CsvSource({"lsm,READ", "lsm,WRITE", "lsm,SYNC", "bplustree,WRITE", "bplustree,SYNC"})
  void a_call_that_fails_loses_nothing_acknowledged(String engine, Call call) {
    int n = 0;
    for (boolean failed = true; failed; ) {
      n++;
      var world = written(n, engine);
      long failing = n;
      try {
        if (world.open(disk -> disk.failNth(call, failing))) {
          StoreCrashTest.write(world, new Gen(7), COMMITS);
          world.runFor(Duration.ofSeconds(30));
        }
        failed = world.disk().hasFailed(call);
        checkWhatIsLeft(world, n % 2 == 0);
      } catch (FileException _) {
        assertThat(world.disk().hasFailed(call)).as("it cannot be opened").isTrue();
        checkWhatIsLeft(world, true);
      } catch (Throwable failure) {
        throw new AssertionError("after a failure of " + call + " " + n, failure);
      }
    }
    assertThat(n).isGreaterThan(call == Call.READ ? 2 : 30);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree"})
  void a_full_disk_loses_nothing_acknowledged(String engine) {
    int full = 0;
    for (long room = 0; room < 100L * ROOM_BYTES; room += ROOM_BYTES) {
      var world = written(room, engine);
      assertThat(world.open(_ -> {})).isTrue();
      world.disk().limitSpace(room);
      StoreCrashTest.write(world, new Gen(7), 3 * COMMITS);
      world.runFor(Duration.ofSeconds(30));
      assertThat(world.alive()).isTrue();
      full += world.acknowledged < 4 * COMMITS ? 1 : 0;
      world.disk().limitSpace(Long.MAX_VALUE);
      checkWhatIsLeft(world, room % 2 == 0);
    }
    assertThat(full).isPositive();
  }

  /// A store with some data in its engine and some only in its log.
  private static StoreWorld written(long seed, String engine) {
    var world = new StoreWorld(seed, options(engine));
    assertThat(world.open(_ -> {})).isTrue();
    StoreCrashTest.write(world, new Gen(6), COMMITS);
    world.runFor(Duration.ofSeconds(1));
    assertThat(world.acknowledged).isEqualTo(COMMITS);
    world.simulation.kill("n");
    return world;
  }

  private static Options options(String engine) {
    var setting = engine.equals("lsm") ? "memtable-bytes" : "delta-bytes";
    return StoreCrashTest.SMALL.withEngine(engine).withSetting(setting, "8 KiB");
  }

  private static void checkWhatIsLeft(StoreWorld world, boolean powerCut) {
    assertThat(world.failures).hasSize(world.alive() ? 0 : 1);
    assertThat(world.failures).allMatch(FileException.class::isInstance);
    world.failures.clear();
    if (powerCut) {
      world.simulation.powerCut("n");
    }
    StoreCrashTest.check(world);
    StoreCrashTest.write(world, new Gen(8), 5);
    world.simulation.powerCut("n");
    StoreCrashTest.check(world);
  }
}
