package io.concordkv.storage.engine;

import io.concordkv.storage.engine.ScriptedEngine.Death;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.SimEncryption;
import java.util.function.LongFunction;
import java.util.stream.IntStream;

/// Repeats one run for each of its file operations, and stops it there. It uses all processors.
///
/// `-Dconcord.crash.batches` makes the runs longer. `-Dconcord.crash.draws` sets how often the
/// surviving part of unsynced data is drawn for each operation. `-Dconcord.crash.parts=8` and
/// `-Dconcord.crash.part=0` (to 7) distribute the work over several commands.
public final class CrashPoints {
  private static final int PARTS = Integer.getInteger("concord.crash.parts", 1);
  private static final int PART = Integer.getInteger("concord.crash.part", 0);
  private static final int AT_ONCE = 16;

  /// With encrypted files, the run is stopped at one of this many groups of operations.
  private static final int ENCRYPTED_ONE_IN = 4;

  /// The same for plain files.
  private static final int PLAIN_ONE_IN = Repetitions.of(4, 1);

  /// For one operation of this number, the next opening is also stopped at each of its operations.
  private static final int DIES_OPENING_ONE_IN = 3;

  private CrashPoints() {}

  /// The number of batches in a run.
  public static int batches(int usually) {
    return Integer.getInteger("concord.crash.batches", usually);
  }

  /// Returns the number of operations at which the run was stopped, in the draw with the fewest.
  ///
  /// @param draws the default number of draws
  /// @param runs creates the run of a seed
  public static int each(int draws, Death death, LongFunction<ScriptedEngine> runs) {
    return IntStream.range(0, Integer.getInteger("concord.crash.draws", draws))
        .map(draw -> eachOperation(draw, death, runs))
        .min()
        .orElseThrow();
  }

  private static int eachOperation(int draw, Death death, LongFunction<ScriptedEngine> runs) {
    // Encryption changes the bytes of a file, but not the order of operations.
    int step = PARTS * (SimEncryption.on() ? ENCRYPTED_ONE_IN : PLAIN_ONE_IN);
    for (int first = 1 + PART * AT_ONCE; ; first += step * AT_ONCE) {
      long ended =
          IntStream.range(first, first + AT_ONCE)
              .parallel()
              .filter(operation -> ends(operation, draw, death, runs))
              .count();
      if (ended < AT_ONCE) {
        return first + (int) ended;
      }
    }
  }

  /// Whether the run was stopped before its end.
  private static boolean ends(
      int operation, int draw, Death death, LongFunction<ScriptedEngine> runs) {
    var run = runs.apply(operation + 1_000_000L * draw);
    try {
      boolean ended = run.script(() -> death.plan(run.disk(), operation));
      run.checkWhatIsLeft((operation + draw) % DIES_OPENING_ONE_IN == 0 ? death : null);
      return ended;
    } catch (Throwable failure) {
      throw new AssertionError(
          "after the end at operation " + operation + ", draw " + draw, failure);
    }
  }
}
