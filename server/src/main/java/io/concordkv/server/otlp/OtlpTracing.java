package io.concordkv.server.otlp;

import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.keyspace.RequestProxy;
import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.edge.secure.PassedClient;
import io.concordkv.edge.trace.CallSpan;
import io.concordkv.edge.trace.CallTracer;
import io.concordkv.edge.trace.TracingRules;
import io.concordkv.plugin.HttpRoutes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.sdk.common.Clock;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// Samples calls as etcd does: a call with a `traceparent` follows the decision of its caller, and
/// any other one the sampling rate.
///
/// Ended spans wait in a bounded queue for one thread, which sends them. A full queue drops spans.
public final class OtlpTracing implements CallTracer, ServerFeature {
  private static final int QUEUED_SPANS = 4096;
  private static final Duration BATCH_DELAY = Duration.ofSeconds(1);

  /// Time limit for the last spans of a stopping server.
  private static final Duration LAST_EXPORT = Duration.ofSeconds(1);

  private final CollectorExporter exporter;
  private final SdkTracerProvider provider;
  private final Tracer tracer;
  private final boolean startsTraces;
  private final LongAdder ended = new LongAdder();

  public OtlpTracing(TracingRules rules, Map<String, String> environment) {
    var variables = new OtelVariables(environment);
    var service = Attributes.builder();
    variables.resourceAttributes().forEach(service::put);
    service.put("service.name", rules.serviceName());
    if (!rules.instanceId().isEmpty()) {
      service.put("service.instance.id", rules.instanceId());
    }
    double ratio = (double) rules.samplesPerMillion() / TracingRules.MILLION;
    startsTraces = ratio > 0;
    exporter =
        new CollectorExporter(
            rules.host(), rules.port(), HttpRoutes.of(environment), variables.headers());
    provider =
        SdkTracerProvider.builder()
            .setResource(Resource.getDefault().merge(Resource.create(service.build())))
            .setSampler(Sampler.parentBased(Sampler.traceIdRatioBased(ratio)))
            .addSpanProcessor(
                BatchSpanProcessor.builder(exporter)
                    .setMaxQueueSize(QUEUED_SPANS)
                    .setScheduleDelay(BATCH_DELAY)
                    .build())
            .build();
    tracer = provider.get("io.concordkv");
  }

  @Override
  public @Nullable CallSpan start(String keyspace, ServerCall<?, ?> call, Metadata headers) {
    if (!startsTraces && !TraceHeaders.hasParent(headers)) {
      return null;
    }
    var method = call.getMethodDescriptor();
    long startNanos = Clock.getDefault().now();
    var span =
        tracer
            .spanBuilder(method.getFullMethodName())
            .setParent(TraceHeaders.parent(headers))
            .setSpanKind(SpanKind.SERVER)
            .setStartTimestamp(startNanos, TimeUnit.NANOSECONDS)
            .startSpan();
    if (!span.isRecording()) {
      return null;
    }
    span.setAttribute("rpc.system", "grpc")
        .setAttribute("rpc.system.name", "grpc")
        .setAttribute("rpc.service", String.valueOf(method.getServiceName()))
        .setAttribute("rpc.method", String.valueOf(method.getBareMethodName()))
        .setAttribute("concordkv.keyspace", keyspace)
        .setAttribute("concordkv.client", PassedClient.addressOf(call))
        .setAttribute("concordkv.forwarded", RequestProxy.isPassed(headers));
    return new SampledCall(tracer, span, startNanos, TraceHeaders.below(span, headers), ended);
  }

  @Override
  public void collect(MetricSamples samples) {
    samples.counter("concordkv_tracing_spans_total", "Spans that have ended.", ended.sum());
    samples.counter(
        "concordkv_tracing_exported_spans_total",
        "Spans that were delivered to the collector.",
        exporter.exported());
  }

  @Override
  public void stop() {
    provider.shutdown().join(LAST_EXPORT.toMillis(), TimeUnit.MILLISECONDS);
    exporter.shutdown();
  }
}
