package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.edge.wire.NetworkLimits;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Requests that etcd accepts and that exceed the default limits of the libraries.
final class NetworkLimitsIT {
  private static final int MANY_OPERATIONS = 10_000;

  private LiveServer server;
  private ManagedChannel channel;

  @BeforeEach
  void open(@TempDir Path directory) {
    var usual = RequestLimits.DEFAULT;
    var limits =
        new RequestLimits(
            usual.requestBytes(), MANY_OPERATIONS, usual.quotaBytes(), Long.MAX_VALUE);
    server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config.limits(limits));
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.port())
            .maxInboundMetadataSize(NetworkLimits.GRPC_HEADER_BYTES)
            .usePlaintext()
            .build();
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    server.close();
  }

  /// Sends a request over HTTP/1.1 and returns the status line.
  private String http(String method, String path, String header, int bodyBytes) throws IOException {
    var text =
        "%s %s HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: %d\r\n%s\r\n%s"
            .formatted(method, path, bodyBytes, header, "b".repeat(bodyBytes));
    return exchange(text).lines().findFirst().orElse("");
  }

  /// Sends `text`, and reads until the server closes the connection.
  private String exchange(String text) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void requests_of_scripts_and_proxies_are_served() throws IOException {
    assertThat(exchange("GET /health HTTP/1.0\n\n")).startsWith("HTTP/1.1 200 OK");
    assertThat(http("GET", "http://a:1/health?serializable=true", "", 0)).endsWith("200 OK");
    assertThat(http("POST", "HTTP://a/v3/lease/leases", "", 0)).endsWith("200 OK");
    assertThat(http("GET", "/health?%zz", "", 0)).endsWith("400 Bad Request");
    assertThat(http("GET", "//%0a", "", 0)).contains(" 307 ");
    var chunks = "POST /v3/lease/leases HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
    assertThat(exchange(chunks + "2\n{}\r\n0\r\n\r\n")).startsWith("HTTP/1.1 400");
  }

  @Test
  void all_pipelined_requests_get_a_response() throws IOException {
    var request = "GET /version HTTP/1.1\r\nHost: a\r\n";
    var responses =
        exchange((request + "\r\n").repeat(299) + request + "Connection: close\r\n\r\n");
    assertThat(responses.split("HTTP/1.1 200 OK", -1)).hasSize(301);
  }

  @Test
  void responses_to_http_1_0_have_a_length_or_end_the_connection() throws IOException {
    var stay = " HTTP/1.0\r\nConnection: keep-alive\r\n";
    var renewal = "POST /v3/lease/keepalive" + stay + "Content-Length: 8\r\n\r\n{\"ID\":1}";
    var answers = exchange("GET /metrics" + stay + "\r\n" + renewal);
    // The assertions are slow for a long text.
    assertThat(answers.replaceAll("(?m)^(etcd|grpc)_.*\n", ""))
        .doesNotContainIgnoringCase("chunked")
        .containsSubsequence("keep-alive", "content-length", "\r\n\r\n# HELP", "close", "result");
  }

  @Test
  void a_probe_may_end_its_output_before_the_response() throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write("GET /metrics HTTP/1.1\n\n".getBytes(StandardCharsets.UTF_8));
      socket.shutdownOutput();
      assertThat(socket.getInputStream().readAllBytes()).asString().contains("has_leader 1");
    }
  }

  @Test
  void a_connection_ends_after_large_headers() throws IOException {
    assertThat(exchange("GET /version HTTP/1.1\r\n" + baggage(100_000) + "\r\n"))
        .startsWith("HTTP/1.1 200 OK");
  }

  private static String baggage(int bytes) {
    return "baggage: " + "a".repeat(bytes) + "\r\n";
  }

  @Test
  void http_headers_and_queries_may_have_a_mebibyte() throws IOException {
    assertThat(http("GET", "/health", baggage(1 << 20), 0)).isEqualTo("HTTP/1.1 200 OK");
    assertThat(http("GET", "/health?" + "a".repeat(1 << 20), "", 0)).isEqualTo("HTTP/1.1 200 OK");
  }

  @Test
  void too_long_http_headers_get_status_431() throws IOException {
    assertThat(http("GET", "/health", baggage(3 << 20), 0))
        .isEqualTo("HTTP/1.1 431 Request Header Fields Too Large");
  }

  @Test
  void the_body_of_an_http_request_is_ignored() throws IOException {
    assertThat(http("GET", "/health", "", 1 << 20)).isEqualTo("HTTP/1.1 200 OK");
    assertThat(http("GET", "/version", "Expect: 100-continue\r\n", 0)).isEqualTo("HTTP/1.1 200 OK");
  }

  @Test
  void options_succeed_on_every_path() throws IOException {
    for (var path : new String[] {"/", "/health", "/metrics", "/readyz/x", "/v3/kv/range", "*"}) {
      assertThat(http("OPTIONS", path, "", 0)).as(path).isEqualTo("HTTP/1.1 200 OK");
    }
  }

  @Tag("long")
  @Test
  void grpc_headers_may_have_megabytes() {
    var headers = new Metadata();
    var name = Metadata.Key.of("baggage", Metadata.ASCII_STRING_MARSHALLER);
    headers.put(name, "a".repeat(NetworkLimits.GRPC_HEADER_BYTES - (1 << 10)));
    var stub =
        KVGrpc.newBlockingStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    var request = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    assertThat(stub.range(request).getCount()).isZero();
  }

  /// A transaction of this depth with a put in the innermost one.
  private static TxnRequest nested(int depth) {
    var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("deep"));
    var txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put));
    for (int i = 1; i < depth; i++) {
      txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(txn));
    }
    return txn.build();
  }

  private TxnResponse txn(TxnRequest request) {
    var answers =
        ProtoUtils.marshallerWithRecursionLimit(
            TxnResponse.getDefaultInstance(), NetworkLimits.MESSAGE_DEPTH);
    var method = KVGrpc.getTxnMethod().toBuilder().setResponseMarshaller(answers).build();
    return ClientCalls.blockingUnaryCall(channel, method, io.grpc.CallOptions.DEFAULT, request);
  }

  @Test
  void transactions_may_be_deeply_nested() {
    assertThat(txn(nested(NetworkLimits.TXN_DEPTH)).getSucceeded()).isTrue();
    var request = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("deep")).build();
    assertThat(KVGrpc.newBlockingStub(channel).range(request).getCount()).isEqualTo(1);
    for (int depth : new int[] {NetworkLimits.TXN_DEPTH + 1, 400}) {
      assertThatThrownBy(() -> txn(nested(depth)))
          .isInstanceOf(StatusRuntimeException.class)
          .hasMessageContaining("etcdserver: too many operations in txn request");
    }
    assertThat(txn(nested(1)).getSucceeded()).as("the server still works").isTrue();
  }
}
