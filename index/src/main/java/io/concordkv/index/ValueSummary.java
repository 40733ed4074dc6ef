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
import org.jspecify.annotations.Nullable;

/// The count, sum, extremes and distribution of the values of one field in one group.
///
/// For percentiles it keeps a few values themselves, and more in a sketch. Many small groups would
/// otherwise need kilobytes each.
final class ValueSummary {
  private static final double ACCURACY = 0.009;
  private static final int MAX_KEPT = 256;

  /// The memory of an empty sketch, and its growth for each power of two between its values.
  private static final int SKETCH_BYTES = 2500;

  private static final int OCTAVE_BYTES = 700;

  private final boolean percentiles;
  private final QueryAllowance allowance;
  private double[] kept = {};
  private int keptCount;
  private @Nullable DDSketch sketch;
  private long count;
  private double sum;
  private double error;
  private double min = Double.POSITIVE_INFINITY;
  private double max = Double.NEGATIVE_INFINITY;

  /// The binary exponent of the value that is nearest to 0, but not 0.
  private int leastExponent = Double.MAX_EXPONENT;

  private int reservedOctaves;

  ValueSummary(boolean percentiles, QueryAllowance allowance) {
    this.allowance = allowance;
    this.percentiles = percentiles;
  }

  void add(double value) {
    add(1, value, value, value);
    if (percentiles) {
      keep(value);
    }
  }

  void add(ShardQueryResponse.Summary other) throws IOException {
    add(other.getCount(), other.getSum(), other.getMin(), other.getMax());
    error += other.getError();
    if (percentiles && other.getCount() > MAX_KEPT) {
      widen(other.getLeastExponent());
      sketch().decodeAndMergeWith(ByteArrayInput.wrap(other.getSketch().toByteArray()));
    } else {
      for (var values = other.getSketch().asReadOnlyByteBuffer(); values.hasRemaining(); ) {
        keep(values.getDouble());
      }
    }
  }

  /// Neumaier's summation keeps the rounding errors, so the order of the values hardly matters.
  private void add(long values, double total, double least, double most) {
    double next = sum + total;
    error += Math.abs(sum) >= Math.abs(total) ? (sum - next) + total : (total - next) + sum;
    sum = next;
    count += values;
    min = Math.min(min, least);
    max = Math.max(max, most);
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
            .setSum(sum)
            .setError(error)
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

  double value(GroupMeasure measure) {
    if (count == 0 && measure.getFunction() != GroupMeasure.Function.COUNT) {
      return Double.NaN;
    }
    double total = Double.isFinite(sum) ? sum + error : sum;
    return switch (measure.getFunction()) {
      case COUNT, UNRECOGNIZED -> (double) count;
      case SUM -> total;
      case MIN -> min;
      case MAX -> max;
      case AVG -> total / (double) count;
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
