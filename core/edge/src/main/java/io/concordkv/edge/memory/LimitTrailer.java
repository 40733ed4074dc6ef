package io.concordkv.edge.memory;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.RejectedCounter;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Names the [ErrorCode] of a failed call in the trailer `concord-error`. Names the limit behind
/// `etcdserver: too many requests` in the trailer `concord-limit` and in the log. The text of the
/// status has to stay, since the clients of etcd compare it.
///
/// Inside the process, the cause of the status has the explanation, or a [RejectedCounter].
public final class LimitTrailer {
  public static final String NAME = "concord-limit";
  public static final String ERROR_NAME = "concord-error";

  private static final Metadata.Key<String> KEY =
      Metadata.Key.of(NAME, Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> ERROR =
      Metadata.Key.of(ERROR_NAME, Metadata.ASCII_STRING_MARSHALLER);

  private static final Logger LOG = LoggerFactory.getLogger(LimitTrailer.class);
  private static final long LOG_PAUSE_NANOS = Duration.ofSeconds(5).toNanos();

  private static final AtomicLong NEXT_LOG_NANOS = new AtomicLong(System.nanoTime());

  private LimitTrailer() {}

  /// The explanation of a refusal; null for other errors.
  public static @Nullable String of(Status status) {
    return status.getCause() instanceof ConcordException refusal ? refusal.getMessage() : null;
  }

  /// The status of another member, with the explanation in its trailers.
  public static Status received(Status status, Metadata trailers) {
    var counter = RejectedCounter.in(trailers);
    if (counter != null) {
      return status.withCause(counter);
    }
    var limit = trailers.get(KEY);
    return limit == null
        ? status
        : status.withCause(new ConcordException(ErrorCode.TOO_MANY_REQUESTS, limit));
  }

  /// The trailers for a call that ends with `status`.
  public static Metadata trailers(Status status, Metadata trailers) {
    var limit = of(status);
    if (limit != null && !trailers.containsKey(KEY)) {
      trailers.put(KEY, limit);
    }
    if (status.getCause() instanceof RejectedCounter counter) {
      counter.addTo(trailers);
    }
    var code = ErrorStatuses.codeOf(status);
    if (code != null) {
      trailers.discardAll(ERROR);
      trailers.put(ERROR, code.name());
    }
    return trailers;
  }

  /// Returns the trailers for a call that ends with `status`, and logs a refusal.
  public static Metadata report(MethodDescriptor<?, ?> method, Status status, Metadata trailers) {
    log(method, of(status));
    return trailers(status, trailers);
  }

  private static void log(MethodDescriptor<?, ?> method, @Nullable String limit) {
    if (limit == null) {
      return;
    }
    long now = System.nanoTime();
    long next = NEXT_LOG_NANOS.get();
    if (now - next >= 0 && NEXT_LOG_NANOS.compareAndSet(next, now + LOG_PAUSE_NANOS)) {
      LOG.warn("rejected a call method={} reason=\"{}\"", method.getFullMethodName(), limit);
    }
  }
}
