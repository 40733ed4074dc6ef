package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.tls.context.IssuedCertificate;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Renews the certificates of running members, whose open peer connections hide each mistake.
final class CertificateWarningsIT {
  private static final IssuedCertificate ROOT = issue("ca", 3650, null);

  @TempDir Path directory;

  private static IssuedCertificate issue(String name, int days, @Nullable IssuedCertificate by) {
    var now = Instant.now();
    return IssuedCertificate.issue(
        new IssuedCertificate.Request(
            name,
            "test",
            List.of("127.0.0.1"),
            now.minus(Duration.ofHours(1)),
            now.plus(Duration.ofDays(days)),
            name.startsWith("ca")),
        by);
  }

  private void write(String name, IssuedCertificate own, String chain) throws IOException {
    Files.writeString(directory.resolve(name + ".pem"), own.pem() + chain);
    Files.writeString(directory.resolve(name + ".key"), own.keyPem());
  }

  private List<String> files(String prefix, String name) {
    return List.of(
        prefix + "cert-file=" + directory.resolve(name + ".pem"),
        prefix + "key-file=" + directory.resolve(name + ".key"));
  }

  private TestCluster cluster(int size, List<String> more) throws IOException {
    write("ca", ROOT, "");
    write("port", issue("port", 365, ROOT), "");
    var ca = directory.resolve("ca.pem");
    var cluster = TestCluster.in(directory.resolve("data"), size).withHttps();
    cluster.environment.put("CONCORD_CACERT", ca.toString());
    for (int i = 0; i < size; i++) {
      var name = TestCluster.name(i);
      write(name, issue(name, 365, ROOT), "");
      var flags = new ArrayList<>(more);
      flags.addAll(files("--", "port"));
      flags.addAll(files("--peer-", name));
      flags.addAll(
          List.of(
              cluster.all(), "--peer-trusted-ca-file=" + ca, "--peer-cert-allowed-cn=n1,n2,n3"));
      cluster.startInProcess(i, flags.toArray(String[]::new));
    }
    return cluster;
  }

  private static void awaitCanStop(TestCluster cluster, String name) {
    Eventually.until(() -> cluster.run("member can-stop " + name), ran -> ran.exit() == 0);
  }

  private static void awaitRefusal(TestCluster cluster, String name, String reason) {
    Eventually.until(
        () -> cluster.run("member can-stop " + name),
        ran -> ran.exit() != 0 && ran.err().contains(reason));
  }

  private static void awaitMetric(TestCluster cluster, int value) throws Exception {
    var trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null);
    trusted.setCertificateEntry("ca", ROOT.certificate());
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    var tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    var request = HttpRequest.newBuilder(URI.create(cluster.url(1) + "/metrics")).build();
    try (var http = HttpClient.newBuilder().sslContext(tls).build()) {
      Eventually.until(
          () -> http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join().body(),
          text -> text.contains("concordkv_certificate_has_problem " + value));
    }
  }

  @Test
  void a_member_that_could_not_return_says_so_until_its_files_are_fixed() throws Exception {
    try (var cluster = cluster(3, List.of())) {
      awaitCanStop(cluster, "n2");
      awaitMetric(cluster, 0);

      write("n2", issue("n2.example.com", 365, ROOT), "");
      Eventually.until(cluster.member(1)::output, log -> log.contains("its peers would reject"));
      awaitRefusal(cluster, "n2", "its common name must be n1 or n2 or n3");
      awaitMetric(cluster, 1);
      // A restarted n3 could not connect to n2 either.
      awaitRefusal(cluster, "n3", "n2.example.com");
      var doctor = cluster.run("doctor --strict");
      assertThat(doctor.exit()).isNotZero();
      assertThat(doctor.out()).contains("would reject the certificate of n2");

      write("n2", issue("n2", 365, ROOT), "");
      awaitCanStop(cluster, "n2");

      Files.writeString(directory.resolve("n2.key"), ROOT.keyPem());
      awaitRefusal(cluster, "n2", "does not belong to the first certificate");
      awaitMetric(cluster, 1);
      assertThat(cluster.run("doctor").out()).contains("n2 could not start");
      awaitCanStop(cluster, "n3");

      write("n2", issue("n2", 365, ROOT), "");
      awaitCanStop(cluster, "n2");
      Eventually.until(() -> cluster.run("doctor --strict"), ran -> ran.exit() == 0);
    }
  }

  @Test
  void an_expiring_intermediate_is_reported_for_each_certificate_of_a_member() throws IOException {
    var intermediate = issue("ca2", 1, ROOT);
    write("dial", issue("n1", 365, ROOT), "");
    write("standby", issue("standby", 365, ROOT), "");
    var flags = new ArrayList<>(files("--peer-client-", "dial"));
    flags.addAll(files("--peer-cluster-", "standby"));
    try (var other = TestCluster.in(directory.resolve("other"), 1).found()) {
      flags.add("--peer-cluster=other=" + other.url(0));
      try (var cluster = cluster(1, flags)) {
        Eventually.until(() -> cluster.run("doctor --strict"), ran -> ran.exit() == 0);
        for (var name : List.of("port", "n1", "dial", "standby")) {
          write(name, issue("n1", 365, intermediate), intermediate.pem());
        }
        var doctor = Eventually.until(() -> cluster.run("doctor --strict"), ran -> ran.exit() != 0);
        assertThat(doctor.out().replaceAll("\\s+", " "))
            .containsOnlyOnce("is valid until")
            .contains(
                "--cert-file",
                "--peer-cert-file",
                "--peer-client-cert-file",
                "--peer-cluster-cert-file")
            .doesNotContain("--peer-trusted-ca-file");
      }
    }
  }
}
