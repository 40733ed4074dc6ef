package io.concordkv.testkit;

import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// Chooses how many seeds, rounds or variants a test runs, by the property `concord.repetitions`:
///
/// | amount | run by | seeds and variants |
/// |---|---|---|
/// | `small` | `make test` | the first ones |
/// | `sample` | `.ci/run` | a part of `full`, which the number in `concord.rotation` chooses |
/// | `full` | `make test-long` | all |
///
/// A test with a small and a full amount needs the JUnit tag `scaled` or `long`, or the full one
/// never runs.
public final class Repetitions {
  private static final Amount AMOUNT =
      Amount.valueOf(System.getProperty("concord.repetitions", "small").toUpperCase(Locale.ROOT));

  /// A test runs in every n-th rotation. The plain number could give it the same cases each time.
  private static final int CHOICE =
      new SplittableRandom(Long.getLong("concord.rotation", 0)).nextInt();

  private enum Amount {
    SMALL,
    SAMPLE,
    FULL
  }

  private Repetitions() {}

  /// The value for this run. A sample takes the small one.
  public static <T> T of(T small, T full) {
    return AMOUNT == Amount.FULL ? full : small;
  }

  /// The count or the step for this run. A sample takes the geometric mean.
  public static int of(int small, int full) {
    return switch (AMOUNT) {
      case SMALL -> small;
      case SAMPLE -> (int) Math.round(Math.sqrt((double) small * full));
      case FULL -> full;
    };
  }

  /// As many of the seeds from 1 to `full` as [#of(int, int)] says.
  public static LongStream seeds(int small, int full) {
    int count = of(small, full);
    int first = AMOUNT == Amount.SAMPLE ? Math.floorMod(CHOICE, full) : 0;
    return LongStream.range(first, first + (long) count).map(seed -> seed % full + 1);
  }

  /// All cases of a long test. A sample has one of each `oneIn`, and at least one.
  public static <T> List<T> sample(int oneIn, List<T> cases) {
    return AMOUNT == Amount.SAMPLE ? sample(oneIn, cases, CHOICE) : cases;
  }

  /// The seeds from `first` to `last`. A sample has one of each `oneIn`, and at least one.
  public static LongStream sample(int oneIn, long first, long last) {
    var all = LongStream.rangeClosed(first, last).boxed().toList();
    return sample(oneIn, all).stream().mapToLong(Long::longValue);
  }

  static <T> List<T> sample(int oneIn, List<T> cases, int choice) {
    int step = Math.min(oneIn, cases.size());
    return IntStream.range(0, cases.size())
        .filter(index -> index % step == Math.floorMod(choice, step))
        .mapToObj(cases::get)
        .toList();
  }
}
