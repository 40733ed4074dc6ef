package io.concordkv.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.env.FileException;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.SimDisk.Call;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Repeats one run and lets its n-th read, write or sync fail, or gives it slightly more disk space
/// each time. A failure ends the run; no durable write may be lost.
@Tag("scaled")
public abstract class FaultContract {
  private static final int ROOM_BYTES = 700;

  /// An odd number, so that runs with and without a power cut alternate.
  private static final int CALL_STEP = Repetitions.of(5, 1) | 1;

  protected abstract ScriptedEngine run(long seed);

  @Test
  void a_read_that_fails_loses_nothing() {
    failEach(Call.READ, 20);
  }

  @Test
  void a_write_that_fails_half_way_loses_nothing() {
    failEach(Call.WRITE, 100);
  }

  @Test
  void a_sync_that_fails_loses_nothing() {
    failEach(Call.SYNC, 60);
  }

  @Test
  void a_full_disk_loses_nothing() {
    int full = 0;
    for (long room = 0; ; room += ROOM_BYTES) {
      long limit = room;
      var run = run(room + 1);
      boolean ended = run.script(() -> run.disk().limitSpace(limit));
      run.disk().limitSpace(Long.MAX_VALUE);
      try {
        run.checkWhatIsLeft(null);
      } catch (Throwable failure) {
        throw new AssertionError("after a run with room for " + room + " bytes", failure);
      }
      if (!ended) {
        break;
      }
      full++;
      assertThat(run.failures()).hasSize(1);
      assertThat(((FileException) run.failures().getFirst()).kind())
          .isEqualTo(FileException.Kind.NO_SPACE);
    }
    assertThat(full).isGreaterThan(10);
  }

  private void failEach(Call call, int atLeast) {
    int n = 0;
    for (boolean failed = true; failed; ) {
      n += CALL_STEP;
      long failing = n;
      var run = run(n);
      boolean ended = run.script(() -> run.disk().failNth(call, failing));
      failed = run.disk().hasFailed(call);
      assertThat(ended).as("%s %d ends the run", call, n).isEqualTo(failed);
      assertThat(run.failures()).as("%s %d", call, n).hasSize(failed ? 1 : 0);
      if (n % 2 == 0) {
        run.powerCut();
      }
      try {
        run.checkWhatIsLeft(null);
      } catch (Throwable failure) {
        throw new AssertionError("after a failure of " + call + " " + n, failure);
      }
    }
    assertThat(n).isGreaterThan(atLeast);
  }
}
