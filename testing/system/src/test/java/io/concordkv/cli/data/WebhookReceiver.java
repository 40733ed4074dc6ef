package io.concordkv.cli.data;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.rows.RowFields;
import io.concordkv.client.ConcordClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.ToIntBiFunction;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// Checks the signatures of a sink, and applies its changes in the order of their arrival.
final class WebhookReceiver implements AutoCloseable {
  static final String SECRET = "whsec_" + Base64.getEncoder().encodeToString(new byte[32]);

  final Map<String, String> state = new ConcurrentHashMap<>();
  final Queue<String> bodies = new ConcurrentLinkedQueue<>();
  final List<Long> resets = new CopyOnWriteArrayList<>();
  final List<String> refusedIds = new CopyOnWriteArrayList<>();
  volatile boolean down;
  volatile int maxBytes = Integer.MAX_VALUE;

  /// Runs before the changes of a request are stored. Any other result than 0 is the status of a
  /// refusal.
  volatile ToIntBiFunction<HttpExchange, String> gate = (_, _) -> 0;

  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

  WebhookReceiver() throws IOException {
    server.createContext("/changes", this::receive);
    server.setExecutor(Thread::startVirtualThread);
    server.start();
  }

  /// The first example of the manual, for this receiver.
  String sinkFile() throws IOException {
    return example("yaml", 0).replace("8080", Integer.toString(server.getAddress().getPort()));
  }

  static String example(String language, int index) throws IOException {
    return Files.readString(DataServer.ROOT.resolve("docs/develop/sinks.md"))
        .split("```" + language + "\n", -1)[index + 1]
        .split("```", -1)[0];
  }

  static Map<String, String> scan(ConcordClient client) {
    return client.kv().scanPrefix("order/").stream()
        .collect(
            Collectors.toMap(
                pair -> pair.getKey().toStringUtf8(), pair -> pair.getValue().toStringUtf8()));
  }

  private void receive(HttpExchange exchange) throws IOException {
    try (exchange) {
      var body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
      var headers = exchange.getRequestHeaders();
      var mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(new byte[32], "HmacSHA256"));
      var signed =
          String.join(
              ".", headers.getFirst("webhook-id"), headers.getFirst("webhook-timestamp"), body);
      if (down
          || !("v1,"
                  + Base64.getEncoder()
                      .encodeToString(mac.doFinal(signed.getBytes(StandardCharsets.UTF_8))))
              .equals(headers.getFirst("webhook-signature"))) {
        refusedIds.add(headers.getFirst("webhook-id"));
        exchange.sendResponseHeaders(503, -1);
        return;
      }
      int refusal = body.length() > maxBytes ? 413 : gate.applyAsInt(exchange, body);
      if (refusal == 0) {
        store(body);
      }
      exchange.sendResponseHeaders(refusal == 0 ? 204 : refusal, -1);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  synchronized void store(String body) {
    bodies.add(body);
    for (var change : RowFields.JSON.readTree(body).path("data")) {
      switch (change.path("kind").asString()) {
        case "reset" -> {
          state.clear();
          resets.add(change.path("revision").asLong());
        }
        case "delete" -> state.remove(change.path("key").asString());
        default -> state.put(change.path("key").asString(), change.path("value").asString());
      }
    }
  }

  void awaitEqual(ConcordClient client) {
    var expected = scan(client);
    Eventually.holds(
        "the receiver has all keys", DataServer.PATIENCE, () -> state.equals(expected));
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
