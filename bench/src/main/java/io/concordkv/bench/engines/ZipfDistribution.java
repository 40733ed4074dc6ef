package io.concordkv.bench.engines;

import java.util.Arrays;
import java.util.random.RandomGenerator;

/// Random numbers with a Zipf distribution: the frequency of `i` is proportional to `1 / (i +
/// 1)^theta`. The distribution is exact. It needs eight bytes per number, and a binary search per
/// draw.
final class ZipfDistribution {
  private final double[] upTo;
  private final RandomGenerator random;

  /// @param theta the skew. With 0 the distribution is uniform, and larger values favour small
  ///   numbers
  ZipfDistribution(int count, double theta, RandomGenerator random) {
    upTo = new double[count];
    this.random = random;
    double sum = 0;
    for (int i = 0; i < count; i++) {
      sum += Math.pow(i + 1.0, -theta);
      upTo[i] = sum;
    }
  }

  int next() {
    int found = Arrays.binarySearch(upTo, random.nextDouble() * upTo[upTo.length - 1]);
    return found >= 0 ? Math.min(found + 1, upTo.length - 1) : -found - 1;
  }

  int[] draw(int many) {
    var drawn = new int[many];
    Arrays.setAll(drawn, _ -> next());
    return drawn;
  }
}
