package io.concordkv.cli.source;

import io.concordkv.base.ErrorCode;
import io.concordkv.client.ClientException;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import java.time.Duration;
import java.util.function.Function;

/// Reads at a fixed revision, which a shadow serves, too.
public final class RevisionReads {
  /// A key that is cheap to read, for calls that only need the header or the error.
  public static final RangeRequest PROBE =
      RangeRequest.newBuilder().setKey(KeySpan.ZERO).setCountOnly(true).build();

  private static final int MAX_ATTEMPTS = 500;
  private static final Duration PAUSE = Duration.ofMillis(10);

  /// The store no longer has the revision of a read.
  public static final class Compacted extends RuntimeException {
    Compacted(ClientException.Rejected cause) {
      super(cause.getMessage(), cause, false, false);
    }
  }

  private RevisionReads() {}

  public static boolean isCompacted(ClientException.Rejected rejected) {
    return ServerErrors.is(rejected, ErrorCode.COMPACTED);
  }

  /// Reads from the called member's own data. It waits up to 5 s for a member that lags.
  ///
  /// @throws Compacted if the revision is compacted
  public static RangeResponse read(
      Function<RangeRequest, RangeResponse> store, RangeRequest.Builder request, long revision)
      throws InterruptedException {
    var fixed = request.setSerializable(true).setRevision(revision).build();
    for (int attempt = 1; ; attempt++) {
      try {
        return store.apply(fixed);
      } catch (ClientException.Rejected rejected) {
        if (isCompacted(rejected)) {
          throw new Compacted(rejected);
        } else if (attempt == MAX_ATTEMPTS
            || !ServerErrors.is(rejected, ErrorCode.FUTURE_REVISION)) {
          throw rejected;
        }
        Thread.sleep(PAUSE);
      }
    }
  }

  /// A request for the number of all keys.
  public static RangeRequest.Builder countOfAll() {
    return PROBE.toBuilder().setRangeEnd(KeySpan.ZERO);
  }
}
