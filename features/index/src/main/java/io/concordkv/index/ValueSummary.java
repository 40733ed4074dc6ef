package io.concordkv.index;

import com.datadoghq.sketch.ddsketch.DDSketch;
import com.datadoghq.sketch.ddsketch.DDSketches;
import com.datadoghq.sketch.ddsketch.encoding.ByteArrayInput;
import com.datadoghq.sketch.ddsketch.encoding.GrowingByteArrayOutput;
import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.GroupMeasure;
import io.concordkv.proto.v1.ShardQueryResponse;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The count, sum, extremes and distribution of the values of one field in one group.
///
/// The sum is decimal, so 0.1 and 0.2 give 0.3. Usual values are added as millionths, without
/// allocation.
///
/// For percentiles it keeps a few values themselves, and more in a sketch. Many small groups would
/// otherwise need kilobytes each.
final class ValueSummary {
  private static final double ACCURACY = 0.009;
  private static final int MAX_KEPT = 256;
  private static final int SCALE = 6;
  private static final double MILLION = 1e6;

  /// Below it, millionths have at most 15 digits, which a double keeps.
  private static final double MAX_SCALED = 1e9;

  private static final MathContext SUM_DIGITS = new MathContext(64);

  /// The memory of the three decimal numbers.
  private static final int DECIMAL_BYTES = 300;

  /// The memory of an empty sketch, and its growth for each power of two between its values.
  private static final int SKETCH_BYTES = 2500;

  private static final int OCTAVE_BYTES = 700;

  private final boolean percentiles;
  private final QueryAllowance allowance;
  private double[] kept = {};
  private int keptCount;
  private @Nullable DDSketch sketch;
  private long count;
  private long millionths;

  /// The rest of the sum.
  private @Nullable BigDecimal rest;

  /// The extremes of the large numbers.
  private @Nullable BigDecimal largeMin;

  private @Nullable BigDecimal largeMax;
  private double min = Double.POSITIVE_INFINITY;
  private double max = Double.NEGATIVE_INFINITY;

  /// The binary exponent of the value that is nearest to 0, but not 0.
  private int leastExponent = Double.MAX_EXPONENT;

  private int reservedOctaves;

  ValueSummary(boolean percentiles, QueryAllowance allowance) {
    this.allowance = allowance;
    this.percentiles = percentiles;
  }

  /// Adds a time or a small number.
  void add(double value) {
    long scaled = Math.round(value * MILLION);
    if (Math.abs(value) < MAX_SCALED
        && (double) scaled / MILLION == value
        && Math.abs(millionths) < Long.MAX_VALUE / 2) {
      millionths += scaled;
    } else {
      addToRest(
          value == Math.rint(value) ? BigDecimal.valueOf((long) value) : BigDecimal.valueOf(value));
    }
    count++;
    min = Math.min(min, value);
    max = Math.max(max, value);
    if (percentiles) {
      keep(value);
    }
  }

  void add(BigDecimal large) {
    add(1, large, large, large);
    if (percentiles) {
      keep(large.doubleValue());
    }
  }

  void add(ShardQueryResponse.Summary other) throws IOException {
    if (other.getCount() == 0) {
      return;
    }
    add(
        other.getCount(),
        new BigDecimal(other.getExactSum()),
        extreme(other.getExactMin(), other.getMin()),
        extreme(other.getExactMax(), other.getMax()));
    if (percentiles && other.getCount() > MAX_KEPT) {
      widen(other.getLeastExponent());
      sketch().decodeAndMergeWith(ByteArrayInput.wrap(other.getSketch().toByteArray()));
    } else {
      for (var values = other.getSketch().asReadOnlyByteBuffer(); values.hasRemaining(); ) {
        keep(values.getDouble());
      }
    }
  }

  private void add(long values, BigDecimal total, Number least, Number most) {
    addToRest(total);
    count += values;
    min = Math.min(min, least.doubleValue());
    max = Math.max(max, most.doubleValue());
    if (least instanceof BigDecimal large) {
      largeMin = largeMin == null ? large : largeMin.min(large);
    }
    if (most instanceof BigDecimal large) {
      largeMax = largeMax == null ? large : largeMax.max(large);
    }
  }

