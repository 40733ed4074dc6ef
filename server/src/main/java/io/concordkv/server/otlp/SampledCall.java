package io.concordkv.server.otlp;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.concordkv.edge.trace.CallSpan;
import io.concordkv.node.api.RequestDelay;
import io.grpc.Metadata;
import io.grpc.Status;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;

/// The span of a sampled call, with a child for each [RequestDelay].
///
/// A write reports all its steps after the last one. So the children are placed backwards: each
/// ends at its report, or at the start of the next step if that is earlier.
final class SampledCall implements CallSpan {
  private static final int MAX_STEPS = 32;

  private final Tracer tracer;
  private final Span span;
  private final long startEpochNanos;
  private final long startNanos = System.nanoTime();
  private final Metadata headers;
  private final LongAdder endedSpans;

  // Guarded by `this`.
  private final List<Step> steps = new ArrayList<>();
  private boolean ended;

  private record Step(RequestDelay kind, long nanos, long reportedEpochNanos) {}

  SampledCall(
      Tracer tracer, Span span, long startEpochNanos, Metadata headers, LongAdder endedSpans) {
    this.tracer = tracer;
    this.span = span;
    this.startEpochNanos = startEpochNanos;
    this.headers = headers;
    this.endedSpans = endedSpans;
  }

  @Override
  public Metadata headers() {
    return headers;
  }

  @Override
  public synchronized void delayed(RequestDelay step, long nanos) {
    if (nanos > 0 && steps.size() < MAX_STEPS) {
      steps.add(new Step(step, nanos, now()));
    }
  }

  private long now() {
    return startEpochNanos + (System.nanoTime() - startNanos);
  }

  /// The description of a status stays out, because it may quote the request.
  @Override
  public synchronized void end(Status.Code status) {
    if (ended) {
      return;
    }
    ended = true;
    span.setAttribute("rpc.grpc.status_code", status.value());
    span.setAttribute("rpc.response.status_code", status.name());
    if (isServerFault(status)) {
      span.setStatus(StatusCode.ERROR, status.name());
    }
    long next = now();
    span.end(next, NANOSECONDS);
    for (var step : steps.reversed()) {
      long end = Math.min(next, step.reportedEpochNanos);
      next = Math.max(startEpochNanos, end - step.nanos);
      tracer
          .spanBuilder(step.kind.name().toLowerCase(Locale.ROOT))
          .setParent(Context.root().with(span))
          .setStartTimestamp(next, NANOSECONDS)
          .startSpan()
          .end(end, NANOSECONDS);
    }
    endedSpans.add(1L + steps.size());
  }

  /// As in the conventions of OpenTelemetry for gRPC servers.
  private static boolean isServerFault(Status.Code status) {
    return switch (status) {
      case UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS -> true;
      default -> false;
    };
  }
}
