package io.concordkv.testkit;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.LongStream;

/// Draws random values for property tests.
///
/// [#check(int, Consumer)] runs a property with several seeds and reports the seed of a failure.
/// `-Dseeds=42` or `-Dseeds=1-1000` selects other seeds.
public final class Gen {
  private final long seed;
  private final SplittableRandom random;

  public Gen(long seed) {
    this.seed = seed;
    random = new RandomStreams(seed).stream("gen");
  }

  /// Runs `property` with the seeds 1 to `cases`, or with those of the system property `seeds`.
  public static void check(int cases, Consumer<Gen> property) {
    check(LongStream.rangeClosed(1, cases), property);
  }

  /// Runs `property` with `seeds`, or with those of the system property `seeds`.
  public static void check(LongStream seeds, Consumer<Gen> property) {
    var range = System.getProperty("seeds", "");
    var ends = range.split("-", 2);
    var chosen =
        range.isBlank()
            ? seeds
            : LongStream.rangeClosed(
                Long.parseLong(ends[0]), Long.parseLong(ends[ends.length - 1]));
    for (long seed : chosen.toArray()) {
      try {
        property.accept(new Gen(seed));
      } catch (RuntimeException | Error failure) {
        throw new AssertionError("seed " + seed + " (-Dseeds=" + seed + "): " + failure, failure);
      }
    }
  }

  public long seed() {
    return seed;
  }

  public boolean flag() {
    return random.nextBoolean();
  }

  /// True with a probability of 1/`n`.
  public boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }

  /// A number from 0 (inclusive) to `bound` (exclusive).
  public int below(int bound) {
    return random.nextInt(bound);
  }

  /// A number from `from` to `to`, both inclusive.
  public int between(int from, int to) {
    return (int) random.nextLong(from, to + 1L);
  }

  /// Any int. Extreme values are more frequent.
  public int anyInt() {
    return (int) anyLong();
  }

  /// Any long. Small numbers, powers of two and the extremes are more frequent.
  public long anyLong() {
    return switch (random.nextInt(4)) {
      case 0 -> random.nextLong();
      case 1 -> random.nextInt(-3, 4);
      case 2 -> (1L << random.nextInt(64)) + random.nextInt(-1, 2);
      default -> random.nextBoolean() ? Long.MAX_VALUE : Long.MIN_VALUE;
    };
  }

  /// Up to `maxLength` bytes from a small alphabet that includes 0x00 and 0xFF, so that equal
  /// values and shared prefixes are frequent.
  public Bytes smallBytes(int maxLength) {
    byte[] alphabet = {0, 1, 'a', 'b', (byte) 0xFE, (byte) 0xFF};
    var array = new byte[random.nextInt(maxLength + 1)];
    for (int i = 0; i < array.length; i++) {
      array[i] = alphabet[random.nextInt(alphabet.length)];
    }
    return Bytes.wrap(array);
  }

  /// Up to `maxLength` arbitrary bytes.
  public Bytes bytes(int maxLength) {
    var array = new byte[random.nextInt(maxLength + 1)];
    random.nextBytes(array);
    return Bytes.wrap(array);
  }

  /// A list of up to `maxSize` items.
  public <T> List<T> list(int maxSize, Function<Gen, T> item) {
    int size = random.nextInt(maxSize + 1);
    var items = new ArrayList<T>(size);
    for (int i = 0; i < size; i++) {
      items.add(item.apply(this));
    }
    return items;
  }

  public <T> T oneOf(List<T> items) {
    return items.get(random.nextInt(items.size()));
  }

  @SafeVarargs
  public final <T> T oneOf(T... items) {
    return items[random.nextInt(items.length)];
  }

  /// The index of one of the `weights`, with a probability proportional to its weight.
  public int weighted(int... weights) {
    int total = 0;
    for (int weight : weights) {
      total += weight;
    }
    Check.that(total > 0, "some weight is positive");
    int drawn = random.nextInt(total);
    int index = 0;
    while (drawn >= weights[index]) {
      drawn -= weights[index++];
    }
    return index;
  }

  /// A new generator that is seeded by this one. Its use does not affect this generator.
  public Gen fork() {
    return new Gen(random.nextLong());
  }
}
