package io.concordkv.server.call;

import com.google.protobuf.Message;
import io.concordkv.node.api.RequestDelay;
import io.concordkv.server.audit.RequestKeys;
import io.concordkv.server.spec.MethodSpec;
import io.concordkv.server.wire.SlowCallRules;
import io.grpc.Status;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs unary calls that take long, with their keys and the steps in which they waited. Logs at
/// most ten lines in ten seconds. Any thread may call it.
public final class SlowCalls {
  private static final Logger LOG = LoggerFactory.getLogger(SlowCalls.class);
  private static final int LINES = 10;
  private static final long SHOWN_NANOS = 1_000_000;
  private static final long PERIOD_NANOS = Duration.ofSeconds(10).toNanos();

  private final long callNanos;
  private final long applyNanos;
  private final AtomicLong periodStart = new AtomicLong(System.nanoTime());
  private final AtomicLong lines = new AtomicLong();

  SlowCalls(SlowCallRules rules) {
    callNanos = rules.call().toNanos();
    applyNanos = rules.apply().toNanos();
  }

  /// Returns the measurement of a call that starts now.
  ///
  /// @param request null if the log may not contain any of it
  Measured start(MethodSpec<?, ?> method, @Nullable Message request) {
    return new Measured(method, request);
  }

  /// One call. Its delays are reported on the node's loop, its end on any thread.
  final class Measured {
    private final long startNanos = System.nanoTime();
    private final MethodSpec<?, ?> method;
    private final @Nullable Message request;
    private @Nullable EnumMap<RequestDelay, Long> delays;

    private Measured(MethodSpec<?, ?> method, @Nullable Message request) {
      this.method = method;
      this.request = request;
    }

    /// Ignores delays of less than 1 ms, which no line shows.
    void delayed(RequestDelay step, long nanos) {
      if (nanos < SHOWN_NANOS) {
        return;
      }
      var all = delays == null ? new EnumMap<RequestDelay, Long>(RequestDelay.class) : delays;
      all.merge(step, nanos, Long::sum);
      delays = all;
    }

    void end(@Nullable SocketAddress client, boolean cancelled, Status status) {
      long took = System.nanoTime() - startNanos;
      var known = delays;
      boolean slow =
          took >= callNanos
              || (known != null && known.getOrDefault(RequestDelay.APPLY, 0L) >= applyNanos);
      if (slow) {
        var code = cancelled ? Status.Code.CANCELLED : status.getCode();
        report(method, client, code, took, known, request);
      }
    }
  }

  private void report(
      MethodSpec<?, ?> method,
      @Nullable SocketAddress client,
      Status.Code status,
      long took,
      @Nullable Map<RequestDelay, Long> delays,
      @Nullable Message request) {
    long now = System.nanoTime();
    long start = periodStart.get();
    if (now - start >= PERIOD_NANOS && periodStart.compareAndSet(start, now)) {
      long left = lines.getAndSet(0) - LINES;
      if (left > 0) {
        LOG.warn("slow requests without a line count={}", left);
      }
    }
    if (lines.incrementAndGet() > LINES) {
      return;
    }
    LOG.warn(
        "slow request method={} took={}{} status={} client={}{}",
        method.name(),
        millis(took),
        delays == null ? "" : steps(delays),
        status,
        client,
        request == null
            ? ""
            : " bytes="
                + request.getSerializedSize()
                + " request="
                + RequestKeys.of(method, request));
  }

  private static String steps(Map<RequestDelay, Long> delays) {
    var text = new StringBuilder();
    delays.forEach((step, nanos) ->
        text.append(' ')
            .append(step.name().toLowerCase(Locale.ROOT))
            .append('=')
            .append(millis(nanos)));
    return text.toString();
  }

  private static String millis(long nanos) {
    return nanos / 1_000_000 + "ms";
  }
}
