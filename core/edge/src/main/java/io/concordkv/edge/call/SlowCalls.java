package io.concordkv.edge.call;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.concordkv.edge.audit.RequestKeys;
import io.concordkv.edge.secure.PassedClient;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.edge.trace.CallSpan;
import io.concordkv.edge.trace.CallTracer;
import io.concordkv.edge.trace.TracedStream;
import io.concordkv.edge.wire.SlowCallRules;
import io.concordkv.node.api.RequestDelay;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.SlowRequest;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs unary calls that take long, with their keys and the steps in which they waited. Logs at
/// most ten lines in ten seconds. A [CallObserver] learns of all of them. It also starts the spans
/// of traced calls. Any thread may call it.
public final class SlowCalls {
  private static final Logger LOG = LoggerFactory.getLogger(SlowCalls.class);
  private static final int LINES = 10;
  private static final long SHOWN_NANOS = 1_000_000;
  private static final long PERIOD_NANOS = Duration.ofSeconds(10).toNanos();

  private final long callNanos;
  private final long applyNanos;
  private final AtomicLong periodStart;
  private final AtomicLong lines;
  private final CallObserver observer;
  private final CallTracer tracer;
  private final String name;
  private final boolean replica;

  public SlowCalls(SlowCallRules rules, CallObserver observer, CallTracer tracer) {
    callNanos = rules.call().toNanos();
    applyNanos = rules.apply().toNanos();
    periodStart = new AtomicLong(System.nanoTime());
    lines = new AtomicLong();
    this.observer = observer;
    this.tracer = tracer;
    name = "";
    replica = false;
  }

  private SlowCalls(SlowCalls all, String name, boolean replica) {
    callNanos = all.callNanos;
    applyNanos = all.applyNanos;
    periodStart = all.periodStart;
    lines = all.lines;
    observer = all.observer;
    tracer = all.tracer;
    this.name = name;
    this.replica = replica;
  }

  /// The instance for the calls to one keyspace or shard. All instances share the limit of lines.
  ///
  /// @param replica false for a sharded keyspace, whose shards get its calls again
  public SlowCalls of(String name, boolean replica) {
    return new SlowCalls(this, name, replica);
  }

  /// Returns the handler of a stream with its spans.
  <Q, A> ServerCallHandler<Q, A> traced(ServerCallHandler<Q, A> handler) {
    return new TracedStream<>(tracer, name, handler);
  }

  /// Returns the measurement of a call that starts now.
  ///
  /// @param reportsKeys whether reports may contain the keys of the request
  Measured start(MethodSpec<?, ?> method, Message request, boolean reportsKeys) {
    var commit = request instanceof CommitRequest ? request : null;
    return new Measured(
        method, reportsKeys ? request : null, reportsKeys && replica ? request : commit);
  }

  /// One call. Its delays are reported on the node's loop, its end on any thread.
  final class Measured {
    private final long startNanos = System.nanoTime();
    private final MethodSpec<?, ?> method;
    private final @Nullable Message request;
    private final @Nullable Message observed;
    private @Nullable EnumMap<RequestDelay, Long> delays;
    private @Nullable CallSpan span;

    private Measured(
        MethodSpec<?, ?> method, @Nullable Message request, @Nullable Message observed) {
      this.observed = observed;
      this.method = method;
      this.request = request;
    }

    /// Starts the span if the call is sampled. Returns the headers for its handler.
    Metadata trace(ServerCall<?, ?> call, Metadata headers, CallEnd end) {
      var started = tracer.start(name, call, headers);
      if (started == null) {
        return headers;
      }
      span = started;
      end.whenClosed(() -> started.end(Status.Code.CANCELLED));
      return started.headers();
    }

    boolean isTraced() {
      return span != null;
    }

    /// Only a span gets delays of less than 1 ms, which no line shows.
    void delayed(RequestDelay step, long nanos) {
      if (span != null) {
        span.delayed(step, nanos);
      }
      if (nanos < SHOWN_NANOS) {
        return;
      }
      var all = delays == null ? new EnumMap<RequestDelay, Long>(RequestDelay.class) : delays;
      all.merge(step, nanos, Long::sum);
      delays = all;
    }

    void answered(MessageLite answer) {
      if (observed != null) {
        observer.answered(name, observed, answer);
      }
    }

    void end(ServerCall<?, ?> call, Status status) {
      long took = System.nanoTime() - startNanos;
      if (span != null) {
        span.end(call.isCancelled() ? Status.Code.CANCELLED : status.getCode());
      }
      var known = delays;
      boolean slow =
          took >= callNanos
              || (known != null && known.getOrDefault(RequestDelay.APPLY, 0L) >= applyNanos);
      // An inspection waits for silent members on purpose.
      if (slow && !InspectionGrpc.SERVICE_NAME.equals(method.method().getServiceName())) {
        var code = call.isCancelled() ? Status.Code.CANCELLED : status.getCode();
        var passed = PassedClient.of(call);
        var client =
            passed == null
                ? call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
                : "/" + passed.address();
        report(method, client, code, took, known, request);
        if (!method.has(MethodTrait.WAITS)) {
          var steps = known == null ? Map.<RequestDelay, Long>of() : known;
          observer.slow(name, describe(call, code, took, steps), request);
        }
      }
    }
  }

  private static SlowRequest.Builder describe(
      ServerCall<?, ?> call, Status.Code status, long tookNanos, Map<RequestDelay, Long> delays) {
    return SlowRequest.newBuilder()
        .setTimeMillis(System.currentTimeMillis())
        .setMethod(call.getMethodDescriptor().getFullMethodName())
        .setStatus(status.name())
        .setClient(PassedClient.addressOf(call))
        .setTookMicros(tookNanos / 1000)
        .setLeaderMicros(delays.getOrDefault(RequestDelay.LEADER, 0L) / 1000)
        .setDiskMicros(delays.getOrDefault(RequestDelay.DISK, 0L) / 1000)
        .setQuorumMicros(delays.getOrDefault(RequestDelay.QUORUM, 0L) / 1000)
        .setApplyMicros(delays.getOrDefault(RequestDelay.APPLY, 0L) / 1000);
  }

  private void report(
      MethodSpec<?, ?> method,
      @Nullable Object client,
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
