package io.concordkv.server.otlp;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.opentelemetry.exporter.internal.otlp.traces.TraceRequestMarshaler;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends batches of spans with OTLP over gRPC, one at a time. A failed batch is dropped.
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

  private final ManagedChannel channel;
  private final AtomicLong exported = new AtomicLong();

  /// Only the thread of the exports uses it.
  private boolean failing;

  /// It connects with the first batch.
  CollectorExporter(String host, int port) {
    channel =
        NettyChannelBuilder.forAddress(host, port)
            .usePlaintext()
            .maxInboundMessageSize(MAX_RESPONSE_BYTES)
            .build();
  }

  long exported() {
    return exported.get();
  }

  @Override
  public CompletableResultCode export(Collection<SpanData> spans) {
    var options = CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    try {
      var _ = ClientCalls.blockingUnaryCall(channel, EXPORT, options, encode(spans));
    } catch (StatusRuntimeException failed) {
      if (!failing) {
        LOG.warn(
            "spans are dropped until the collector responds: check --distributed-tracing-address"
                + " collector={} status={}",
            channel.authority(),
            failed.getStatus().getCode());
      }
      failing = true;
      return CompletableResultCode.ofFailure();
    }
    if (failing) {
      LOG.info("spans are exported again collector={}", channel.authority());
    }
    failing = false;
    exported.addAndGet(spans.size());
    return CompletableResultCode.ofSuccess();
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
