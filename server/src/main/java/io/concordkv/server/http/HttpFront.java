package io.concordkv.server.http;

import io.concordkv.edge.feature.ServerFeature.HttpCalls;
import io.concordkv.edge.gateway.GatewayRequest;
import io.concordkv.edge.gateway.JsonGateway;
import io.concordkv.edge.wire.NetworkLimits;
import io.grpc.ServerMethodDefinition;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Checks the host and origin of an HTTP request, and passes it to the JSON gateway or to the other
/// paths.
public final class HttpFront {
  private static final String GATEWAY = "/v3/";
  private static final String OLD_GATEWAY = "/v3beta/";

  /// A browser reads a backslash as a slash, so a redirect with one could lead to another host.
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}\\\\]");

  private static final Pattern BAD_ESCAPE = Pattern.compile("%(?![0-9A-Fa-f]{2})");

  /// The path of a gRPC method. A browser sends such a call only after a permitting preflight, and
  /// its certificate would then prove a user.
  private static final Pattern GRPC_METHOD = Pattern.compile("/\\w+\\.[\\w.]+/\\w+");

  /// Serves the paths outside the gateway.
  public interface Paths {
    void answer(HttpMessage request, Consumer<HttpAnswer> then);
  }

  private final BrowserRules rules;
  private final @Nullable JsonGateway gateway;
  private final Paths paths;
  private final List<HttpCalls> features;

  /// @param gateway the JSON gateway, or null if only `paths` are served
  HttpFront(
      BrowserRules rules, @Nullable JsonGateway gateway, Paths paths, List<HttpCalls> features) {
    this.features = features;
    this.rules = rules;
    this.gateway = gateway;
    this.paths = paths;
  }

  /// Returns a front whose gateway adds a check to each method.
  public HttpFront guarded(UnaryOperator<ServerMethodDefinition<?, ?>> guard) {
    return gateway == null ? this : new HttpFront(rules, gateway.guarded(guard), paths, features);
  }

  /// Whether the path and the query of `uri` can be decoded.
  static boolean isValid(String uri) {
    return !BAD_ESCAPE.matcher(uri).find();
  }

  /// Whether the body of a request to `uri` is needed.
  boolean readsBody(String uri) {
    return gateway != null
        && (uri.startsWith(GATEWAY)
            || uri.startsWith(OLD_GATEWAY)
            || (isValid(uri) && featureAt(new QueryStringDecoder(uri).path()) != null));
  }

  /// Limit of the body of one request.
  long bodyLimitBytes() {
    return gateway == null ? NetworkLimits.HTTP_BODY_BYTES : gateway.bodyLimitBytes();
  }

  public void serve(HttpExchange exchange) {
    var request = exchange.request();
    var host = host(request.headers().get(HttpHeaderNames.HOST, ""));
    if (!exchange.secure() && !rules.permitsHost(host)) {
      exchange.answer(HttpAnswer.error(421, unknownHost(host)));
      return;
    }
    var uri = request.uri();
    var path = new QueryStringDecoder(uri).path();
    if (path.startsWith(OLD_GATEWAY)) {
      path = GATEWAY + path.substring(OLD_GATEWAY.length());
    }
    boolean ofEtcd =
        !JsonGateway.isOwn(path)
            && featureAt(path) == null
            && !path.startsWith(ConsoleFiles.PATH)
            && request.parameter("keyspace").isEmpty();
    var origin = rules.allowedOrigin(request.headers().get(HttpHeaderNames.ORIGIN, ""), ofEtcd);
    if (!origin.isEmpty() && !GRPC_METHOD.matcher(path).matches()) {
      exchange.header("Access-Control-Allow-Origin", origin);
      exchange.header("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE");
      exchange.header(
          "Access-Control-Allow-Headers",
          BrowserRules.allowedHeaders(
              origin, request.headers().get(HttpHeaderNames.ACCESS_CONTROL_REQUEST_HEADERS, "")));
      // Pages read the name of an error from its header.
      exchange.header("Access-Control-Expose-Headers", "*");
    }
    var method = request.method().name();
    if (method.equals("OPTIONS")) {
      exchange.answer(HttpAnswer.empty());
      return;
    }
    var clean = clean(path);
    if (gateway != null && (clean + "/").equals(GATEWAY)) {
      clean = GATEWAY;
    }
    if (!clean.equals(path)) {
      int query = uri.indexOf('?');
      var location =
          CONTROL
              .matcher(clean)
              .replaceAll(each -> "%%%02X".formatted((int) each.group().charAt(0)));
      exchange.answer(redirect(method, query < 0 ? location : location + uri.substring(query)));
    } else if (gateway == null || !(path.startsWith(GATEWAY) || featureAt(path) != null)) {
      paths.answer(request, exchange::answer);
    } else {
      var refusal =
          origin.isEmpty() ? rules.refusal(request.headers(), host, exchange.secure()) : null;
      if (refusal == null) {
        call(exchange, gateway, path);
      } else {
        exchange.answer(refusal);
      }
    }
  }

  private @Nullable HttpCalls featureAt(String path) {
    return features.stream().filter(each -> each.has(path)).findFirst().orElse(null);
  }

  private void call(HttpExchange exchange, JsonGateway gateway, String path) {
    var request = exchange.request();
    if (!JsonGateway.acceptsQuery(path, request.query().parameters(), exchange)) {
      return;
    }
    var method = request.method().name();
    var call = new GatewayRequest(method, path, request.headers().entries(), exchange.connection());
    var feature = featureAt(path);
    if (feature != null) {
      feature.serve(gateway, call, request.body().sharedArray(), exchange);
    } else if (WebSocketCall.isRequested(request.headers())) {
      exchange.upgrade(gateway, path);
    } else {
      gateway.serve(call, request.body().sharedArray(), exchange);
    }
  }

  /// The name in a `Host` header, without the port.
  private static String host(String header) {
    int port = header.lastIndexOf(':');
    boolean hasPort = port > header.lastIndexOf(']');
    var name = hasPort ? header.substring(0, port) : header;
    return hasPort && name.startsWith("[") ? name.substring(1, name.length() - 1) : name;
  }

  /// Removes empty and relative elements, as a server in Go does.
  private static String clean(String path) {
    var elements = new ArrayDeque<String>();
    for (var element : path.split("/")) {
      if (element.equals("..")) {
        elements.pollLast();
      } else if (!element.isEmpty() && !element.equals(".")) {
        elements.addLast(element);
      }
    }
    var clean = "/" + String.join("/", elements);
    return path.endsWith("/") && !elements.isEmpty() ? clean + "/" : clean;
  }

  static HttpAnswer redirect(String method, String location) {
    Map<String, String> headers = new TreeMap<>();
    headers.put("Location", location);
    if (!method.equals("GET") && !method.equals("HEAD")) {
      return HttpAnswer.of(307, "", headers);
    }
    headers.put("Content-Type", "text/html; charset=utf-8");
    var link =
        location
            .replace("&", "&amp;")
            .replace("<", "&lt;")
            .replace(">", "&gt;")
            .replace("\"", "&#34;")
            .replace("'", "&#39;");
    return HttpAnswer.of(307, "<a href=\"" + link + "\">Temporary Redirect</a>.\n\n", headers);
  }

  private static String unknownHost(String host) {
    return """

    etcd received your request, but the Host header was unrecognized.

    To fix this, choose one of the following options:
    - Enable TLS, then any HTTPS request will be allowed.
    - Add the hostname you want to use to the whitelist in settings.
      - e.g. etcd --host-whitelist "%s"

    This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).
    """
        .formatted(host);
  }
}
