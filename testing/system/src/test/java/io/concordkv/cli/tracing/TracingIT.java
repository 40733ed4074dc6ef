package io.concordkv.cli.tracing;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.opentelemetry.proto.trace.v1.Span;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

final class TracingIT {
  private static final String CALLER = "00f067aa0ba902b7";
  private static final PutRequest PUT =
      PutRequest.newBuilder()
          .setKey(copyFromUtf8("hidden-key"))
          .setValue(copyFromUtf8("hidden-value"))
          .build();
  private static final SpanCollector COLLECTOR = new SpanCollector(true);

  @RegisterExtension
  static final TestCluster NODES =
      TestCluster.of(
          "tracing",
          2,
          "--balancing=off",
          "--experimental-enable-distributed-tracing",
          "--distributed-tracing-service-name=orders",
          COLLECTOR.flag());

  private final String trace = UUID.randomUUID().toString().replace("-", "");
  private final String sampled = "00-%s-%s-01".formatted(trace, CALLER);
  private final List<ManagedChannel> channels = new ArrayList<>();

  @AfterAll
  static void stopCollector() {
    COLLECTOR.stop();
  }

  @AfterEach
  void closeChannels() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  private Channel channel(int member, String keyspace, String parent) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER), parent);
    headers.put(Metadata.Key.of("concord-keyspace", Metadata.ASCII_STRING_MARSHALLER), keyspace);
    channels.add(
        NettyChannelBuilder.forAddress("127.0.0.1", NODES.clientPort(member))
            .usePlaintext()
            .build());
    return ClientInterceptors.intercept(
        channels.getLast(), MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static String hex(ByteString id) {
    return HexFormat.of().formatHex(id.toByteArray());
  }

  /// Waits for at least `count` children of a span, and returns them in the order of their starts.
  private List<Span> children(String parent, int count) {
    return Eventually.until(
        () ->
            COLLECTOR.spans().stream()
                .filter(span -> hex(span.getTraceId()).equals(trace))
                .filter(span -> hex(span.getParentSpanId()).equals(parent))
                .sorted(Comparator.comparingLong(Span::getStartTimeUnixNano))
                .toList(),
        found -> found.size() >= count);
  }

  private void assertStepsOfWrite(Span call) {
    var steps =
        Eventually.until(
            () -> children(hex(call.getSpanId()), 1),
            found -> found.getFirst().getName().equals("leader"));
    assertThat(steps).map(Span::getName).containsSubsequence("leader", "disk", "apply");
    long previous = call.getStartTimeUnixNano();
    for (var step : steps) {
      assertThat(step.getStartTimeUnixNano()).isBetween(previous, step.getEndTimeUnixNano());
      previous = step.getEndTimeUnixNano();
    }
    assertThat(previous).isLessThanOrEqualTo(call.getEndTimeUnixNano());
  }

  @Test
  void a_write_continues_the_trace_of_its_caller_without_its_data() {
    var _ = KVGrpc.newBlockingStub(channel(0, "default", sampled)).put(PUT);
    var login = AuthenticateRequest.newBuilder().setName("hidden-user").setPassword("hidden-word");
    var auth = AuthGrpc.newBlockingStub(channel(0, "default", sampled));
    assertThatThrownBy(() -> auth.authenticate(login.build())).hasMessageContaining("not enabled");
    var calls = children(CALLER, 2);
    assertThat(calls)
        .map(Span::getName)
        .containsExactly("etcdserverpb.KV/Put", "etcdserverpb.Auth/Authenticate");
    assertStepsOfWrite(calls.getFirst());
    assertThat(calls.getLast().toString())
        .containsPattern("status_code\"\\s+value \\{\\s+int_value: 9");
    assertThat(COLLECTOR.received.toString())
        .contains("\"orders\"", '"' + TestCluster.name(0) + '"')
        .doesNotContain("hidden");
  }

  @Test
  void calls_without_a_sampled_parent_have_no_span() {
    for (var parent : List.of("00-%s-%s-00".formatted(trace, CALLER), "nonsense", sampled + "-1")) {
      var _ = KVGrpc.newBlockingStub(channel(0, "default", parent)).put(PUT);
    }
    var range = RangeRequest.newBuilder().setKey(PUT.getKey()).build();
    KVGrpc.newBlockingStub(channel(0, "default", sampled))
        .rangeStream(range)
        .forEachRemaining(_ -> {});
    assertThat(children(CALLER, 1))
        .map(Span::getName)
        .containsExactly("etcdserverpb.KV/RangeStream");
    assertThat(COLLECTOR.spans()).noneMatch(span -> span.getParentSpanId().isEmpty());
  }

  @Test
  void the_trace_reaches_the_member_with_the_replica() {
    NODES.ok("keyspace create single --replicas=1");
    for (int member = 0; member < 2; member++) {
      var _ = KVGrpc.newBlockingStub(channel(member, "single", sampled)).put(PUT);
    }
    var calls = children(CALLER, 2);
    calls.forEach(this::assertStepsOfWrite);
    assertThat(calls).filteredOn(call -> call.toString().contains("bool_value: true")).hasSize(1);
  }

  @Test
  void the_call_to_a_shard_is_a_child_of_the_call_to_its_keyspace() {
    NODES.ok("keyspace create wide --shards=2");
    var _ = KVGrpc.newBlockingStub(channel(0, "wide", sampled)).put(PUT);
    assertStepsOfWrite(children(hex(children(CALLER, 1).getFirst().getSpanId()), 1).getFirst());
  }

  private static String http(HttpRequest.Builder request) throws IOException, InterruptedException {
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
    }
  }

  @Test
  void the_json_gateway_continues_a_trace() throws IOException, InterruptedException {
    var put =
        HttpRequest.newBuilder(URI.create(NODES.url(0) + "/v3/kv/put"))
            .header("Traceparent", sampled)
            .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\"}"));
    assertThat(http(put)).contains("revision");
    assertStepsOfWrite(children(CALLER, 1).getFirst());
  }

  @Tag("long")
  @Test
  void the_sampling_rate_starts_traces_and_calls_pass_a_collector_that_hangs(
      @TempDir Path directory) throws IOException, InterruptedException {
    var silent = new SpanCollector(false);
    var rate = "--distributed-tracing-sampling-rate=1000000";
    try (var node =
        TestCluster.in(directory, 1, "--enable-distributed-tracing", silent.flag(), rate).found()) {
      node.ok("put a 1");
      Eventually.holds("an export hangs", TestCluster.READY, () -> silent.batches.get() > 0);
      assertThat(silent.spans()).anyMatch(span -> span.getParentSpanId().isEmpty());
      // More spans than the queue holds.
      for (int i = 0; i < 2500; i++) {
        assertThat(node.client().kv().get("a")).isPresent();
      }
      assertThat(http(HttpRequest.newBuilder(URI.create(node.url(0) + "/metrics"))))
          .containsPattern("concordkv_tracing_spans_total [5-9]\\d{3}\n")
          .contains("concordkv_tracing_exported_spans_total 0\n");
    } finally {
      silent.stop();
    }
  }
}
