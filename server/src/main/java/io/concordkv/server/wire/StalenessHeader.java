package io.concordkv.server.wire;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.util.Locale;
import java.util.regex.Pattern;

/// The header with which a `Range` accepts data of a bounded age.
public final class StalenessHeader {
  private static final Metadata.Key<String> KEY =
      Metadata.Key.of("concord-max-staleness", Metadata.ASCII_STRING_MARSHALLER);
  private static final Pattern TIME =
      Pattern.compile("([0-9]{1,12}(?:[.][0-9]{1,9})?) *(ms|s|m|h)");

  private StalenessHeader() {}

  /// Removes the header from all calls but `Range`. Locks, deletions and transactions pass their
  /// headers on to reads of their own, which must be linearizable.
  public static void restrict(ServerCall<?, ?> call, Metadata headers) {
    if (headers.containsKey(KEY)
        && !call.getMethodDescriptor()
            .getFullMethodName()
            .equals(KVGrpc.getRangeMethod().getFullMethodName())) {
      headers.discardAll(KEY);
    }
  }

  /// The bound in nanoseconds; 0: none. Fails with a [ConcordException] if it is malformed.
  public static long nanos(Metadata headers) {
    var text = headers.get(KEY);
    if (text == null || text.strip().equals("0")) {
      return 0;
    }
    var parts = TIME.matcher(text.strip().toLowerCase(Locale.ROOT));
    if (!parts.matches()) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          ErrorCode.BAD_SETTING.message()
              + ": the header concord-max-staleness must be a time such as 500ms, 5s, 2m or 1h");
    }
    double unitNanos =
        switch (parts.group(2)) {
          case "ms" -> 1e6;
          case "s" -> 1e9;
          case "m" -> 60e9;
          default -> 3600e9;
        };
    return (long) (Double.parseDouble(parts.group(1)) * unitNanos);
  }
}
