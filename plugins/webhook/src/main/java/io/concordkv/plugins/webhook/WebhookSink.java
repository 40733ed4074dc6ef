package io.concordkv.plugins.webhook;

import io.concordkv.plugin.ChangeSink;
import io.concordkv.plugin.DeliveryException;
import io.concordkv.plugin.DeliveryException.Kind;
import io.concordkv.plugin.HttpRoute;
import io.concordkv.plugin.SinkChange;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.SSLContext;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/// Sends each list of changes as one request. Only a status 2xx counts; redirects are not followed.
final class WebhookSink implements ChangeSink {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String HMAC = "HmacSHA256";
  private static final JsonFactory JSON = new JsonFactory();

  private final HttpRoute route;
  private final HttpRequest.Builder target;
  private final SecretKeySpec secret;
  private final HttpClient client;

  /// The changes of the last failed request. Their next request has the same id.
  private List<SinkChange> failed = List.of();

  private String id = "";

  WebhookSink(HttpRoute route, byte[] secret, SSLContext tls) {
    this.route = route;
    target = route.request().timeout(TIMEOUT).header("Content-Type", "application/json");
    this.secret = new SecretKeySpec(secret, HMAC);
    client = route.client().version(HttpClient.Version.HTTP_1_1).sslContext(tls).build();
  }

  @Override
  public String receiver() {
    return target.copy().build().uri().toString();
  }

  @Override
  public void deliver(List<SinkChange> changes)
      throws IOException, InterruptedException, GeneralSecurityException {
    id = changes.equals(failed) ? id : "msg_" + UUID.randomUUID();
    failed = List.copyOf(changes);
    var body = body(changes);
    var seconds = Long.toString(Instant.now().getEpochSecond());
    var mac = Mac.getInstance(HMAC);
    mac.init(secret);
    mac.update((id + "." + seconds + ".").getBytes(StandardCharsets.UTF_8));
    var request =
        target
            .copy()
            .header("webhook-id", id)
            .header("webhook-timestamp", seconds)
            .header(
                "webhook-signature", "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body)))
            .POST(HttpRequest.BodyPublishers.ofByteArray(body));
    check(send(request.build()));
    failed = List.of();
  }

  private HttpResponse<?> send(HttpRequest request) throws IOException, InterruptedException {
    try {
      return client.send(request, HttpResponse.BodyHandlers.discarding());
    } catch (ConnectException e) {
      throw new DeliveryException(
          Kind.UNAVAILABLE, route.explain("cannot connect to the receiver: " + e));
    } catch (IOException e) {
      throw route.note().isEmpty() ? e : new IOException(route.explain(reason(e)), e);
    }
  }

  /// The JDK's client wraps the failure of a tunnel in several plain exceptions.
  private static String reason(IOException failure) {
    return failure.toString().replace(IOException.class.getName() + ": ", "");
  }

  private void check(HttpResponse<?> answer) throws IOException {
    int status = answer.statusCode();
    if (status / 100 == 2) {
      return;
    }
    var text = route.explain("the receiver responded with the status " + status);
    var pause =
        answer.headers().firstValue("Retry-After").map(WebhookSink::pause).orElse(Duration.ZERO);
    throw switch (status) {
      case 410 -> new DeliveryException(Kind.GONE, text);
      case 413 -> new DeliveryException(Kind.TOO_LARGE, text, pause);
      case 429, 503 -> new DeliveryException(Kind.UNAVAILABLE, text, pause);
      default ->
          pause.isPositive()
              ? new DeliveryException(Kind.UNAVAILABLE, text, pause)
              : new IOException(text);
    };
  }

  /// The header has seconds or a date.
  private static Duration pause(String text) {
    try {
      return text.matches("[0-9]{1,15}")
          ? Duration.ofSeconds(Long.parseLong(text))
          : Duration.between(
              Instant.now(), DateTimeFormatter.RFC_1123_DATE_TIME.parse(text, Instant::from));
    } catch (DateTimeException _) {
      return Duration.ZERO;
    }
  }

  private static byte[] body(List<SinkChange> changes) {
    var body = new ByteArrayOutputStream();
    try (var json = JSON.createGenerator(ObjectWriteContext.empty(), body)) {
      json.writeStartObject()
          .writeStringProperty("type", "keys.changed")
          .writeArrayPropertyStart("data");
      for (var change : changes) {
        json.writeStartObject()
            .writeStringProperty("id", change.id())
            .writeStringProperty("kind", change.kind().name().toLowerCase(Locale.ROOT))
            .writeStringProperty("keyspace", change.keyspace())
            .writeNumberProperty("revision", change.revision());
        write(json, "key", change.key());
        if (change.kind() == SinkChange.Kind.PUT) {
          write(json, "value", change.value());
        }
        json.writeEndObject();
      }
      json.writeEndArray().writeEndObject();
    }
    return body.toByteArray();
  }

  private static void write(JsonGenerator json, String name, byte[] bytes) {
    try {
      json.writeStringProperty(
          name, StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
    } catch (CharacterCodingException binary) {
      json.writeBinaryProperty(name + "_base64", bytes);
    }
  }

  @Override
  public void close() {
    client.shutdownNow();
  }
}
