package io.concordkv.server.otlp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.BytesValue;
import com.google.protobuf.Int64Value;
import io.concordkv.plugin.HttpRoutes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class CollectorExporterIT {
  private static final String SERVICE = "opentelemetry.proto.collector.trace.v1.TraceService";
  private static final Metadata.Key<String> LOGIN =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  @Test
  void a_batch_has_its_headers_is_sent_again_and_counts_without_rejected_spans()
      throws IOException {
    var logins = new CopyOnWriteArrayList<String>();
    // The wrappers are encoded like the response with two rejected spans.
    var marshaller = ProtoUtils.marshaller(BytesValue.getDefaultInstance());
    var export =
        MethodDescriptor.newBuilder(marshaller, marshaller)
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(SERVICE + "/Export")
            .build();
    var service =
        ServerServiceDefinition.builder(SERVICE)
            .addMethod(
                export,
                (call, headers) -> {
                  logins.add(headers.get(LOGIN));
                  if (logins.size() > 1) {
                    call.sendHeaders(new Metadata());
                    call.sendMessage(BytesValue.of(Int64Value.of(2).toByteString()));
                  }
                  call.close(logins.size() > 1 ? Status.OK : Status.UNAVAILABLE, new Metadata());
                  return new ServerCall.Listener<>() {};
                });
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var collector =
        NettyServerBuilder.forAddress(address).addService(service.build()).build().start();
    var variables =
        new OtelVariables(Map.of("OTEL_EXPORTER_OTLP_HEADERS", "Authorization = Bearer%20a+b=,"));
    try (var spans =
            SdkTracerProvider.builder()
                .addSpanProcessor(SimpleSpanProcessor.create(SpanExporter.composite()))
                .build();
        var exporter =
            new CollectorExporter(
                "127.0.0.1", collector.getPort(), HttpRoutes.of(Map.of()), variables.headers())) {
      var span = spans.get("test").spanBuilder("call").startSpan();
      span.end();

      var result = exporter.export(Collections.nCopies(5, ((ReadableSpan) span).toSpanData()));

      assertThat(result.isSuccess()).isTrue();
      assertThat(logins).containsExactly("Bearer a+b=", "Bearer a+b=");
      assertThat(exporter.exported()).isEqualTo(3);
    } finally {
      collector.shutdownNow();
    }
  }

  @Test
  void a_malformed_variable_is_refused_without_its_value() {
    for (var text : new String[] {"secret", "a=secret%"}) {
      var variables = new OtelVariables(Map.of("OTEL_RESOURCE_ATTRIBUTES", text));
      assertThatThrownBy(variables::resourceAttributes)
          .hasMessageStartingWith("OTEL_RESOURCE_ATTRIBUTES must be a list")
          .hasMessageNotContaining("secret");
    }
  }
}
