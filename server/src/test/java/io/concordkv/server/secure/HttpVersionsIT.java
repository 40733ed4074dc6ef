package io.concordkv.server.secure;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.metrics.MemberMetrics;
import io.concordkv.edge.secure.NativeSignatures;
import io.concordkv.edge.secure.ServerTls;
import io.concordkv.edge.wire.NetworkLimits;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.server.HttpRules;
import io.concordkv.server.ListenAddress;
import io.concordkv.server.LiveServer;
import io.concordkv.tls.context.TlsContext;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The HTTP paths with both versions of the protocol. A client of HTTP/2 offers both.
@Timeout(120)
final class HttpVersionsIT {
  private static LiveServer server;
  private static HttpClient client;

  @BeforeAll
  static void open(@TempDir Path directory) throws IOException {
    var certificates = new TestCertificates(directory);
    certificates.valid("server", "localhost", "127.0.0.1");
    var tls =
        new ServerTls(
            TlsContext.server(certificates.settings("server"), false, _ -> {})
                .preferNative(NativeSignatures::configure, _ -> {}),
            false);
    var any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var listen = List.of(ListenAddress.secure(any));
    var origins = List.of("https://Console.example:443/");
    var rules =
        new HttpRules(
            origins,
            List.of(),
            true,
            false,
            false,
            new MemberMetrics(),
            List.of(),
            false,
            Set.of());
    server =
        LiveServer.open(
            directory.resolve("data"),
            NodeConfig.DEFAULT,
            config -> config.listen(listen).tls(tls).http(listen).httpRules(rules));
    var trust = TlsContext.client(certificates.anonymous(), "localhost", false, _ -> {});
    client = HttpClient.newBuilder().sslContext(trust.java()).build();
  }

  @AfterAll
  static void close() {
    client.shutdownNow();
    server.close();
  }

  private static HttpRequest.Builder request(Version version, int port, String path) {
    return HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path)).version(version);
  }

  private static HttpRequest.Builder post(Version version, String path, String body) {
    return request(version, server.port(), path).POST(BodyPublishers.ofString(body));
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) {
    var built = request.build();
    var response = client.sendAsync(built, BodyHandlers.ofString()).join();
    assertThat(built.version()).contains(response.version());
    return response;
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private static String key(String key) {
    return "{\"key\":\"%s\"}".formatted(base64(key));
  }

  @ParameterizedTest
  @EnumSource
  void both_ports_serve_probes_and_metrics(Version version) {
    for (int port : List.of(server.port(), server.httpPort())) {
      assertThat(send(request(version, port, "/health")).body()).contains("\"health\":\"true\"");
      assertThat(send(request(version, port, "/version")).body()).contains("etcdserver");
      assertThat(send(request(version, port, "/metrics")).body()).contains("has_leader 1\n");
      assertThat(send(request(version, port, "/metrics").HEAD()).body()).isEmpty();
      assertThat(send(request(version, port, "/other")).statusCode()).isEqualTo(404);
    }
  }

  @ParameterizedTest
  @EnumSource
  void large_requests_and_answers_pass_beside_an_open_watch(Version version) throws IOException {
    var watch = post(version, "/v3/watch", "{\"create_request\":" + key("w" + version) + "}");
    var events = client.sendAsync(watch.build(), BodyHandlers.ofInputStream()).join().body();
    try (var lines = new BufferedReader(new InputStreamReader(events, StandardCharsets.UTF_8))) {
      assertThat(lines.readLine()).contains("\"created\":true");
      var value = base64("v".repeat(1_200_000));
      var put = "{\"key\":\"%s\",\"value\":\"%s\"}".formatted(base64("w" + version), value);
      assertThat(send(post(version, "/v3/kv/put", put).expectContinue(true)).statusCode())
          .isEqualTo(200);
      assertThat(lines.readLine()).contains(value);
      assertThat(send(post(version, "/v3/kv/range", key("w" + version))).body()).contains(value);
    }
  }

  @ParameterizedTest
  @EnumSource
  void headers_select_the_keyspace_and_become_metadata(Version version) {
    var range = post(version, "/v3/kv/range", key("a"));
    assertThat(send(range.copy().header("Concord-Keyspace", "none")).statusCode()).isEqualTo(404);
    assertThat(send(range.copy().header("Grpc-Timeout", "x")).body()).contains("grpc-timeout");
  }

  @ParameterizedTest
  @EnumSource
  void the_post_of_a_foreign_page_is_not_executed(Version version) {
    var put = post(version, "/v3/kv/put", key("page" + version));
    var range = post(version, "/v3/kv/range", key("page" + version));
    for (var origin : List.of("https://other.example", "http://console.example", "null")) {
      assertThat(send(put.copy().header("Origin", origin)).statusCode()).as(origin).isEqualTo(403);
    }
    assertThat(send(range).body()).doesNotContain("kvs");
    var permitted = send(put.copy().header("Origin", "https://console.example"));
    assertThat(permitted.headers().firstValue("Access-Control-Allow-Origin"))
        .contains("https://console.example");
    range.header("Origin", "https://proxy.example").header("Sec-Fetch-Site", "same-origin");
    assertThat(send(range).body()).contains("kvs");
  }

  @ParameterizedTest
  @EnumSource
  void a_probe_passes_while_the_memory_for_requests_is_full(Version version) {
    var memory = server.node().memory();
    long all = memory.limitBytes(MemoryUse.REQUESTS);
    assertThat(send(request(version, server.httpPort(), "/livez")).statusCode()).isEqualTo(200);
    memory.charge(MemoryUse.REQUESTS, all);
    try {
      assertThat(send(request(version, server.httpPort(), "/livez")).statusCode()).isEqualTo(200);
    } finally {
      memory.release(MemoryUse.REQUESTS, all);
    }
  }

  @Test
  void http2_has_the_limits_of_http1() {
    var body = " ".repeat(NetworkLimits.HTTP_BODY_BYTES + 1);
    assertThat(send(post(Version.HTTP_2, "/v3/kv/put", body)).statusCode()).isEqualTo(413);
    var headers = request(Version.HTTP_2, server.port(), "/health");
    headers.header("baggage", "a".repeat(NetworkLimits.HTTP_HEADER_BYTES));
    assertThat(send(headers).statusCode()).isEqualTo(431);
  }
}
