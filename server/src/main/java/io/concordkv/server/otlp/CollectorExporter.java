package io.concordkv.server.otlp;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.concordkv.plugin.HttpRoute;
import io.concordkv.plugin.HttpRoutes;
import io.concordkv.proto.LenientNameResolver;
import io.grpc.CallOptions;
import io.grpc.HttpConnectProxiedSocketAddress;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ProxiedSocketAddress;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.opentelemetry.exporter.internal.otlp.traces.TraceRequestMarshaler;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends batches of spans with OTLP over gRPC, one at a time. A batch is sent again after the
/// statuses that OTLP calls retryable, until its time limit. Then it is dropped.
///
/// The exporter of the SDK would add a second HTTP/2 client, and the SDKs for metrics and logs.
final class CollectorExporter implements SpanExporter {
  private static final Logger LOG = LoggerFactory.getLogger(CollectorExporter.class);
  private static final int TIMEOUT_SECONDS = 10;
  private static final int MAX_RESPONSE_BYTES = 64 << 10;

  private static final MethodDescriptor<byte[], byte[]> EXPORT =
      MethodDescriptor.newBuilder(new Encoded(), new Encoded())
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("opentelemetry.proto.collector.trace.v1.TraceService/Export")
          .build();

  /// A service config of gRPC, for all methods.
  private static final Map<String, ?> RETRIES =
      Map.of(
          "methodConfig",
          List.of(
              Map.of(
                  "name",
                  List.of(Map.of()),
                  "retryPolicy",
                  Map.of(
                      "maxAttempts",
                      4.0,
                      "initialBackoff",
                      "0.5s",
                      "maxBackoff",
                      "2s",
                      "backoffMultiplier",
                      2.0,
                      "retryableStatusCodes",
                      List.of(
                          "CANCELLED", "ABORTED", "OUT_OF_RANGE", "UNAVAILABLE", "DATA_LOSS")))));

  private final HttpRoutes routes;
  private final URI target;
  private final ManagedChannel channel;
  private final AtomicLong exported = new AtomicLong();

  /// Only the thread of the exports uses it.
  private boolean failing;

  /// It connects with the first batch.
  CollectorExporter(String host, int port, HttpRoutes routes, Map<String, String> headers) {
    var metadata = new Metadata();
    headers.forEach((name, value) ->
        metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value));
    this.routes = routes;
    // As in Go, gRPC always takes the proxy for HTTPS, because it needs a tunnel.
    target = URI.create("https://" + host + ":" + port);
    channel =
        (LenientNameResolver.isNeeded(host, port)
                ? NettyChannelBuilder.forTarget(LenientNameResolver.target(host, port))
                : NettyChannelBuilder.forAddress(host, port))
            .proxyDetector(this::tunnel)
            .usePlaintext()
            .defaultServiceConfig(RETRIES)
            .intercept(MetadataUtils.newAttachHeadersInterceptor(metadata))
            .maxInboundMessageSize(MAX_RESPONSE_BYTES)
            .build();
  }

  private @Nullable ProxiedSocketAddress tunnel(SocketAddress collector) throws IOException {
    HttpRoute route;
    try {
      route = routes.to(target);
    } catch (IllegalArgumentException unusable) {
      throw new IOException(unusable.getMessage(), unusable);
    }
    var proxy = route.proxy().orElse(null);
    if (proxy == null) {
      return null;
    }
    var tunnel =
        HttpConnectProxiedSocketAddress.newBuilder()
            .setTargetAddress((InetSocketAddress) collector)
            .setProxyAddress(
                new InetSocketAddress(
                    InetAddress.getByName(proxy.getHostString()), proxy.getPort()));
    route
        .login()
        .ifPresent(login ->
            tunnel.setUsername(login.getUserName()).setPassword(new String(login.getPassword())));
    return tunnel.build();
  }

  private String reason(Status status) {
    var cause = status.getCause();
    var text = String.valueOf(cause == null ? status.getDescription() : cause.getMessage());
    try {
      return routes.to(target).explain(text);
    } catch (IllegalArgumentException unusable) {
      return String.valueOf(unusable.getMessage());
    }
  }

  long exported() {
    return exported.get();
  }

  @Override
  public CompletableResultCode export(Collection<SpanData> spans) {
    var options = CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    long rejected;
    try {
      rejected = rejected(ClientCalls.blockingUnaryCall(channel, EXPORT, options, encode(spans)));
    } catch (StatusRuntimeException failed) {
      if (!failing) {
        LOG.warn(
            "spans are dropped until the collector responds: check --distributed-tracing-address"
                + " collector={} status={} reason={}",
            channel.authority(),
            failed.getStatus().getCode(),
            reason(failed.getStatus()));
      }
      failing = true;
      return CompletableResultCode.ofFailure();
    }
    if (rejected > 0 && !failing) {
      LOG.warn(
          "the collector rejects spans: see its log collector={} spans={}",
          channel.authority(),
          rejected);
    } else if (rejected == 0 && failing) {
      LOG.info("spans are exported again collector={}", channel.authority());
    }
    failing = rejected > 0;
    exported.addAndGet(Math.max(0, spans.size() - rejected));
    return CompletableResultCode.ofSuccess();
  }

  /// Reads `partial_success.rejected_spans`. Both are the first field of their message.
  private static long rejected(byte[] response) {
    try {
      long spans = 0;
      for (var part : UnknownFieldSet.parseFrom(response).getField(1).getLengthDelimitedList()) {
        for (long count : UnknownFieldSet.parseFrom(part).getField(1).getVarintList()) {
          spans = Math.max(0, count);
        }
      }
      return spans;
    } catch (InvalidProtocolBufferException malformed) {
      throw Status.INTERNAL.withCause(malformed).asRuntimeException();
    }
  }

  private static byte[] encode(Collection<SpanData> spans) {
    var request = TraceRequestMarshaler.create(spans);
    var bytes = new ByteArrayOutputStream(request.getBinarySerializedSize());
    try {
      request.writeBinaryTo(bytes);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteArray();
  }

  @Override
  public CompletableResultCode flush() {
    return CompletableResultCode.ofSuccess();
  }

  /// Cancels a running export.
  @Override
  public CompletableResultCode shutdown() {
    channel.shutdownNow();
    return CompletableResultCode.ofSuccess();
  }

  private static final class Encoded implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] message) {
      return new ByteArrayInputStream(message);
    }

    @Override
    public byte[] parse(InputStream message) {
      try {
        return message.readAllBytes();
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    }
  }
}
