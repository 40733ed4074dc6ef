package io.concordkv.server.sharded;

import io.concordkv.base.ErrorCode;
import io.concordkv.server.wire.ErrorStatuses;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.Objects;

/// Decides whether a failed request to a shard is sent again: while the shard is without a leader,
/// or its member has just stopped. Only for requests that change nothing.
final class ShardRetries {
  private static final Duration PATIENCE = Duration.ofSeconds(10);
  private static final Duration PAUSE = Duration.ofMillis(100);

  private final ShardRequests requests;
  private final boolean splits;

  /// When the shard failed first; 0: it works.
  private long failingSinceNanos;

  /// @param splits whether the caller also waits for the end of a split
  ShardRetries(ShardRequests requests, boolean splits) {
    this.splits = splits;
    this.requests = requests;
  }

  void succeeded() {
    failingSinceNanos = 0;
  }

  /// Waits before the next attempt, or throws `failed` if there is to be none.
  void await(StatusException failed) throws StatusException {
    long now = System.nanoTime();
    if (failingSinceNanos == 0) {
      failingSinceNanos = now;
    }
    boolean mayPass =
        failed.getStatus().getCode() == Status.Code.UNAVAILABLE
            || (splits && SplitRetries.isRefusal(failed.getStatus()));
    boolean needsLogin =
        Objects.equals(
            ErrorStatuses.SESSION_ENDED.getDescription(), failed.getStatus().getDescription());
    if (!mayPass
        || needsLogin
        || requests.ended()
        || now - failingSinceNanos > PATIENCE.toNanos()) {
      throw failed;
    }
    try {
      Thread.sleep(PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorStatuses.of(ErrorCode.CANCELED).asException();
    }
  }
}
