package io.concordkv.testkit;

import java.util.SplittableRandom;

/// Independent streams of random numbers from one seed.
final class RandomStreams {
  private final long seed;

  RandomStreams(long seed) {
    this.seed = seed;
  }

  /// The stream called `name`, from its start.
  SplittableRandom stream(String name) {
    return new SplittableRandom(derive(name));
  }

  /// A number that depends only on the seed and `name`.
  long derive(String name) {
    long hash = 0xcbf29ce484222325L;
    for (int i = 0; i < name.length(); i++) {
      hash = (hash ^ name.charAt(i)) * 0x100000001b3L;
    }
    return mix(seed + mix(hash));
  }

  /// Mixes the bits of `value` with the finalizer of SplitMix64 (Steele, Lea, Flood, OOPSLA 2014).
  static long mix(long value) {
    long z = value + 0x9E3779B97F4A7C15L;
    z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
    z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
    return z ^ (z >>> 31);
  }
}
