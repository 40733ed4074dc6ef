package io.concordkv.member.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.member.options.ServerOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TlsOptionsTest {
  private static final String SECURE = "--listen-client-urls=https://127.0.0.1:2379";

  private static ServerOptions options(Map<String, String> variables, String... flags) {
    return ServerOptions.of(ServerSettings.of(List.of(flags), variables, List.of("ETCD_")), "data");
  }

  private static ServerOptions options(String... flags) {
    return options(Map.of(), flags);
  }

  @Test
  void a_secure_address_needs_a_certificate() {
    assertThatThrownBy(() -> options(SECURE))
        .hasMessageContaining("TLS key/cert (--cert-file, --key-file) must be provided")
        .hasMessageContaining("https://127.0.0.1:2379");
    assertThatThrownBy(() -> options("--listen-metrics-urls=https://127.0.0.1:1"))
        .hasMessageContaining("must be provided");
    assertThatThrownBy(() -> options("--listen-client-urls=unixs:///run/a"))
        .hasMessageContaining("unix://");
    assertThat(options(SECURE, "--auto-tls").clientTls().automatic()).isTrue();
  }

  @Test
  void flags_and_variables_have_the_names_of_etcd() {
    var tls =
        options(
                Map.of("ETCD_KEY_FILE", "b.pem"),
                SECURE,
                "--cert-file=a.pem",
                "--trusted-ca-file=c.pem",
                "--client-crl-file=d.pem",
                "--client-cert-allowed-hostname=one,two",
                "--tls-min-version=TLS1.3")
            .clientTls();
    assertThat(tls.files().certFile()).isEqualTo("a.pem");
    assertThat(tls.files().keyFile()).isEqualTo("b.pem");
    assertThat(tls.files().revocationFile()).isEqualTo("d.pem");
    assertThat(tls.files().allowedHosts()).containsExactly("one", "two");
    assertThat(tls.files().protocols().versions()).containsExactly("TLSv1.3");
    assertThat(tls.authenticated()).isTrue();
    assertThat(tls.logins()).isFalse();
    assertThat(options("--client-cert-auth").clientTls().logins()).isTrue();
  }

  @Test
  void settings_without_effect_on_an_address_are_named() {
    var files = new String[] {"--cert-file=a", "--key-file=b", "--client-crl-file=c", ""};
    files[3] = "--listen-client-urls=https://127.0.0.1:1,http://127.0.0.1:2";
    var open = options(files);
    assertThat(open.clientTls().gaps(open.listenClient()))
        .singleElement()
        .asString()
        .startsWith("revoked certificates and allowed names are not checked");

    var strict = options(Map.of("ETCD_CLIENT_CERT_AUTH", "true"), files);
    assertThat(strict.clientTls().gaps(strict.listenClient()))
        .singleElement()
        .asString()
        .startsWith("connections to http://127.0.0.1:2 have no TLS");
    assertThat(strict.clientTls().gaps(strict.listenClient().subList(0, 1))).isEmpty();
  }

  @Test
  void members_may_connect_with_another_certificate() {
    var tls =
        options(
                "--peer-cert-file=a.pem",
                "--peer-key-file=b.pem",
                "--peer-client-cert-file=c.pem",
                "--peer-client-key-file=d.pem",
                "--peer-cert-allowed-cn=x")
            .peerTls();
    assertThat(tls.files().certFile()).isEqualTo("a.pem");
    assertThat(tls.dialing().certFile()).isEqualTo("c.pem");
    assertThat(tls.dialing().allowedNames()).containsExactly("x");
  }

  @Test
  void a_file_has_sections(@TempDir Path directory) throws IOException {
    var file = directory.resolve("etcd.yml");
    Files.writeString(
        file,
        """
        listen-client-urls: https://127.0.0.1:2379
        client-transport-security:
          cert-file: a.pem
          key-file: b.pem
          client-cert-auth: yes
          trusted-ca-file: c.pem
          allowed-hostname: [one]
        peer-transport-security:
          cert-file: d.pem
          key-file: e.pem
          allowed-cn: [two, three]
          skip-client-san-verification: true
        """);
    var options = options("--config-file=" + file);
    var clients = options.clientTls();
    assertThat(clients.files().certFile()).isEqualTo("a.pem");
    assertThat(clients.files().authoritiesFile()).isEqualTo("c.pem");
    assertThat(clients.files().allowedHosts()).containsExactly("one");
    assertThat(clients.logins()).isTrue();
    var peers = options.peerTls();
    assertThat(peers.files().keyFile()).isEqualTo("e.pem");
    assertThat(peers.files().allowedNames()).containsExactly("two", "three");
    assertThat(peers.files().addressChecked()).isFalse();
  }

  @Test
  void an_unknown_version_or_cipher_suite_is_refused() {
    assertThatThrownBy(() -> options("--tls-min-version=TLS1.1"))
        .hasMessageContaining("unexpected TLS version \"TLS1.1\"");
    assertThatThrownBy(() -> options("--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"))
        .hasMessageContaining("above");
    assertThatThrownBy(() -> options("--cipher-suites=TLS_NONE"))
        .hasMessageContaining("unexpected TLS cipher suite \"TLS_NONE\"");
    assertThatThrownBy(() ->
            options("--tls-max-version=TLS1.2", "--cipher-suites=TLS_ECDHE_RSA_WITH_RC4_128_SHA"))
        .hasMessageContaining("no suite that Java still permits");
    assertThat(
            options("--cipher-suites=TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305")
                .clientTls()
                .files()
                .protocols()
                .cipherSuites())
        .contains("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "TLS_AES_128_GCM_SHA256");
  }
}