  private static Number extreme(String large, double near) {
    return large.isEmpty() ? Double.valueOf(near) : new BigDecimal(large);
  }

  private static Number extreme(@Nullable BigDecimal large, double near) {
    return large != null && OrderedNumbers.isLarge(near) ? large : Double.valueOf(near);
  }

  private void addToRest(BigDecimal value) {
    if (rest == null) {
      allowance.reserve(DECIMAL_BYTES);
    }
    rest = rest == null ? value : rest.add(value, SUM_DIGITS);
  }

  private BigDecimal sum() {
    var scaled = BigDecimal.valueOf(millionths, SCALE);
    return rest == null ? scaled : rest.add(scaled, SUM_DIGITS);
  }

  private void keep(double value) {
    if (count > MAX_KEPT) {
      insert(sketch(), value);
      return;
    }
    if (keptCount == kept.length) {
      int more = Math.max(4, keptCount);
      allowance.reserve(2L * Double.BYTES * more);
      kept = Arrays.copyOf(kept, keptCount + more);
    }
    kept[keptCount++] = value;
  }

  private DDSketch sketch() {
    if (sketch == null) {
      allowance.reserve(SKETCH_BYTES);
      sketch = DDSketches.unboundedDense(ACCURACY);
      for (int i = 0; i < keptCount; i++) {
        insert(sketch, kept[i]);
      }
    }
    return sketch;
  }

  private void insert(DDSketch target, double value) {
    widen(value == 0 ? leastExponent : Math.getExponent(value));
    double most = target.getIndexMapping().maxIndexableValue();
    target.accept(Math.clamp(value, -most, most));
  }

  private void widen(int exponent) {
    leastExponent = Math.min(leastExponent, exponent);
    int octaves = Math.getExponent(Math.max(-min, max)) - leastExponent;
    if (octaves > reservedOctaves) {
      allowance.reserve((long) OCTAVE_BYTES * (octaves - reservedOctaves));
      reservedOctaves = octaves;
    }
  }

  ShardQueryResponse.Summary message() throws IOException {
    var message =
        ShardQueryResponse.Summary.newBuilder()
            .setCount(count)
            .setExactSum(sum().toString())
            .setExactMin(OrderedNumbers.isLarge(min) ? Objects.toString(largeMin, "") : "")
            .setExactMax(OrderedNumbers.isLarge(max) ? Objects.toString(largeMax, "") : "")
            .setMin(min)
            .setMax(max);
    if (sketch != null) {
      var bytes = GrowingByteArrayOutput.withDefaultInitialCapacity();
      sketch.encode(bytes, true);
      message.setSketch(ByteString.copyFrom(bytes.trimmedCopy())).setLeastExponent(leastExponent);
    } else if (keptCount > 0) {
      var bytes = ByteBuffer.allocate(Double.BYTES * keptCount);
      bytes.asDoubleBuffer().put(kept, 0, keptCount);
      message.setSketch(ByteString.copyFrom(bytes));
    }
    return message.build();
  }

  Number value(GroupMeasure measure) {
    if (count == 0 && measure.getFunction() != GroupMeasure.Function.COUNT) {
      return Double.NaN;
    }

    return switch (measure.getFunction()) {
      case COUNT, UNRECOGNIZED -> (double) count;
      case SUM -> sum();
      case MIN -> extreme(largeMin, min);
      case MAX -> extreme(largeMax, max);
      case AVG -> sum().divide(BigDecimal.valueOf(count), MathContext.DECIMAL128).doubleValue();
      case PERCENTILE -> percentile(measure.getPercent());
    };
  }

  /// The nearest rank, as `percentile_disc` of SQL. The sketch would round the rank down.
  private double percentile(double percent) {
    double rank = Math.ceil(percent * (double) count / 100);
    if (rank <= 1 || rank >= (double) count) {
      return rank <= 1 ? min : max;
    }
    if (sketch == null) {
      Arrays.sort(kept, 0, keptCount);
      return kept[(int) rank - 1];
    }
    double near = sketch.getValueAtQuantile((rank - 0.5) / (double) (count - 1));
    return Math.clamp(new BigDecimal(near, new MathContext(4)).doubleValue(), min, max);
  }
}
