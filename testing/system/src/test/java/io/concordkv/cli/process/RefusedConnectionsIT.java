package io.concordkv.cli.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.concordkv.cli.Eventually;
import io.concordkv.cli.config.ServerSettings;
import io.concordkv.cli.options.ServerOptions;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.tls.TlsContext;
import io.concordkv.tls.TlsSettings;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Connections with each kind of wrong certificate, and of another protocol, to the ports of three
/// members in this process. Each is refused, the log names its address and the reason, and the
/// cluster continues.
final class RefusedConnectionsIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int PATIENCE_MILLIS = 60_000;
  private static final String[] HOSTS = {"localhost", "127.0.0.1"};

  /// The length of `HTTP/1.1 200`.
  private static final int ANSWER_BYTES = 12;

  /// The type of the first frame of an HTTP/2 connection.
  private static final byte HTTP_2_SETTINGS = 4;

  /// The start of an HTTP/2 connection, with empty settings.
  private static final byte[] HTTP_2 =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(US_ASCII);

  /// The first message of a client that supports TLS 1.1 and no later version.
  private static final byte[] TLS_1_1 =
      HexFormat.of()
          .parseHex("16030100310100002d0302" + "5a".repeat(32) + "000006c013c014002f0100");

  private @TempDir Path directory;
  private final List<RunningServer> servers = new ArrayList<>();
  private final Log log = new Log();

  /// The log lines of all members.
  private static final class Log extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final List<String> lines = new CopyOnWriteArrayList<>();
    private final Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);

    @Override
    protected void append(ILoggingEvent event) {
      lines.add(event.getFormattedMessage());
    }

    void open() {
      start();
      root.addAppender(this);
    }

    /// Waits for a line that contains both texts.
    void says(String address, String reason) {
      Eventually.holds(
          address + " " + reason + " in the log:\n" + String.join("\n", lines),
          LIMIT,
          () -> lines.stream().anyMatch(line -> line.contains(address) && line.contains(reason)));
    }

    @Override
    public void close() {
      root.detachAppender(this);
    }
  }

  /// The ports of the members: first all for clients, then all for members.
  private final List<Integer> ports = LoopbackPorts.free(6);

  private TestAuthority files;

  private static RunningServer open(List<String> flags) {
    var options = ServerOptions.of(ServerSettings.of(flags, Map.of(), List.of("ETCD_")), "data");
    return RunningServer.start(
        options,
        failure -> LoggerFactory.getLogger(RefusedConnectionsIT.class).error("stopped", failure),
        _ -> {});
  }

  private List<String> flags(int index, String wire) {
    var members =
        IntStream.range(0, 3)
            .mapToObj(i -> "n" + i + "=https://127.0.0.1:" + ports.get(3 + i))
            .collect(Collectors.joining(","));
    return List.of(
        "--name=n" + index,
        "--data-dir=" + directory.resolve("n" + index),
        "--peer-transport=" + wire,
        "--listen-client-urls=https://127.0.0.1:" + ports.get(index),
        "--listen-peer-urls=https://127.0.0.1:" + ports.get(3 + index),
        "--initial-cluster=" + members,
        "--cert-file=" + files.path("member" + index + ".pem"),
        "--key-file=" + files.path("member" + index + ".key"),
        "--trusted-ca-file=" + files.path("authority.pem"),
        "--client-crl-file=" + files.path("revoked.crl"),
        "--client-cert-allowed-hostname=localhost",
        "--peer-cert-file=" + files.path("member" + index + ".pem"),
        "--peer-key-file=" + files.path("member" + index + ".key"),
        "--peer-trusted-ca-file=" + files.path("authority.pem"),
        "--peer-crl-file=" + files.path("revoked.crl"),
        "--peer-cert-allowed-cn=member");
  }

  @BeforeEach
  void issue() throws Exception {
    log.open();
    files = new TestAuthority(directory);
    for (var name : List.of("member0", "member1", "member2", "good")) {
      files.issue(name, "member", HOSTS);
    }
    files.issue("expired", -5, "member", HOSTS);
    files.issue("future", 5, "member", HOSTS);
    files.ofAnotherAuthority("foreign", "member", HOSTS);
    files.signedByItself("self-signed", "member", HOSTS);
    files.issue("other-host", "member", "other.example");
    files.issue("other-name", "stranger", HOSTS);
    files.forServersOnly("server-only");
    files.revoke("revoked.crl", files.issue("revoked", "member", HOSTS));
  }

  @AfterEach
  void stop() {
    servers.forEach(RunningServer::close);
    log.close();
  }

  /// Sends a request and returns the first bytes of the answer.
  private static byte[] ask(Socket socket, byte[] request) {
    try (socket) {
      socket.setSoTimeout(PATIENCE_MILLIS);
      socket.getOutputStream().write(request);
      return socket.getInputStream().readNBytes(ANSWER_BYTES);
    } catch (IOException refused) {
      return new byte[0];
    }
  }

  private static boolean served(byte[] answer) {
    return answer.length == ANSWER_BYTES
        && (new String(answer, US_ASCII).equals("HTTP/1.1 200") || answer[3] == HTTP_2_SETTINGS);
  }

  /// Connects with this certificate and checks the result.
  ///
  /// @param reason part of the log line; empty: the connection is accepted
  private void check(TlsSettings certificate, int port, byte[] request, String reason)
      throws IOException {
    var tls = TlsContext.client(certificate, "", false, _ -> {}).java().getSocketFactory();
    check(tls.createSocket(InetAddress.getLoopbackAddress(), port), request, reason);
  }

  private void check(Socket socket, byte[] request, String reason) {
    var address = "127.0.0.1:" + socket.getLocalPort();
    boolean served = served(ask(socket, request));
    assertThat(served).as("%s, expected: %s", address, reason).isEqualTo(reason.isEmpty());
    if (!served) {
      log.says(address, reason);
    }
  }

  private void checkPort(int port, byte[] request, String otherHost, String otherName)
      throws IOException {
    check(files.client("good"), port, request, "");
    check(files.client("expired"), port, request, "expired on");
    check(files.client("future"), port, request, "is valid only from");
    check(files.client("foreign"), port, request, "signed by an unknown authority");
    check(files.client("self-signed"), port, request, "signed by itself");
    check(files.client("revoked"), port, request, "is revoked");
    check(files.client("server-only"), port, request, "needs the extended key usage clientAuth");
    check(files.client("other-host"), port, request, otherHost);
    check(files.client("other-name"), port, request, otherName);
    check(files.anonymous(), port, request, "has no certificate");
    var loopback = InetAddress.getLoopbackAddress();
    check(new Socket(loopback, port), request, "does not use TLS");
    check(new Socket(loopback, port), TLS_1_1, "TLSv1.1");
  }

  private ConcordClient client(int index) {
    return ConcordClient.open(
        ClientOptions.of("https://127.0.0.1:" + ports.get(index))
            .withCallTimeout(LIMIT)
            .withTls(files.client("good")));
  }

  private CountDownLatch start(int index, String wire) {
    var ready = new CountDownLatch(1);
    var server = open(flags(index, wire));
    servers.add(server);
    server.whenReady(ready::countDown);
    return ready;
  }

  private static void await(CountDownLatch ready) throws InterruptedException {
    assertThat(ready.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
  }

  @Test
  void wrong_certificates_are_refused_and_the_cluster_continues() throws Exception {
    checkCluster("tcp");
  }

  @Tag("long")
  @Test
  void members_that_use_grpc_refuse_wrong_certificates() throws Exception {
    checkCluster("grpc");
  }

  private void checkCluster(String wire) throws Exception {
    for (var ready : List.of(start(0, wire), start(1, wire), start(2, wire))) {
      await(ready);
    }
    checkPort(
        ports.get(0),
        "GET /health HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n".getBytes(US_ASCII),
        "must be for localhost",
        "");
    checkPort(
        ports.get(3),
        wire.equals("tcp") ? "GET /members HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(US_ASCII) : HTTP_2,
        "but the connection comes from 127.0.0.1",
        "its common name must be member");

    servers.removeLast().close();
    files.issue("member2", "member", "other.example");
    var joined = start(2, wire);
    log.says("127.0.0.1:" + ports.get(5), "is for other.example, not for 127.0.0.1");
    try (var writer = client(0)) {
      writer.kv().put("a", "without the third member");
    }
    assertThat(joined.getCount()).isEqualTo(1);
    files.issue("member2", "member", HOSTS);
    await(joined);
    try (var reader = client(2)) {
      assertThat(reader.kv().get("a").orElseThrow().getValue().toStringUtf8())
          .isEqualTo("without the third member");
    }
  }

  @Test
  void a_connection_with_tls_to_a_port_without_it_is_named() throws IOException {
    files.issue("plain", "member", HOSTS);
    for (var wire : List.of("tcp", "grpc")) {
      var free = LoopbackPorts.free(2);
      servers.add(
          open(
              List.of(
                  "--name=" + wire,
                  "--data-dir=" + directory.resolve(wire),
                  "--peer-transport=" + wire,
                  "--listen-client-urls=http://127.0.0.1:" + free.get(0),
                  "--listen-peer-urls=http://127.0.0.1:" + free.get(1),
                  "--initial-cluster=" + wire + "=http://127.0.0.1:" + free.get(1))));
      for (int port : free) {
        check(
            files.client("good"), port, HTTP_2, "the other side uses TLS, but this port does not");
      }
    }
  }
}
