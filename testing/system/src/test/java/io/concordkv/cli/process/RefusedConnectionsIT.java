package io.concordkv.cli.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.TlsContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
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

  private TestAuthority files;
  private TestCluster cluster;

  private InProcessServer start(int index, String wire) {
    return cluster.startInProcess(
        index,
        cluster.all(),
        "--peer-transport=" + wire,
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
    cluster = TestCluster.in(directory, 3).withNames("n0", "n1", "n2").withHttps();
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
    log.close();
    cluster.close();
  }

  /// Sends a request and returns the first bytes of the response.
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

  @Test
  void a_client_that_leaves_during_the_handshake_causes_no_warning() throws IOException {
    var _ = start(0, "tcp");
    var loopback = InetAddress.getLoopbackAddress();
    String address;
    try (var socket = new Socket(loopback, cluster.clientPort(0))) {
      address = "127.0.0.1:" + socket.getLocalPort() + " ";
      socket.setSoTimeout(PATIENCE_MILLIS);
      socket.getOutputStream().write(TLS_1_1, 0, TLS_1_1.length / 2);
      socket.shutdownOutput();
      var _ = socket.getInputStream().readAllBytes();
    }
    check(new Socket(loopback, cluster.clientPort(0)), TLS_1_1, "TLSv1.1");
    assertThat(log.lines).noneMatch(line -> line.contains(address));
  }

  private ConcordClient client(int index) {
    return ConcordClient.open(
        ClientOptions.of(cluster.url(index)).withCallTimeout(LIMIT).withTls(files.client("good")));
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
    for (var server : List.of(start(0, wire), start(1, wire), start(2, wire))) {
      server.awaitReady(LIMIT);
    }
    checkPort(
        cluster.clientPort(0),
        "GET /health HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n".getBytes(US_ASCII),
        "must be for localhost",
        "");
    checkPort(
        cluster.peerPort(0),
        wire.equals("tcp") ? "GET /members HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(US_ASCII) : HTTP_2,
        "but the connection comes from 127.0.0.1",
        "its common name must be member");

    cluster.member(2).stop();
    files.issue("member2", "member", "other.example");
    var joined = start(2, wire);
    log.says("127.0.0.1:" + cluster.peerPort(2), "is for other.example, not for 127.0.0.1");
    try (var writer = client(0)) {
      writer.kv().put("a", "without the third member");
    }
    assertThat(joined.isReady()).isFalse();
    files.issue("member2", "member", HOSTS);
    joined.awaitReady(LIMIT);
    try (var reader = client(2)) {
      assertThat(reader.kv().get("a").orElseThrow().getValue().toStringUtf8())
          .isEqualTo("without the third member");
    }
  }

  @Test
  void a_connection_with_tls_to_a_port_without_it_is_named() throws IOException {
    files.issue("plain", "member", HOSTS);
    for (var wire : List.of("tcp", "grpc")) {
      try (var plain = TestCluster.in(directory, 1, "--peer-transport=" + wire).withNames(wire)) {
        plain.startInProcess(0, plain.all());
        for (int port : List.of(plain.clientPort(0), plain.peerPort(0))) {
          check(
              files.client("good"),
              port,
              HTTP_2,
              "the other side uses TLS, but this port does not");
        }
      }
    }
  }
}
