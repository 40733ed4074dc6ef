package io.concordkv.cli.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.testkit.ForwardProxy;
import io.concordkv.tls.context.IssuedCertificate;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A member's traces and a sink's requests pass proxies with a login. They need processes, which
/// read the variables. Only the proxies know the names of the targets.
final class OutgoingProxyIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path directory;
  private final List<ServerUnderTest> processes = new ArrayList<>();
  private final List<Headers> received = new CopyOnWriteArrayList<>();

  @AfterEach
  void stop() {
    processes.forEach(ServerUnderTest::kill);
  }

  private ServerUnderTest start(ForwardProxy proxy, String... arguments) {
    proxy.requireLogin("ann:hidden");
    proxy.refuseWith(403);
    var variables =
        List.of("NO_PROXY=other.test", "HTTPS_PROXY=http://ann:hidden@" + proxy.address());
    var log = directory.resolve(arguments[0] + ".log");
    processes.add(ServerUnderTest.start(log, variables, List.of(arguments)));
    return processes.getLast();
  }

  private static void awaitRefusal(ServerUnderTest process, ForwardProxy proxy) {
    var note = "the proxy " + proxy.address() + " (from HTTPS_PROXY)";
    Eventually.holds("an error with the proxy", PATIENCE, () -> process.output().contains(note));
    assertThat(process.output()).contains("403").doesNotContain("hidden", "not a known variable");
    proxy.refuseWith(0);
  }

  @Test
  void an_error_names_the_proxy_and_the_data_passes_once_it_permits_that() throws Exception {
    var ports = LoopbackPorts.free(2);
    var url = "http://127.0.0.1:" + ports.getFirst();
    var collector = new SpanCollector(true);
    var receiver = receiver();
    try (var forTraces = new ForwardProxy(collector.port());
        var forSink = new ForwardProxy(receiver.getAddress().getPort())) {
      var member =
          start(
              forTraces,
              "server",
              "--data-dir=" + directory.resolve("data"),
              "--listen-client-urls=" + url,
              "--listen-peer-urls=http://127.0.0.1:" + ports.getLast(),
              "--enable-distributed-tracing",
              "--distributed-tracing-sampling-rate=1000000",
              "--distributed-tracing-address=otel_1.test:4317");
      member.awaitReady(PATIENCE);
      // The lease of the sink causes calls, and so spans, for as long as the test needs them.
      var sink = start(forSink, "sink", "run", sinkFile(), "--ttl=3", "--endpoints=" + url);
      awaitRefusal(member, forTraces);
      awaitRefusal(sink, forSink);

      Eventually.holds("a request", PATIENCE, () -> !received.isEmpty());
      Eventually.holds("a span", PATIENCE, () -> !collector.spans().isEmpty());
      assertThat(forTraces.requests()).containsOnly("CONNECT otel_1.test:4317");
      assertThat(forSink.requests()).containsOnly("CONNECT shop.test:443");
      assertThat(received).noneMatch(headers -> headers.containsKey("Proxy-Authorization"));
    } finally {
      collector.stop();
      receiver.stop(0);
    }
  }

  private String sinkFile() throws IOException {
    return Files.writeString(
            directory.resolve("sink.yaml"),
            """
            name: orders
            plugin: webhook
            settings: {url: "https://shop.test/changes", secret: "%s", ca-file: "%s"}
            """
                .formatted(
                    Base64.getEncoder().encodeToString(new byte[32]), directory.resolve("ca.pem")))
        .toString();
  }

  private HttpsServer receiver() throws Exception {
    var now = Instant.now();
    var issued =
        IssuedCertificate.issue(
            new IssuedCertificate.Request(
                "shop",
                "test",
                List.of("shop.test"),
                now.minusSeconds(60),
                now.plusSeconds(3600),
                true),
            null);
    Files.writeString(directory.resolve("ca.pem"), issued.pem());
    var store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry(
        "shop",
        issued.keys().getPrivate(),
        new char[1],
        new X509Certificate[] {issued.certificate()});
    var keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[1]);
    var tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    var server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            received.add(exchange.getRequestHeaders());
            exchange.sendResponseHeaders(204, -1);
          }
        });
    server.start();
    return server;
  }
}
