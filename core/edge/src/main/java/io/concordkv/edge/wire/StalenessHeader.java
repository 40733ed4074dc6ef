package io.concordkv.edge.wire;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.text.Periods;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.util.concurrent.TimeUnit;

/// The header with which a `Range` accepts data of a bounded age.
public final class StalenessHeader {
  private static final Metadata.Key<String> KEY =
      Metadata.Key.of("concord-max-staleness", Metadata.ASCII_STRING_MARSHALLER);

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

  /// The bound in nanoseconds, or 0 if there is none. Fails with a [ConcordException] if it is
  /// malformed.
  public static long nanos(Metadata headers) {
    var text = headers.get(KEY);
    try {
      return text == null ? 0 : TimeUnit.NANOSECONDS.convert(Periods.parse(text));
    } catch (NumberFormatException _) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          ErrorCode.BAD_SETTING.message()
              + ": the header concord-max-staleness must be a time such as 500ms, 5s, 2m or 1h");
    }
  }
}
