package io.concordkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.env.FileException;
import io.concordkv.testkit.SimDisk.Call;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Repeats one run and lets its n-th read, write or sync fail, or gives it slightly more disk space
/// each time. Each callback runs or the node stops, and all acknowledged records survive.
final class WalFaultTest {
  private static final WalOptions OPTIONS = new WalOptions(4096, 12, 16 << 10, 1 << 20);
  private static final int ROOM_BYTES = 300;

  @ParameterizedTest
  @EnumSource
  void a_call_that_fails_loses_nothing_acknowledged(Call call) {
    int n = 0;
    for (boolean failed = true; failed; ) {
      n++;
      var world = new WalWorld(n, OPTIONS);
      world.disk().failNth(call, n);
      script(world);
      failed = world.disk().hasFailed(call);
      checkWhatIsLeft(world, n % 2 == 0);
    }
    assertThat(n).isGreaterThan(call == Call.READ ? 3 : 30);
  }

  @Test
  void a_full_disk_loses_nothing_acknowledged() {
    int stopped = 0;
    for (long room = 0; room < 40 << 10; room += ROOM_BYTES) {
      var world = new WalWorld(room + 1, OPTIONS);
      world.disk().limitSpace(room);
      stopped += script(world) ? 0 : 1;
      world.disk().limitSpace(Long.MAX_VALUE);
      checkWhatIsLeft(world, room % 200 == 0);
    }
    assertThat(stopped).isBetween(20, 120);
  }

  /// Fills and trims segments, restarts and continues; false if the node stopped.
  private static boolean script(WalWorld world) {
    try {
      for (int life = 0; life < 2; life++) {
        if (!world.open() || !WalPowerCutTest.fill(world)) {
          assertThat(world.alive()).as("nobody waits for ever").isFalse();
          return false;
        }
        world.trim(world.wal().durable() / 2);
        world.settle();
        world.kill();
      }
      return world.failures().isEmpty();
    } catch (FileException _) {
      return false; // it could not be opened
    }
  }

  private static void checkWhatIsLeft(WalWorld world, boolean powerCut) {
    assertThat(world.failures()).hasSizeLessThan(2);
    if (powerCut) {
      world.powerCut();
    }
    assertThat(world.open()).isTrue();
    world.append(700);
    assertThat(world.syncAndWait()).isTrue();
    world.powerCut();
    assertThat(world.open()).isTrue();
  }
}
