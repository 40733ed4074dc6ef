package io.concordkv.mvcc;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.HashSet;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// An atomic add to a key whose value is a decimal integer. This class is internal.
///
/// A commit carries it as a [#condition] and a [#put]. So locks, permissions, limits and routing
/// treat it as a read and a write of the key. A shard checks the condition under its lock, and then
/// gives the put its value. Intents, journals and watches see only that put. An existing key keeps
/// its lease, so the lease of the put matters only for a missing key.
///
/// @param min the lowest allowed sum
/// @param max the highest allowed sum
public record Addition(Bytes key, long delta, long min, long max) {
  /// The length of the longest integer as text.
  public static final int MAX_TEXT_BYTES = 20;

  /// The length of the value in its condition.
  public static final int BOUNDS_BYTES = 2 * Long.BYTES;

  private static final Pattern INTEGER = Pattern.compile("-?[0-9]{1,19}");

  public Compare condition() {
    var bounds = new ByteWriter(BOUNDS_BYTES).u64(min).u64(max).finish();
    return new Compare(Span.of(key), Compare.Target.SUM, Compare.Result.ANY, delta, bounds);
  }

  /// The put that stands for the sum until it is known.
  public Operation.Put put() {
    return putWithLease(key, 0);
  }

  /// The put that stands for the sum of an add that attaches a missing key to `lease`.
  public static Operation.Put putWithLease(Bytes key, long lease) {
    return new Operation.Put(key, Bytes.of("0"), lease, false, false, false);
  }

  /// The put that stands for the sum of an add that fails with `KEY_NOT_FOUND` if the key is
  /// missing.
  public static Operation.Put putToExistingKey(Bytes key) {
    return new Operation.Put(key, Bytes.of("0"), 0, false, false, true);
  }

  /// Returns the error of this add; null if the sum exists and is within its bounds.
  ///
  /// @param value that of the key, 0 if it is missing; null if it is no integer
  public @Nullable ErrorCode error(@Nullable Long value) {
    if (value == null) {
      return ErrorCode.NOT_AN_INTEGER;
    }
    long sum = value + delta;
    if ((sum < value) != (delta < 0)) {
      return ErrorCode.INTEGER_OVERFLOW;
    }
    return sum < min || sum > max ? ErrorCode.OUT_OF_BOUNDS : null;
  }

  /// Returns null if `condition` belongs to no add.
  public static @Nullable Addition of(Compare condition) {
    if (condition.target() != Compare.Target.SUM) {
      return null;
    }
    var bounds = new ByteReader(condition.value());
    return new Addition(condition.span().key(), condition.number(), bounds.u64(), bounds.u64());
  }

  public static boolean isAmong(List<Compare> conditions) {
    for (var condition : conditions) {
      if (condition.target() == Compare.Target.SUM) {
        return true;
      }
    }
    return false;
  }

  /// Whether an add has a put from [#putWithLease] or [#putToExistingKey].
  public static boolean hasExpiry(List<Compare> conditions, List<Operation> writes) {
    var leased = new HashSet<Bytes>();
    for (var write : writes) {
      if (write instanceof Operation.Put put && (put.lease() != 0 || put.ignoreLease())) {
        leased.add(put.key());
      }
    }
    return !leased.isEmpty()
        && conditions.stream()
            .anyMatch(
                each -> each.target() == Compare.Target.SUM && leased.contains(each.span().key()));
  }

  /// Whether these conditions and writes are one add, and nothing else.
  public static boolean isAlone(List<Compare> conditions, List<Operation> writes) {
    return conditions.size() == 1 && writes.size() == 1 && isAmong(conditions);
  }

  /// Returns null unless `value` is a signed 64-bit integer in decimal digits.
  public static @Nullable Long parse(Bytes value) {
    var text = value.length() > MAX_TEXT_BYTES ? "" : value.toUtf8();
    try {
      return INTEGER.matcher(text).matches() ? Long.valueOf(text) : null;
    } catch (NumberFormatException tooLarge) {
      return null;
    }
  }
}
