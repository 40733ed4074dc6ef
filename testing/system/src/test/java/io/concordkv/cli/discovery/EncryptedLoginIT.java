package io.concordkv.cli.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.programs.Ran;
import io.concordkv.member.discovery.DnsClients;
import io.concordkv.testkit.NameServer;
import io.concordkv.testkit.NameServer.Target;
import io.concordkv.tls.context.TlsFailure;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.naming.Context;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Whether a command with a password begins its connection with TLS.
final class EncryptedLoginIT {
  private static final int CLOSED_PORT = 1;
  private static final int ATTEMPTS = 30;

  private final ServerSocket member = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
  private final CompletableFuture<Integer> firstByte = new CompletableFuture<>();

  EncryptedLoginIT() throws IOException {
    Thread.ofVirtual().start(this::listen);
  }

  private void listen() {
    while (!member.isClosed()) {
      try (var connection = member.accept()) {
        int first = connection.getInputStream().read();
        if (first >= 0) {
          firstByte.complete(first);
        }
      } catch (IOException ended) {
        // The command or the test has ended.
      }
    }
  }

  @AfterEach
  void close() throws IOException {
    member.close();
    System.clearProperty(Context.PROVIDER_URL);
  }

  /// @param services those of the member. With both, the record with TLS names a closed port
  private NameServer names(String services) throws IOException {
    var records = new HashMap<String, List<Target>>();
    for (var service : services.split(" ", -1)) {
      int port = services.contains(service + " ") ? CLOSED_PORT : member.getLocalPort();
      records.put("_" + service + "._tcp.kv.test", List.of(new Target("127.0.0.1.", port)));
    }
    var server = new NameServer(records);
    System.setProperty(Context.PROVIDER_URL, server.url());
    return server;
  }

  private static Ran run(String flags) {
    var words = new ArrayList<>(List.of("--user=root:secret", "--command-timeout=300ms"));
    words.addAll(List.of(flags.split(" ", -1)));
    return LocalCommand.run(Map.of(), "put a b\n", words);
  }

  private boolean usesTls(String flags) throws Exception {
    // On a busy machine, a command may end before it connects.
    for (int i = 0; i < ATTEMPTS && !firstByte.isDone(); i++) {
      var _ = run(flags);
    }
    return firstByte.get(1, TimeUnit.SECONDS) == TlsFailure.FIRST_BYTE;
  }

  @ParameterizedTest
  @CsvSource({
    "etcd-client-ssl, put a b, true",
    "etcd-client-ssl, --endpoints=127.0.0.1:1 shell, true",
    "etcd-client-ssl-x, --discovery-srv-name=x --endpoints=127.0.0.1:1 shell, true",
    "etcd-client, put a b, false",
    "etcd-client, --insecure-transport=false put a b, true",
    "etcd-client-ssl etcd-client, endpoint health, true",
  })
  void records_keep_their_scheme(String services, String command, boolean tls) throws Exception {
    try (var _ = names(services)) {
      assertThat(usesTls("--discovery-srv=kv.test " + command)).isEqualTo(tls);
    }
  }

  @Test
  void a_gateway_does_not_mix_members_with_and_without_tls() throws IOException {
    try (var _ = names("etcd-client-ssl etcd-client")) {
      assertThat(DnsClients.find("kv.test", "", true))
          .containsExactly(InetSocketAddress.createUnresolved("127.0.0.1", CLOSED_PORT));
    }
  }

  @Test
  void records_without_tls_can_be_refused() throws IOException {
    try (var _ = names("etcd-client")) {
      var ran = run("--discovery-srv=kv.test --insecure-discovery=false put a b");
      assertThat(ran.err()).contains("_etcd-client-ssl._tcp.kv.test", "--insecure-discovery");
      assertThat(firstByte).isNotDone();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'https://127.0.0.1:1,MEMBER', put a b, true",
    "'https://127.0.0.1:1,http://MEMBER', put a b, false",
    "'MEMBER,https://127.0.0.1:1', endpoint health, true",
    "'http://MEMBER,https://127.0.0.1:1', put a b, false",
  })
  void one_endpoint_with_tls_protects_the_login_at_the_others(
      String endpoints, String command, boolean tls) throws Exception {
    var all = endpoints.replace("MEMBER", "127.0.0.1:" + member.getLocalPort());
    assertThat(usesTls("--endpoints=" + all + " " + command)).isEqualTo(tls);
  }
}
