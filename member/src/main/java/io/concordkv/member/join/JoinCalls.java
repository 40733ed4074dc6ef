package io.concordkv.member.join;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.text.NetworkUrl;
import io.concordkv.client.internal.failure.ConnectFailure;
import io.concordkv.member.options.JoinOptions;
import io.concordkv.node.join.JoinMessage;
import io.concordkv.tls.TlsException;
import io.concordkv.tls.context.TlsContext;
import io.concordkv.tls.context.TlsFailure;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Sends join requests to peer ports. Thread-safe.
public final class JoinCalls {
  private static final String DENIED = "it has another join secret";
  private static final int REPETITIONS = 5;
  private static final Duration REPETITION_PAUSE = Duration.ofMillis(20);

  private final JoinOptions options;
  private final JoinSeal seal;
  private final Map<String, TlsContext> contexts = new ConcurrentSkipListMap<>();

  /// The last failure of each URL that has not responded to its last request.
  private final Map<String, String> failures = new ConcurrentSkipListMap<>();

  public JoinCalls(JoinOptions options) {
    this.options = options;
    seal = new JoinSeal(options.secret());
  }

  /// Blocks, and returns the responses from all addresses of the host in `url`.
  public List<JoinMessage> send(String url, JoinMessage request) {
    var responses = new ArrayList<JoinMessage>();
    try {
      var parsed = NetworkUrl.parse(url);
      for (var host : InetAddress.getAllByName(parsed.host())) {
        try {
          var response = send(parsed, host, request);
          for (int i = 0; i < REPETITIONS && response.equals(JoinPort.NOT_YET); i++) {
            Thread.sleep(REPETITION_PAUSE);
            response = send(parsed, host, request);
          }
          responses.add(response);
        } catch (IOException | IllegalArgumentException | TlsException e) {
          failures.put(url, reason(e));
        }
      }
    } catch (UnknownHostException e) {
      failures.put(url, reason(e));
    } catch (IllegalArgumentException e) {
      failures.put(url, "unknown host");
    } catch (InterruptedException e) {
      throw interrupted();
    }
    if (!responses.isEmpty()) {
      failures.remove(url);
    }
    return responses;
  }

  private JoinMessage send(NetworkUrl url, InetAddress host, JoinMessage request)
      throws IOException, InterruptedException {
    var path = seal.path(request);
    var address = new InetSocketAddress(host, url.port());
    var text = PeerPages.read(options.wire(), address, tls(url), path).json();
    var response = seal.response(path, text);
    if (response == null) {
      throw new IOException(text.equals(JoinSeal.DENIED) ? DENIED : "it runs without --join");
    }
    return response;
  }

  private @Nullable TlsContext tls(NetworkUrl url) {
    return url.scheme().equals("https")
        ? contexts.computeIfAbsent(
            url.host(), host -> TlsContext.client(options.dialing(), host, true, _ -> {}))
        : null;
  }

  private static String reason(Exception failure) {
    var unconnected = ConnectFailure.of(failure);
    if (unconnected != null) {
      return unconnected.text();
    }
    return failure.getMessage() == null ? failure.toString() : TlsFailure.reason(failure);
  }

  /// Whether a process has rejected the secret.
  boolean isDenied() {
    return failures.containsValue(DENIED);
  }

  /// A suffix for a message, with the URLs that do not respond. It is empty if all respond.
  public String failures() {
    return failures.isEmpty()
        ? ""
        : failures.entrySet().stream()
            .map(each -> each.getKey() + ": " + each.getValue())
            .collect(Collectors.joining("; ", " (", ")"));
  }

  public static void pause(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      throw interrupted();
    }
  }

  static ConcordException interrupted() {
    Thread.currentThread().interrupt();
    return new ConcordException(ErrorCode.STOPPED, "interrupted while asking the members");
  }
}
