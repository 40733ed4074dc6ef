package io.concordkv.server.secure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.edge.secure.NativeSignatures;
import io.concordkv.edge.secure.ServerTls;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthUserListRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.server.ListenAddress;
import io.concordkv.server.LiveServer;
import io.concordkv.server.TenantCalls;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.TlsContext;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Every kind of client certificate against every port.
final class TlsIT {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  private static final int PATIENCE_MILLIS = 60_000;

  private @TempDir Path directory;
  private TestCertificates certificates;
  private LiveServer server;

  @BeforeEach
  void open(@TempDir Path data) throws IOException {
    certificates = new TestCertificates(directory);
    certificates.valid("server", "localhost", "127.0.0.1");
    certificates.valid("user", "allowed.example");
    certificates.valid("other-name", "other.example");
    certificates.expired("expired");
    certificates.future("future");
    certificates.selfSigned("self-signed");
    certificates.foreign("foreign");
    var revoked = certificates.valid("revoked", "allowed.example");
    certificates.revoke("revoked.crl", revoked.certificate().getSerialNumber());
    var settings =
        certificates
            .settings("server")
            .withRevocations(certificates.file("revoked.crl").toString())
            .withAllowed(List.of(), List.of("allowed.example"));
    var tls =
        new ServerTls(
            TlsContext.server(settings, true, _ -> {})
                .preferNative(NativeSignatures::configure, _ -> {}),
            true);
    var listen = List.of(ListenAddress.secure(ANY_PORT));
    server =
        LiveServer.open(
            data, NodeConfig.DEFAULT, config -> config.listen(listen).tls(tls).http(listen));
  }

  @AfterEach
  void close() {
    server.close();
  }

  private TlsSettings client(String name) {
    return name.equals("none") ? certificates.anonymous() : certificates.settings(name);
  }

  private boolean put(TlsSettings settings) throws InterruptedException {
    var channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.port())
            .sslContext(TlsContext.client(settings, "localhost", true, _ -> {}))
            .build();
    try {
      var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
      return KVGrpc.newBlockingStub(channel)
              .withDeadlineAfter(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
              .put(put)
              .getHeader()
              .getRevision()
          > 1;
    } catch (StatusRuntimeException refused) {
      return false;
    } finally {
      assertThat(channel.shutdownNow().awaitTermination(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
          .isTrue();
    }
  }

  private static String health(TlsSettings settings, int port) {
    var factory = TlsContext.client(settings, "localhost", false, _ -> {}).java();
    try (var socket =
        factory.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(PATIENCE_MILLIS);
      return ask(socket);
    } catch (IOException refused) {
      return "";
    }
  }

  private static String ask(Socket socket) throws IOException {
    return ask(socket, "GET /health");
  }

  private static String ask(Socket socket, String request) throws IOException {
    socket
        .getOutputStream()
        .write(
            (request + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
                .getBytes(StandardCharsets.US_ASCII));
    return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @CsvSource({
    "user, true",
    "none, false",
    "expired, false",
    "future, false",
    "self-signed, false",
    "foreign, false",
    "revoked, false",
    "other-name, false",
  })
  void every_port_accepts_the_same_certificates(String name, boolean accepted)
      throws InterruptedException {
    var settings = client(name);
    assertThat(put(settings)).as("gRPC").isEqualTo(accepted);
    for (var port : List.of(server.port(), server.httpPort())) {
      assertThat(health(settings, port).startsWith("HTTP/1.1 200 OK"))
          .as("HTTP on port %d", port)
          .isEqualTo(accepted);
    }
  }

  @Test
  void new_files_are_used_without_a_restart() throws IOException, InterruptedException {
    var settings = client("user");
    assertThat(put(settings)).isTrue();
    var before = certificates.valid("user", "allowed.example");
    assertThat(put(client("user"))).isTrue();
    certificates.revoke("revoked.crl", before.certificate().getSerialNumber());
    assertThat(put(client("user"))).isFalse();
    assertThat(health(client("user"), server.httpPort())).isEmpty();
    assertThat(put(client("revoked"))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_new_revocation_list_or_ca_file_closes_the_open_connections_that_it_rejects(boolean byList)
      throws IOException {
    var lost = certificates.valid("lost", "allowed.example");
    var channels =
        Stream.of("lost", "user")
            .map(name ->
                NettyChannelBuilder.forAddress("127.0.0.1", server.port())
                    .sslContext(TlsContext.client(client(name), "localhost", true, _ -> {}))
                    .build())
            .toList();
    try {
      var watches = channels.stream().map(each -> TenantCalls.watch(each, "default")).toList();

      if (byList) {
        certificates.revoke("revoked.crl", lost.certificate().getSerialNumber());
      } else {
        // The certificate of `user` is then trusted for itself, and no other one is.
        Files.write(
            Path.of(certificates.settings("server").authoritiesFile()),
            Files.readAllBytes(Path.of(client("user").certFile())));
      }

      assertThatThrownBy(watches.getFirst()::next).hasMessageContaining("UNAVAILABLE");
      TenantCalls.put(channels.getLast());
      assertThat(watches.getLast().next().getEventsList()).hasSize(1);
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  /// A proxy that translates HTTP into gRPC marks its calls with this header.
  @Test
  void the_certificate_of_a_proxy_or_an_http_client_identifies_no_user() throws IOException {
    var channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.port())
            .sslContext(TlsContext.client(client("user"), "localhost", true, _ -> {}))
            .build();
    var auth = AuthGrpc.newBlockingStub(channel);
    for (var name : List.of("root", "user")) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("p").build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole("root").build());
    }
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    var mark = new Metadata();
    mark.put(Metadata.Key.of("grpcgateway-accept", Metadata.ASCII_STRING_MARSHALLER), "*/*");
    var proxy = auth.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(mark));

    var list = AuthUserListRequest.getDefaultInstance();
    assertThat(auth.userList(list).getUsersList()).containsExactly("root", "user");
    assertThatThrownBy(() -> proxy.userList(list)).hasMessageContaining("user name is empty");
    channel.shutdownNow();

    // A browser presents its certificate for every page.
    var sockets =
        TlsContext.client(client("user"), "localhost", false, _ -> {}).java().getSocketFactory();
    try (var socket = sockets.createSocket(InetAddress.getLoopbackAddress(), server.port())) {
      assertThat(ask(socket, "POST /v3/auth/user/list")).contains("user name is empty");
    }
  }

  @Test
  void a_client_without_tls_gets_the_cause() throws IOException {
    for (var port : List.of(server.port(), server.httpPort())) {
      try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
        assertThat(ask(socket)).contains("HTTP request to an HTTPS server");
      }
    }
  }

  /// A client that never sends its first message, and one that sends half of it.
  @Tag("long")
  @Test
  void a_silent_client_is_disconnected() throws IOException {
    var sockets = new ArrayList<Socket>();
    for (var port : List.of(server.port(), server.httpPort())) {
      for (var first : List.of(new byte[0], new byte[] {0x16, 3, 1, 2, 0, 1})) {
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.getOutputStream().write(first);
        sockets.add(socket);
      }
    }
    for (var socket : sockets) {
      assertThat(socket.getInputStream().readAllBytes().length).isLessThan(100);
      socket.close();
    }
  }
}
