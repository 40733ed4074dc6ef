package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.edge.metrics.MemberMetrics;
import io.concordkv.node.api.NodeConfig;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The JSON gateway over WebSockets.
final class WebSocketIT {
  private static final String PAGE = "http://console.example";
  private static final String CLOSED = "closed";

  private static HttpClient client;
  private static LiveServer server;

  @BeforeAll
  static void open(@TempDir Path directory) {
    client = HttpClient.newHttpClient();
    var rules =
        new HttpRules(
            List.of(PAGE),
            List.of(),
            true,
            false,
            false,
            new MemberMetrics(),
            List.of(),
            false,
            Set.of());
    server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config.httpRules(rules));
  }

  @AfterAll
  static void close() {
    server.close();
    client.close();
  }

  /// The complete messages of a connection, then `closed`.
  private static final class Messages implements WebSocket.Listener {
    private final BlockingQueue<String> all = new LinkedBlockingQueue<>();
    private final StringBuilder message = new StringBuilder();

    @Override
    public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
      message.append(part);
      if (last) {
        all.add(message.toString());
        message.setLength(0);
      }
      socket.request(1);
      return null;
    }

    @Override
    public @Nullable CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
      all.add(CLOSED);
      return null;
    }

    String next() throws InterruptedException {
      return all.take();
    }
  }

  private static WebSocket connect(String path, Messages messages, String origin) {
    return client
        .newWebSocketBuilder()
        .header("Origin", origin)
        .buildAsync(URI.create("ws://127.0.0.1:" + server.port() + path), messages)
        .join();
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private static String call(String path, String request) throws InterruptedException {
    var messages = new Messages();
    connect(path, messages, PAGE).sendText(request, true).join();
    var answer = messages.next();
    assertThat(messages.next()).isEqualTo(CLOSED);
    return answer;
  }

  private static String put(String key, String value) throws InterruptedException {
    return call(
        "/v3/kv/put", "{\"key\":\"%s\",\"value\":\"%s\"}".formatted(base64(key), base64(value)));
  }

  @Test
  void each_event_of_a_watch_is_a_message() throws InterruptedException {
    var messages = new Messages();
    var watch = connect("/v3/watch", messages, PAGE);
    watch.sendText("{\"create_request\":{\"key\":\"%s\"}}".formatted(base64("a")), true).join();
    assertThat(messages.next()).startsWith("{\"result\":{").contains("\"created\":true");
    assertThat(put("a", "1")).startsWith("{\"header\":{");
    assertThat(messages.next()).contains("\"value\":\"" + base64("1") + "\"").endsWith("}}");
    watch.sendText("{\"create_request\":{\"key\":\"%s\"}}".formatted(base64("b")), true).join();
    assertThat(messages.next()).contains("\"created\":true");
    watch.sendClose(WebSocket.NORMAL_CLOSURE, "").join();
    assertThat(messages.next()).isEqualTo(CLOSED);
  }

  @Test
  void a_stream_with_one_request_starts_while_the_socket_is_open() throws InterruptedException {
    var _ = call("/v3/concordkv/keyspaces/create", "{\"name\":\"wide\",\"shards\":2}");
    var messages = new Messages();
    var watch = connect("/v3/concordkv/store/watch", messages, PAGE);
    watch.sendText("{\"range\":{\"keyspace\":\"wide\",\"key\":\"YQ==\"}}", true).join();
    assertThat(messages.next()).contains("\"cursor\"");
    var _ =
        call(
            "/v3/concordkv/store/commit",
            "{\"idempotency_key\":\"AAAAAAAAAAAAAAAAAAAAAA==\","
                + "\"writes\":[{\"keyspace\":\"wide\",\"put\":{\"key\":\"YQ==\"}}]}");
    var next = messages.next();
    while (!next.contains("\"events\"")) {
      assertThat(next).contains("\"cursor\"");
      next = messages.next();
    }
    watch.abort();
  }

  @Test
  void a_second_request_fails_an_own_stream_that_takes_one() throws InterruptedException {
    var request = "{\"range\":{\"key\":\"eg==\"}}";
    assertThat(call("/v3/concordkv/store/watch", request + request))
        .contains("text after the request");

    var messages = new Messages();
    var watch = connect("/v3/concordkv/store/watch", messages, PAGE);
    watch.sendText(request, true).join();
    var next = messages.next();
    watch.sendText(request, true).join();
    while (next.contains("\"cursor\"")) {
      next = messages.next();
    }
    assertThat(next).contains("\"code\":3", "takes one request");
    assertThat(messages.next()).isEqualTo(CLOSED);
  }

  @Test
  void own_paths_refuse_unknown_fields() throws InterruptedException {
    assertThat(call("/v3/concordkv/keyspaces/list", "{\"nam\":1}")).contains("unknown field");
  }

  @Test
  void long_requests_and_answers_are_one_message_each() throws InterruptedException {
    var value = "long".repeat(200_000);
    assertThat(put("long", value)).startsWith("{\"header\":{");
    assertThat(call("/v3/kv/range", "{\"key\":\"%s\"}".formatted(base64("long"))))
        .contains(base64(value));
  }

  @Test
  void error_is_a_message() throws InterruptedException {
    assertThat(call("/v3/kv/put", "{}")).contains("etcdserver: key is not provided");
    assertThat(call("/v3/kv/put", "nonsense")).contains("invalid character 'o'");
  }

  @Test
  void own_page_names_a_keyspace_in_the_query_and_its_token_as_a_protocol()
      throws InterruptedException {
    call("/v3/concordkv/keyspaces/create", "{\"name\":\"team\"}");
    var root = "{\"name\":\"root\",\"password\":\"secret\"}";
    call("/v3/auth/user/add?keyspace=team", root);
    call("/v3/auth/user/grant?keyspace=team", "{\"user\":\"root\",\"role\":\"root\"}");
    call("/v3/auth/enable?keyspace=team", "{}");
    var login = call("/v3/auth/authenticate?keyspace=team", root);
    var users = "/v3/auth/user/list?keyspace=team";
    assertThat(call(users, "{}")).contains("user name is empty");

    var messages = new Messages();
    client
        .newWebSocketBuilder()
        .header("Origin", "http://127.0.0.1:" + server.port())
        .subprotocols("Bearer", login.replaceAll(".*\"token\":\"([^\"]+)\".*", "$1"))
        .buildAsync(URI.create("ws://127.0.0.1:" + server.port() + users), messages)
        .join()
        .sendText("{}", true)
        .join();
    assertThat(messages.next()).contains("\"users\":[\"root\"]");
  }

  @Test
  void page_of_another_origin_is_refused() {
    assertThatThrownBy(() -> connect("/v3/watch", new Messages(), "http://other.example"))
        .cause()
        .isInstanceOfSatisfying(
            WebSocketHandshakeException.class,
            refused -> assertThat(refused.getResponse().statusCode()).isEqualTo(403));
  }
}
