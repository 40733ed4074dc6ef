package io.concordkv.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.concordkv.base.Bytes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// An S3 server on loopback with the bucket `bucket`, and a switch for each known deviation of real
/// servers. The bucket is in the path, or at the start of the host name.
final class FakeS3Server implements AutoCloseable {
  enum Deviation {
    /// A truncated page has no continuation token.
    NO_TOKENS,
    IGNORES_TOKENS,
    IGNORES_START_AFTER,
    IGNORES_MARKER,
    /// A listing ends after its first page, and does not say so.
    NEVER_TRUNCATED,
    /// Every other page is empty.
    EMPTY_PAGES,
    /// Listings lack an object during its first 1.5 s.
    DELAYED_LISTINGS,
    NOT_FOUND_ON_DELETE,
    VIRTUAL_HOSTS_ONLY,
    /// A deletion adds a marker.
    VERSIONING
  }

  private static final long DELAY_NANOS = Duration.ofMillis(1500).toNanos();

  private record Stored(Bytes content, long writtenNanos) {
    String entityTag() {
      return "\"" + content.hashCode() + "\"";
    }
  }

  private record Response(int status, Bytes body) {
    Response(int status, String text) {
      this(status, Bytes.of(text));
    }
  }

  private record Refusal(Predicate<String> request, Response response) {}

  private final HttpServer server;
  private final TreeMap<String, Stored> objects = new TreeMap<>();
  private final Set<Deviation> deviations = EnumSet.noneOf(Deviation.class);
  private int pageKeys = 1000;
  private int conditionStatus;
  private @Nullable Refusal refusal;
  private @Nullable String rival;
  private Headers writeHeaders = new Headers();

