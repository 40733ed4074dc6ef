package io.concordkv.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.edge.metrics.MemberMetrics;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.server.HttpRules;
import io.concordkv.server.LiveServer;
import io.concordkv.server.recorded.HttpConversation;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The files of the console, and the calls of web pages, on a server with the default settings.
final class WebPagesIT {
  private static final String SCRIPT = "/console/main-ABCD2345.js";

  private static LiveServer server;

  @BeforeAll
  static void open(@TempDir Path directory) {
    var rules =
        new HttpRules(
            List.of(),
            List.of(),
            true,
            false,
            false,
            new MemberMetrics(),
            List.of(),
            true,
            Set.of("own.example"));
    server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config.httpRules(rules));
  }

  @AfterAll
  static void close() {
    server.close();
  }

  private static HttpConversation get(String path) throws IOException {
    return HttpConversation.open(server.port(), "GET", path, Map.of(), new byte[0]).begin();
  }

  private static HttpConversation post(String path, Map<String, String> headers)
      throws IOException {
    var body = "{\"key\":\"YQ==\"}".getBytes(UTF_8);
    return HttpConversation.open(server.port(), "POST", path, headers, body).begin();
  }

  private static int status(HttpConversation response) throws IOException {
    try (response) {
      return response.status();
    }
  }

  @Test
  void the_page_has_the_policy_and_only_a_file_with_a_hash_is_cached() throws IOException {
    try (var redirect = get("/console");
        var page = get("/console/");
        var script = get(SCRIPT)) {
      assertThat(redirect.header("Location")).isEqualTo("console/");
      assertThat(page.body()).startsWith("<!doctype html>");
      assertThat(page.header("Content-Type")).startsWith("text/html");
      assertThat(page.header("Content-Security-Policy")).startsWith("default-src 'none';");
      assertThat(page.header("Cache-Control")).isEqualTo("no-cache");
      assertThat(script.header("Content-Type")).startsWith("text/javascript");
      assertThat(script.header("Cache-Control")).contains("immutable");
    }
  }

  @Test
  void a_file_is_compressed_for_a_client_that_accepts_it() throws IOException {
    var request = URI.create("http://127.0.0.1:" + server.port() + SCRIPT).toURL().openConnection();
    request.setRequestProperty("Accept-Encoding", "br, gzip, deflate");
    try (var content = new GZIPInputStream(request.getInputStream());
        var plain = get(SCRIPT)) {
      assertThat(request.getContentEncoding()).isEqualTo("gzip");
      assertThat(new String(content.readAllBytes(), UTF_8)).isEqualTo(plain.body()).isNotEmpty();
    }
  }

  @Test
  void only_the_files_of_the_console_are_served() throws IOException {
    assertThat(status(get("/console/missing.js"))).isEqualTo(404);
    assertThat(status(get("/console/..%5Cconsole%5Cindex.html"))).isEqualTo(404);
    assertThat(status(post("/console/", Map.of()))).isEqualTo(405);
    try (var outside = get("/console/%2e%2e/%5Cother.example")) {
      assertThat(outside.header("Location")).isEqualTo("/%5Cother.example");
    }
  }

  @Test
  void every_response_has_a_type_that_browsers_must_keep() throws IOException {
    for (var path : List.of("/v3/kv/range", "/v3/none", "/console", "/version", "/none")) {
      try (var response = post(path, Map.of())) {
        assertThat(response.header("Content-Type")).as(path).isNotEmpty();
        assertThat(response.header("X-Content-Type-Options")).as(path).isEqualTo("nosniff");
      }
    }
  }

  @Test
  void only_a_page_of_this_server_can_write() throws IOException {
    var foreign = Map.of("Origin", "http://other.example");
    var rebound = Map.of("Origin", "http://other.example", "Host", "other.example");
    assertThat(status(post("/v3/kv/put", foreign))).isEqualTo(403);
    assertThat(status(post("/v3/kv/put", rebound))).isEqualTo(403);
    try (var range = post("/v3/kv/range", Map.of("Host", "other.example"))) {
      assertThat(range.body()).contains("\"revision\":\"1\"");
    }
    for (var host : List.of("own.example", "[::1]:2379", "[::1]")) {
      var own = Map.of("Origin", "http://" + host, "Host", host);
      assertThat(status(post("/v3/kv/put", own))).as(host).isEqualTo(200);
    }
  }

  @Test
  void the_query_selects_a_keyspace_unless_a_header_names_another() throws IOException {
    var header = Map.of("Concord-Keyspace", "default");
    assertThat(status(post("/v3/kv/range?keyspace=default", header))).isEqualTo(200);
    assertThat(status(post("/v3/kv/range?keyspace=none", Map.of()))).isEqualTo(404);
    assertThat(status(post("/v3/kv/range?keyspace=none", header))).isEqualTo(404);
  }
}
