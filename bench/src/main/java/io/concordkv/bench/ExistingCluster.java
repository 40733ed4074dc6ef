package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.bench.process.LoopThread;
import io.concordkv.bench.process.ScrapedMetrics;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.TlsContext;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// A running cluster of ConcordKV or etcd that belongs to the user. The load program writes only
/// below a new random prefix, and deletes only that prefix. It changes no member, leader or user.
final class ExistingCluster implements MeasuredCluster {
  private static final int CALL_SECONDS = 30;

  /// @param user `NAME:PASSWORD`, or empty for calls without a login
  record Address(String name, List<URI> endpoints, TlsSettings tls, String user) {
    /// Reads the variables whose names start with `stem`. Empty without endpoints.
    static Optional<Address> from(Map<String, String> environment, String name, String stem) {
      UnaryOperator<String> value = suffix -> environment.getOrDefault(stem + suffix, "");
      if (value.apply("ENDPOINTS").isEmpty()) {
        return Optional.empty();
      }
      var endpoints =
          Stream.of(value.apply("ENDPOINTS").split(",", -1)).map(url -> parse(stem, url)).toList();
      var tls =
          TlsSettings.DEFAULT
              .withAuthorities(value.apply("CACERT"))
              .withCertificate(value.apply("CERT"), value.apply("KEY"));
      if (!tls.equals(TlsSettings.DEFAULT)
          && endpoints.stream().anyMatch(url -> url.getScheme().equals("http"))) {
        throw new IllegalArgumentException(
            "certificates need TLS: start each URL in " + stem + "ENDPOINTS with https://");
      }
      var user = value.apply("USER");
      if (!user.isEmpty() && !user.contains(":")) {
        throw new IllegalArgumentException(stem + "USER must have the form NAME:PASSWORD");
      }
      return Optional.of(new Address(name, endpoints, tls, user));
    }

    private static URI parse(String stem, String text) {
      try {
        var url = new URI(text);
        if (text.matches("https?://.*") && url.getHost() != null && url.getPort() > 0) {
          return url;
        }
      } catch (URISyntaxException malformed) {
        // reported below
      }
      throw new IllegalArgumentException(
          stem + "ENDPOINTS must list URLs such as https://host:2379, not '" + text + "'");
    }
  }

  private final Address address;
  private final String prefix;

  private ExistingCluster(Address address, String prefix) {
    this.address = address;
    this.prefix = prefix;
  }

  /// Chooses a prefix below `parent`, and checks at each endpoint that it has no keys.
  static ExistingCluster open(Address address, String parent) {
    var run = HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
    var cluster = new ExistingCluster(address, parent + run + "/");
    var count =
        RangeRequest.newBuilder().setKey(cluster.first()).setRangeEnd(cluster.end()).setLimit(1);
    try (var channels = cluster.connect(1)) {
      for (int member = 0; member < channels.count(); member++) {
        if (kv(channels, member).range(count.build()).getCount() > 0) {
          throw new IllegalStateException(cluster.prefix + " has keys already: repeat the run");
        }
      }
      // It deletes nothing, but needs the permission to write.
      var _ = kv(channels, 0).deleteRange(cluster.deletion());
    } catch (StatusRuntimeException e) {
      throw new IllegalArgumentException(
          "cannot use %s at %s: %s%s. Check the endpoints, the certificates, and that the user may read and write %s"
              .formatted(
                  cluster.prefix,
                  address.endpoints,
                  e.getMessage(),
                  e.getCause() == null ? "" : " (" + e.getCause().getMessage() + ")",
                  parent),
          e);
    }
    return cluster;
  }

  @Override
  public String name() {
    return address.name;
  }

  @Override
  public String prefix() {
    return prefix;
  }

  /// Each call logs in again, since a token can expire during a run.
  @Override
  public ClientChannels connect(int clients) {
    return connect(clients, address.user.isEmpty() ? "" : logIn());
  }

  private ClientChannels connect(int clients, String token) {
    return new ClientChannels(
        address.endpoints,
        clients,
        host -> TlsContext.client(address.tls, host, true, System.err::println),
        token);
  }

  private String logIn() {
    var user = address.user.split(":", 2);
    try (var channels = connect(1, "")) {
      return AuthGrpc.newBlockingStub(channels.get(0))
          .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
          .authenticate(
              AuthenticateRequest.newBuilder().setName(user[0]).setPassword(user[1]).build())
          .getToken();
    }
  }

  @Override
  public List<Long> processIds() {
    return List.of();
  }

  @Override
  public List<ScrapedMetrics> metrics() {
    return address.endpoints.stream().map(url -> ScrapedMetrics.read(url, address.tls)).toList();
  }

  @Override
  public Optional<LoopThread> loop(int member) {
    return Optional.empty();
  }

  /// Deletes the keys of this run, through the first member that serves.
  @Override
  public void close() {
    var failure = "";
    for (var endpoint : address.endpoints) {
      var one = new Address(address.name, List.of(endpoint), address.tls, address.user);
      try (var channels = new ExistingCluster(one, prefix).connect(1)) {
        long deleted = kv(channels, 0).deleteRange(deletion()).getDeleted();
        System.err.println(name() + ": deleted " + deleted + " keys below " + prefix);
        return;
      } catch (StatusRuntimeException e) {
        failure = e.getMessage();
      }
    }
    throw new IllegalStateException(
        "%s still has the keys of this run (%s). Delete them: concord del --prefix %s"
            .formatted(name(), failure, prefix));
  }

  private DeleteRangeRequest deletion() {
    return DeleteRangeRequest.newBuilder().setKey(first()).setRangeEnd(end()).build();
  }

  private ByteString first() {
    return ByteString.copyFromUtf8(prefix);
  }

  /// The prefix ends with a slash, and `0` is the next character.
  private ByteString end() {
    return ByteString.copyFromUtf8(prefix.substring(0, prefix.length() - 1) + "0");
  }

  private static KVGrpc.KVBlockingStub kv(ClientChannels channels, int member) {
    return KVGrpc.newBlockingStub(channels.get(member))
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }
}