  FakeS3Server() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::handle);
    server.start();
  }

  int port() {
    return server.getAddress().getPort();
  }

  String url(String prefix) {
    return "s3://bucket/" + prefix + "?endpoint=http://127.0.0.1:" + port();
  }

  /// Replaces the page size, the deviations and the refusal.
  synchronized FakeS3Server behave(int pageKeys, Deviation... wanted) {
    this.pageKeys = pageKeys;
    deviations.clear();
    deviations.addAll(List.of(wanted));
    refusal = null;
    return this;
  }

  /// @param request gets the method and the key, such as `GET a/b`
  synchronized void refuse(Predicate<String> request, int status, String code, String message) {
    refusal = new Refusal(request, error(status, code, message));
  }

  /// Responds to all requests like a server that is not S3.
  synchronized void respondWith(int status, String body) {
    refusal = new Refusal(_ -> true, new Response(status, body));
  }

  synchronized void throttle(Duration time) {
    long start = System.nanoTime();
    refuse(
        _ -> System.nanoTime() - start < time.toNanos(),
        503,
        "SlowDown",
        "Please reduce your request rate.");
  }

  /// Responds with this status to each write with a condition.
  synchronized FakeS3Server refuseConditions(int status) {
    conditionStatus = status;
    return this;
  }

  /// Lets another writer win the race against the next write.
  synchronized void writeBeforeNextPut(String text) {
    rival = text;
  }

  synchronized void put(String key, String text) {
    objects.put(key, new Stored(Bytes.of(text), System.nanoTime()));
  }

  /// A header of the last write.
  synchronized @Nullable String writeHeader(String name) {
    return writeHeaders.getFirst(name);
  }

  synchronized List<String> keys() {
    return List.copyOf(objects.keySet());
  }

  synchronized void clear() {
    objects.clear();
  }

  private void handle(HttpExchange call) throws IOException {
    try (call) {
      var response = respond(call, call.getRequestBody().readAllBytes());
      // On a reused connection, the separate write of the body would wait for a delayed ACK.
      call.getResponseHeaders().add("Connection", "close");
      int length = response.body.length();
      call.sendResponseHeaders(response.status, length == 0 ? -1 : length);
      call.getResponseBody().write(response.body.toArray());
    }
  }

  private synchronized Response respond(HttpExchange call, byte[] body) {
    boolean virtual = call.getRequestHeaders().getFirst("Host").startsWith("bucket.");
    var path = call.getRequestURI().getPath();
    var key = path.replaceFirst(virtual ? "^/" : "^/bucket/?", "");
    var method = call.getRequestMethod();
    if (!virtual && deviations.contains(Deviation.VIRTUAL_HOSTS_ONLY)) {
      return error(403, "SecondLevelDomainForbidden", "Use the third level domain.");
    } else if (!virtual && key.equals(path)) {
      return error(404, "NoSuchBucket", "The specified bucket does not exist");
    } else if (refusal != null && refusal.request.test(method + " " + key)) {
      return refusal.response;
    }
    return switch (method) {
      case "PUT" -> write(call, key, body);
      case "DELETE" -> delete(call, key);
      default -> key.isEmpty() ? list(query(call)) : read(call, key);
    };
  }

  private Response write(HttpExchange call, String key, byte[] body) {
    writeHeaders = call.getRequestHeaders();
    if (rival != null) {
      put(key, rival);
      rival = null;
    }
    var stored = objects.get(key);
    var match = call.getRequestHeaders().getFirst("If-Match");
    boolean creates = call.getRequestHeaders().containsKey("If-None-Match");
    if (conditionStatus != 0 && (creates || match != null)) {
      return new Response(conditionStatus, "");
    } else if (stored == null
        ? match != null
        : creates
            || !stored.entityTag().equals(Objects.requireNonNullElse(match, stored.entityTag()))) {
      return error(412, "PreconditionFailed", "A condition did not hold");
    }
    objects.put(key, new Stored(Bytes.wrap(body), System.nanoTime()));
    return new Response(200, "");
  }

  private Response delete(HttpExchange call, String key) {
    if (objects.remove(key) == null && deviations.contains(Deviation.NOT_FOUND_ON_DELETE)) {
      return noSuchKey();
    } else if (deviations.contains(Deviation.VERSIONING)) {
      call.getResponseHeaders().add("x-amz-delete-marker", "true");
    }
    return new Response(204, "");
  }

  private Response read(HttpExchange call, String key) {
    var stored = objects.get(key);
    if (stored == null) {
      return noSuchKey();
    }
    call.getResponseHeaders().add("ETag", stored.entityTag());
    var range = call.getRequestHeaders().getFirst("Range");
    if (range == null) {
      return new Response(200, stored.content);
    }
    var bounds = range.split("[=-]", -1);
    int from = Integer.parseInt(bounds[1]);
    int to = Math.min(Integer.parseInt(bounds[2]) + 1, stored.content.length());
    return from >= to
        ? error(416, "InvalidRange", "The range is not satisfiable")
        : new Response(206, stored.content.slice(from, to));
  }

  /// A token is the last key after a letter that tells whether the next page is empty.
  private Response list(Map<String, String> query) {
    var token = parameter(query, "continuation-token", Deviation.IGNORES_TOKENS);
    var after =
        !token.isEmpty()
            ? token.substring(1)
            : parameter(query, "start-after", Deviation.IGNORES_START_AFTER)
                + parameter(query, "marker", Deviation.IGNORES_MARKER);
    long delay = deviations.contains(Deviation.DELAYED_LISTINGS) ? DELAY_NANOS : 0;
    var keys =
        objects.tailMap(after, false).entrySet().stream()
            .filter(each -> each.getKey().startsWith(query.getOrDefault("prefix", "")))
            .filter(each -> System.nanoTime() - each.getValue().writtenNanos >= delay)
            .map(Map.Entry::getKey)
            .toList();
    boolean empty = deviations.contains(Deviation.EMPTY_PAGES) && !token.startsWith("f");
    var page = keys.subList(0, empty ? 0 : Math.min(pageKeys, keys.size()));
    boolean truncated =
        page.size() < keys.size() && !deviations.contains(Deviation.NEVER_TRUNCATED);
    var next =
        truncated && !deviations.contains(Deviation.NO_TOKENS)
            ? element("NextContinuationToken", empty ? "f" + after : "e" + page.getLast())
            : "";
    var contents =
        page.stream()
            .map(key -> element("Contents", element("Key", key)))
            .collect(Collectors.joining());
    return new Response(
        200, element("ListBucketResult", element("IsTruncated", truncated) + next + contents));
  }

  private String parameter(Map<String, String> query, String name, Deviation ignoring) {
    return deviations.contains(ignoring) ? "" : query.getOrDefault(name, "");
  }

  private static Map<String, String> query(HttpExchange call) {
    var query = new HashMap<String, String>();
    for (var pair : Objects.toString(call.getRequestURI().getRawQuery(), "").split("&", -1)) {
      var halves = pair.split("=", 2);
      query.put(halves[0], halves.length == 1 ? "" : URLDecoder.decode(halves[1], UTF_8));
    }
    return query;
  }

  private static Response noSuchKey() {
    return error(404, "NoSuchKey", "The specified key does not exist.");
  }

  private static Response error(int status, String code, String message) {
    return new Response(
        status, element("Error", element("Code", code) + element("Message", message)));
  }

  private static String element(String name, Object content) {
    return "<" + name + ">" + content + "</" + name + ">";
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
