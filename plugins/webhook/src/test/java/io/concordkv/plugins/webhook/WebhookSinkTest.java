package io.concordkv.plugins.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import io.concordkv.plugin.ChangeSink;
import io.concordkv.plugin.DeliveryException;
import io.concordkv.plugin.HttpRoutes;
import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.SinkChange;
import io.concordkv.testkit.ForwardProxy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Deliveries to an HTTP server on the loopback interface.
final class WebhookSinkTest {
  private static final byte[] KEY = utf8("a key of exactly 24 byte");
  private static final String SECRET = "whsec_" + Base64.getEncoder().encodeToString(KEY);
  private static final List<SinkChange> PUT =
      List.of(change(SinkChange.Kind.PUT, 7, utf8("a b"), utf8("é")));

  private record Received(Headers headers, String body) {
    String header(String name) {
      return Objects.requireNonNull(headers.getFirst("webhook-" + name));
    }
  }

  private final List<Received> received = new CopyOnWriteArrayList<>();
  private final HttpServer receiver;
  private final ChangeSink sink;
  private volatile int status = 204;
  private volatile String retryAfter = "";

  WebhookSinkTest() throws IOException {
    receiver = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          try (exchange) {
            var body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            received.add(new Received(exchange.getRequestHeaders(), body));
            exchange.getResponseHeaders().add("Retry-After", retryAfter);
            exchange.getResponseHeaders().add("Location", "/moved");
            exchange.sendResponseHeaders(status, -1);
          }
        });
    receiver.start();
    sink = create("http://127.0.0.1:" + receiver.getAddress().getPort() + "/hook", SECRET);
  }

  @AfterEach
  void stop() {
    sink.close();
    receiver.stop(0);
  }

  private static ChangeSink create(String url, String secret) {
    return new WebhookSinkFactory()
        .create(new PluginSettings(Map.of("url", url, "secret", secret)));
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static SinkChange change(SinkChange.Kind kind, long revision, byte[] key, byte[] value) {
    return new SinkChange(kind, "shop", revision, key, value);
  }

  @Test
  void a_request_has_all_changes_and_a_signature() throws Exception {
    sink.deliver(
        List.of(
            change(SinkChange.Kind.RESET, 1, utf8("a"), new byte[0]),
            PUT.getFirst(),
            change(SinkChange.Kind.DELETE, 8, new byte[] {-1}, new byte[0])));

    var request = received.getFirst();
    assertThat(request.body)
        .isEqualTo(
            """
            {"type":"keys.changed","data":[\
            {"id":"shop/reset/1","kind":"reset","keyspace":"shop","revision":1,"key":"a"},\
            {"id":"shop/7/a+b","kind":"put","keyspace":"shop","revision":7,"key":"a b","value":"é"},\
            {"id":"shop/8/%FF","kind":"delete","keyspace":"shop","revision":8,"key_base64":"/w=="}]}\
            """);
    var mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(KEY, "HmacSHA256"));
    var signed = request.header("id") + "." + request.header("timestamp") + "." + request.body;
    assertThat(request.header("signature"))
        .isEqualTo("v1," + Base64.getEncoder().encodeToString(mac.doFinal(utf8(signed))));
  }

  @Test
  void only_the_retry_of_a_failed_request_keeps_its_id() throws Exception {
    status = 500;
    assertThatThrownBy(() -> sink.deliver(PUT)).isExactlyInstanceOf(IOException.class);
    status = 200;
    sink.deliver(PUT);
    sink.deliver(PUT);

    var ids = received.stream().map(request -> request.header("id")).toList();
    assertThat(ids.get(1)).isEqualTo(ids.get(0)).isNotEqualTo(ids.get(2));
  }

  @ParameterizedTest
  @CsvSource({
    "410,'',GONE,0",
    "413,'',TOO_LARGE,0",
    "429,7,UNAVAILABLE,7",
    "503,soon,UNAVAILABLE,0",
    "500,3,UNAVAILABLE,3"
  })
  void the_response_says_how_to_continue(
      int code, String header, DeliveryException.Kind kind, int seconds) {
    status = code;
    retryAfter = header;
    assertThatThrownBy(() -> sink.deliver(PUT))
        .isInstanceOfSatisfying(
            DeliveryException.class,
            failure -> {
              assertThat(failure.kind()).isEqualTo(kind);
              assertThat(failure.pause()).hasSeconds(seconds);
            });
  }

  @Test
  void a_redirect_is_a_failure_and_is_not_followed() {
    status = 307;
    assertThatThrownBy(() -> sink.deliver(PUT)).hasMessageContaining("status 307");
    assertThat(received).hasSize(1);
  }

  @Test
  void a_wrong_setting_is_rejected_without_its_value() {
    for (var url :
        List.of("http://ann:hidden@127.0.0.1/", "ftp://127.0.0.1/hidden", "hidden text")) {
      assertThatThrownBy(() -> create(url, SECRET))
          .hasMessageContaining("setting url")
          .hasMessageNotContaining("hidden")
          .hasNoCause();
    }
    for (var secret : List.of("hiddenAA", "hidden!" + SECRET)) {
      assertThatThrownBy(() -> create("http://127.0.0.1/", secret))
          .hasMessageContaining("24 bytes")
          .hasMessageNotContaining("hidden")
          .hasNoCause();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "http://shop_web:8080/hidden, underscore in the host name shop_web",
    "http://127.0.0.1:65536/hidden, port",
    "http://127.0.0.1:0/hidden, port",
    "https://shop.test./hidden, trailing dot"
  })
  void a_url_that_no_request_can_reach_is_rejected(String url, String cause) {
    assertThatThrownBy(() -> create(url, SECRET))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(cause)
        .hasMessageNotContaining("hidden");
  }

  private static ChangeSink routed(String url, String proxy) {
    return WebhookSinkFactory.create(
        new PluginSettings(Map.of("url", url, "secret", SECRET)),
        HttpRoutes.of(Map.of("http_proxy", proxy, "https_proxy", proxy)));
  }

  @Test
  void a_request_passes_the_proxy_and_each_failure_names_it() throws Exception {
    var proxy = new ForwardProxy(receiver.getAddress().getPort());
    var note = "the proxy " + proxy.address();
    try (proxy;
        var plain = routed("http://shop.test/hook", "ann:hidden@" + proxy.address());
        var secure = routed("https://shop.test/hook", proxy.address())) {
      proxy.refuseWith(502);
      assertThatThrownBy(() -> secure.deliver(PUT)).hasMessageContainingAll("502", note);
      proxy.requireLogin("ann:hidden");
      assertThatThrownBy(() -> secure.deliver(PUT)).hasMessageContainingAll("407", note);
      assertThatThrownBy(() -> plain.deliver(PUT))
          .hasMessageContainingAll("502", note)
          .hasMessageNotContaining("hidden");
      proxy.refuseWith(0);
      plain.deliver(PUT);
      assertThat(proxy.requests()).endsWith("POST http://shop.test/hook");
      assertThat(received).hasSize(1);
    }
    try (var unreachable = routed("http://shop.test/hook", "127.0.0.1:1")) {
      assertThatThrownBy(() -> unreachable.deliver(PUT))
          .hasMessageContainingAll("cannot connect", "the proxy 127.0.0.1:1");
    }
  }

  @Test
  void an_unusable_proxy_is_rejected_at_the_start() {
    assertThatThrownBy(() -> routed("https://shop.test/", "socks5://127.0.0.1:1"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("https_proxy");
  }
}
