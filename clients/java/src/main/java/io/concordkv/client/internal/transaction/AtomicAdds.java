package io.concordkv.client.internal.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.failure.CounterTrailers;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.client.kv.AddOptions;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.Add;
import io.concordkv.proto.v1.Write;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/// Builds adds, and computes those that a transaction cannot leave to the server. The rules and the
/// errors are the server's.
public final class AtomicAdds {
  private static final Pattern INTEGER = Pattern.compile("-?[0-9]{1,19}");
  private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}\\uFFFD]");
  private static final int NAMED_KEY_BYTES = 100;

  /// The error of an add that the client has computed. `transact` turns it into a rejection.
  public static final class Failure extends StatusRuntimeException {
    private Failure(String name, String reason, Add add, String details) {
      super(
          Status.FAILED_PRECONDITION.withDescription(
              "concordkv: "
                  + reason
                  + ": key "
                  + shown(add.getKey())
                  + details
                  + ". Nothing was written"),
          name.equals("OUT_OF_BOUNDS")
              ? CounterTrailers.withKey(ErrorNames.trailers(name), add.getKey())
              : ErrorNames.trailers(name));
    }
  }

  private AtomicAdds() {}

  /// Returns the message of an add. The limits of `long` stand for no bound.
  public static Add of(ByteString key, long delta, long min, long max) {
    var add = Add.newBuilder().setKey(key).setDelta(delta);
    if (min != Long.MIN_VALUE) {
      add.setMin(min);
    }
    if (max != Long.MAX_VALUE) {
      add.setMax(max);
    }
    return add.build();
  }

  /// Returns the message of an add with options.
  ///
  /// @throws IllegalArgumentException if the time to live is not positive, or comes with a lease
  public static Add of(ByteString key, long delta, AddOptions options) {
    if (options.timeToLive().isPresent() && options.lease() != 0) {
      throw new IllegalArgumentException("an add has a time to live or a lease, but not both");
    }
    return of(key, delta, options.min(), options.max()).toBuilder()
        .setTtl(options.timeToLive().map(AtomicAdds::ttlSeconds).orElse(0L))
        .setLease(options.lease())
        .build();
  }

  /// Rounds the TTL of a key up to seconds.
  ///
  /// @throws IllegalArgumentException if it is not positive
  public static long ttlSeconds(Duration timeToLive) {
    if (!timeToLive.isPositive()) {
      throw new IllegalArgumentException("the time to live is not positive: " + timeToLive);
    }
    return timeToLive.minusNanos(1).toSeconds() + 1;
  }

  /// Returns the write of an add. One with a TTL or a lease is an `expiring_add`.
  public static Write write(String keyspace, Add add) {
    var write = Write.newBuilder().setKeyspace(keyspace);
    return (add.getTtl() == 0 && add.getLease() == 0
            ? write.setAdd(add)
            : write.setExpiringAdd(add))
        .build();
  }

  /// Returns one add that succeeds exactly if both succeed one after the other, or an empty result
  /// if there is none. `clients/contract/adds.tsv` has the rules.
  static Optional<Add> merge(Add first, Add second) {
    long shift = second.getDelta();
    long min = second.hasMin() ? second.getMin() : Long.MIN_VALUE;
    long max = second.hasMax() ? second.getMax() : Long.MAX_VALUE;
    try {
      // With opposite signs, the first sum can overflow although the second one fits.
      if (first.hasMin() || (first.getDelta() < 0 && shift > 0)) {
        min = Math.max(min, Math.addExact(first.hasMin() ? first.getMin() : Long.MIN_VALUE, shift));
      }
      if (first.hasMax() || (first.getDelta() > 0 && shift < 0)) {
        max = Math.min(max, Math.addExact(first.hasMax() ? first.getMax() : Long.MAX_VALUE, shift));
      }
      var merged = of(first.getKey(), Math.addExact(first.getDelta(), shift), min, max).toBuilder();
      return min > max
          ? Optional.empty()
          : Optional.of(merged.setTtl(first.getTtl()).setLease(first.getLease()).build());
    } catch (ArithmeticException overflow) {
      return Optional.empty();
    }
  }

  /// Returns the put of the sum. An existing key keeps its lease, and a new one gets that of the
  /// add.
  ///
  /// @param stored a default instance if the key is missing
  public static PutRequest apply(Add add, KeyValue stored) {
    return PutRequest.newBuilder()
        .setKey(add.getKey())
        .setValue(sum(add, stored.getModRevision() == 0 ? 0 : parse(add, stored.getValue())))
        .setLease(stored.getModRevision() == 0 ? add.getLease() : 0)
        .setIgnoreLease(stored.getLease() != 0)
        .build();
  }

  /// Returns the put that replaces a buffered write of the key.
  ///
  /// @param buffered a default instance for a deletion
  public static PutRequest apply(Add add, PutRequest buffered) {
    return buffered.getKey().isEmpty()
        ? apply(add, KeyValue.getDefaultInstance())
        : buffered.toBuilder().setValue(sum(add, parse(add, buffered.getValue()))).build();
  }

  /// The condition that a key is unchanged since it was read.
  public static Compare unchanged(ByteString key, KeyValue stored) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.MOD)
        .setModRevision(stored.getModRevision())
        .build();
  }

  private static long parse(Add add, ByteString value) {
    var text = value.toStringUtf8();
    try {
      if (INTEGER.matcher(text).matches()) {
        return Long.parseLong(text);
      }
    } catch (NumberFormatException tooLarge) {
      // It gets the same error as any other text.
    }
    throw new Failure(
        "NOT_AN_INTEGER", "cannot add to a value that is not a decimal 64-bit integer", add, "");
  }

  private static ByteString sum(Add add, long value) {
    long sum = value + add.getDelta();
    if ((sum < value) != (add.getDelta() < 0)) {
      throw new Failure("INTEGER_OVERFLOW", "the sum does not fit into 64 bits", add, "");
    }
    if ((add.hasMin() && sum < add.getMin()) || (add.hasMax() && sum > add.getMax())) {
      var min = add.hasMin() ? ", min " + add.getMin() : "";
      var max = add.hasMax() ? ", max " + add.getMax() : "";
      throw new Failure(
          "OUT_OF_BOUNDS",
          "the sum would be out of bounds",
          add,
          ", delta " + add.getDelta() + min + max);
    }
    return Utf8Text.encode(Long.toString(sum));
  }

  private static String shown(ByteString key) {
    var start = key.substring(0, Math.min(key.size(), NAMED_KEY_BYTES));
    var text = start.toStringUtf8();
    return (UNPRINTABLE.matcher(text).find()
            ? "0x" + HexFormat.of().formatHex(start.toByteArray())
            : text)
        + (key.size() > NAMED_KEY_BYTES ? "..." : "");
  }
}
