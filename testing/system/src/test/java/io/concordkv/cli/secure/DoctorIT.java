package io.concordkv.cli.secure;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.programs.Ran;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `concord doctor` in a cluster with TLS and users, while its members are killed.
@Tag("long")
class DoctorIT {
  private static final String PASSWORD = "--user=root:secret";

  @Test
  void the_doctor_explains_dead_members_to_each_kind_of_user(@TempDir Path directory)
      throws Exception {
    try (var cluster = new SecureCluster(directory, 3, SecureCluster.ALSO_PLAIN)) {
      cluster.withProcesses().found();
      var plain = List.of("--endpoints=" + cluster.plainUrl(0));
      var certificate = new ArrayList<>(cluster.certificates().clientFlags());
      certificate.add("--endpoints=" + cluster.url(0));
      // Members that start on a busy machine can lose their first leader, which is serious.
      var _ =
          Eventually.until(
              () -> doctor(plain, "certificate-expiry", "-w", "json"), ran -> ran.exit() == 0);
      var token = enableUsers(cluster);

      // The other members accept the certificate of the client, and its token.
      var allUp = "n2 [^\n]* up ";
      doctor(certificate, "(?s)n1 [^\n]* up .*" + allUp);
      doctor(plain, "(?s)n1 [^\n]* up .*" + allUp, PASSWORD);
      doctor(certificate, "\"setting\":\"peer-cert-file\"", "-w", "json");
      doctor(plain, "user name is empty");
      doctor(plain, "permission denied", "--user=web:pw");

      cluster.server(2).stop();
      assertThat(doctor(plain, "Degraded: n2 is down, and the next failure stops", PASSWORD).exit())
          .isZero();
      assertThat(doctor(certificate, "Degraded: n2 is down", "--strict").exit()).isOne();

      cluster.server(1).stop();
      var lost = "Unavailable: no quorum, because n1 and n2 are down";
      assertThat(doctor(certificate, lost).exit()).isOne();
      assertThat(doctor(plain, lost, "--auth-jwt-token=" + token).exit()).isOne();
      assertThat(
              doctor(
                      plain,
                      "a login with a password needs a quorum",
                      PASSWORD,
                      "--command-timeout=2s")
                  .exit())
          .isOne();
    }
  }

  /// Returns a token of root. The certificate of the client has the name `client`.
  private static String enableUsers(SecureCluster cluster) throws Exception {
    try (var client = cluster.clientAt(0)) {
      var auth = client.auth();
      for (var user : List.of("root", "client")) {
        var _ = auth.addUser(user, "secret");
        var _ = auth.grantRole(user, "root");
      }
      var _ = auth.addUser("web", "pw");
      var _ = auth.enable();
    }
    var login =
        HttpRequest.newBuilder(URI.create(cluster.plainUrl(0) + "/v3/auth/authenticate"))
            .POST(
                HttpRequest.BodyPublishers.ofString("{\"name\":\"root\",\"password\":\"secret\"}"));
    try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      var answer = http.send(login.build(), HttpResponse.BodyHandlers.ofString()).body();
      return answer.replaceFirst("(?s).*\"token\":\"([^\"]+)\".*", "$1");
    }
  }

  /// Repeats the command until its output has a match of `expected`.
  private static Ran doctor(List<String> connection, String expected, String... flags) {
    var words =
        Stream.of(List.of("doctor"), connection, List.of(flags)).flatMap(List::stream).toList();
    return Eventually.until(
        () -> LocalCommand.run(Map.of(), "", words),
        ran -> Pattern.compile(expected).matcher(ran.out() + ran.err()).find());
  }
}
