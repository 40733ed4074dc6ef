package io.concordkv.spring;

import static io.concordkv.spring.TestApplication.eventually;
import static io.concordkv.spring.TestApplication.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.member.process.RunningServer;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.SelfSigned;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.context.refresh.ContextRefresher;

class SecureOutageIT {
  @Test
  void an_application_with_tls_and_a_user_outlives_its_server(@TempDir Path directory)
      throws Exception {
    SelfSigned.in(directory, List.of("127.0.0.1"), 1);
    var cert = directory.resolve("cert.pem").toString();
    var key = directory.resolve("key.pem").toString();
    var flags =
        new ArrayList<>(
            List.of(
                "--data-dir=" + directory.resolve("data"),
                "--cert-file=" + cert,
                "--key-file=" + key,
                "--trusted-ca-file=" + cert,
                "--client-cert-auth",
                "--bcrypt-cost=4"));
    int port;
    try (var clients = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var peers = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = clients.getLocalPort();
      flags.add("--listen-client-urls=https://127.0.0.1:" + port);
      flags.add("--listen-peer-urls=http://127.0.0.1:" + peers.getLocalPort());
    }
    var options =
        ClientOptions.of("127.0.0.1:" + port)
            .withCallTimeout(Duration.ofMinutes(1))
            .withUser("root", "secret")
            .withTls(TlsSettings.DEFAULT.withAuthorities(cert).withCertificate(cert, key));
    assertThatThrownBy(() -> start(options, "spring.config.import=concord:shop/"))
        .hasMessageContaining("cannot import concord:shop/");

    var bundle = "spring.ssl.bundle.pem.kv.";
    String[] properties = {
      "spring.config.import=optional:concord:shop/",
      "concord.user=root",
      "concord.password-file="
          + Files.writeString(directory.resolve("password"), "\uFEFFsecret\r\n"),
      "concord.discovery.port=81",
      "concord.ssl-bundle=kv",
      bundle + "truststore.certificate=" + cert,
      bundle + "keystore.certificate=" + cert,
      bundle + "keystore.private-key=" + key
    };
    try (var application = start(options, properties);
        var admin = ConcordClient.open(options)) {
      var meters = new SimpleMeterRegistry();
      application.getBean(ClientRequestTimers.class).bindTo(meters);
      var health = application.getBean("concordHealthIndicator", HealthIndicator.class);
      var discovery = application.getBean(DiscoveryClient.class);
      try (var _ =
          RunningServer.start(
              ServerOptions.of(ServerSettings.of(flags, Map.of(), List.of()), ""),
              _ -> {},
              _ -> {})) {
        admin.auth().addUser("root", "secret");
        admin.auth().grantRole("root", "root");
        admin.auth().enable();
        admin.kv().put("shop/greeting", "hello");
        eventually(() ->
            assertThat(application.getEnvironment().getProperty("greeting")).isEqualTo("hello"));
        eventually(() -> assertThat(discovery.getServices()).hasSize(1));
        eventually(() -> assertThat(health.health()).returns(Status.UP, Health::getStatus));
        assertThat(
                meters
                    .timer("concord.client.requests", "method", "KV/Range", "outcome", "OK")
                    .count())
            .isPositive();
        try (var misnamed = start(ClientOptions.of("localhost:" + port), properties)) {
          assertThatThrownBy(() -> misnamed.getBean(ConcordClient.class).kv().get("key"))
              .isInstanceOf(ClientException.Unreachable.class);
        }
      }
      assertThat(health.health()).returns(Status.DOWN, Health::getStatus);
      application.getBean(ContextRefresher.class).refresh();
      assertThat(application.getEnvironment().getProperty("greeting")).isEqualTo("hello");
      assertThat(discovery.getServices()).hasSize(1);
    }
  }
}
