package io.concordkv.server.otlp;

import io.grpc.Metadata;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import org.jspecify.annotations.Nullable;

/// Reads and writes the headers of W3C Trace Context. An invalid header counts as absent.
final class TraceHeaders implements TextMapGetter<Metadata> {
  /// Each queued span keeps the `tracestate` of its caller.
  private static final int MAX_LENGTH = 512;

  private static final Metadata.Key<String> PARENT =
      Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> STATE =
      Metadata.Key.of("tracestate", Metadata.ASCII_STRING_MARSHALLER);
  private static final TraceHeaders READER = new TraceHeaders();

  private TraceHeaders() {}

  static boolean hasParent(Metadata headers) {
    return headers.containsKey(PARENT);
  }

  static Context parent(Metadata headers) {
    return W3CTraceContextPropagator.getInstance().extract(Context.root(), headers, READER);
  }

  /// Returns a copy of `received` that names `span` as the parent.
  static Metadata below(Span span, Metadata received) {
    var headers = new Metadata();
    headers.merge(received);
    headers.discardAll(PARENT);
    headers.discardAll(STATE);
    W3CTraceContextPropagator.getInstance()
        .inject(
            Context.root().with(span), headers, (_, name, value) -> headers.put(key(name), value));
    return headers;
  }

  private static Metadata.Key<String> key(String name) {
    return name.equals(PARENT.name()) ? PARENT : STATE;
  }

  @Override
  public @Nullable String get(@Nullable Metadata headers, String name) {
    var value = headers == null ? null : headers.get(key(name));
    return value == null || value.length() > MAX_LENGTH ? null : value;
  }
}
