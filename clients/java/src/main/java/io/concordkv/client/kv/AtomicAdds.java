package io.concordkv.client.kv;

import com.google.protobuf.ByteString;
import io.concordkv.client.failure.ErrorNames;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.Add;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.HexFormat;
import java.util.regex.Pattern;

/// Builds adds, and computes those that a transaction cannot leave to the server. The rules and the
/// errors are the server's. This class is internal.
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
          ErrorNames.trailers(name));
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

  /// Returns the put of the sum, which keeps the key's lease.
  ///
  /// @param stored a default instance if the key is missing
  public static PutRequest apply(Add add, KeyValue stored) {
    return PutRequest.newBuilder()
        .setKey(add.getKey())
        .setValue(sum(add, stored.getModRevision() == 0 ? 0 : parse(add, stored.getValue())))
        .setIgnoreLease(stored.getLease() != 0)
        .build();
  }

  /// Returns the put that replaces a buffered write of the key.
  ///
  /// @param buffered a default instance for a deletion
  public static PutRequest apply(Add add, PutRequest buffered) {
    long value = buffered.getKey().isEmpty() ? 0 : parse(add, buffered.getValue());
    return buffered.toBuilder().setKey(add.getKey()).setValue(sum(add, value)).build();
  }

  /// The condition that a key is unchanged since it was read. It makes a computed add atomic.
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
    return ByteString.copyFromUtf8(Long.toString(sum));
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
