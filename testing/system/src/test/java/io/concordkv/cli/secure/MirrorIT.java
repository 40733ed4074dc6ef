package io.concordkv.cli.secure;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.client.ConcordClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// `make-mirror` to a destination with certificates and users. Source and destination are the same
/// cluster.
final class MirrorIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @RegisterExtension static final SharedCluster CLUSTER = new SharedCluster(true);

  private static List<String> command(String... options) {
    var words =
        new ArrayList<>(
            List.of(
                "make-mirror",
                "--prefix=from/",
                "--dest-prefix=to/",
                "--endpoints=" + CLUSTER.servers().endpoints()));
    words.addAll(CLUSTER.flags());
    words.addAll(List.of(options));
    return words;
  }

  @Test
  void a_destination_with_tls_gets_all_keys_and_changes(@TempDir Path directory) {
    var servers = CLUSTER.servers();
    var command =
        command(
            "--dest-user=" + SharedCluster.USER + ":" + SharedCluster.PASSWORD,
            "--dest-cacert=" + servers.certificates().file("authority.pem"),
            "--dest-cert=" + servers.certificates().file("client.pem"),
            "--dest-key=" + servers.certificates().file("client.key"),
            servers.url(1).substring("https://".length()));
    try (var client =
        ConcordClient.open(
            CLUSTER.options().withUser(SharedCluster.USER, SharedCluster.PASSWORD))) {
      var _ = client.kv().put("from/a", "1");
      var mirror = ServerUnderTest.start(directory.resolve("log"), command);
      try {
        Eventually.holds("the key arrives", LIMIT, () -> client.kv().get("to/a").isPresent());
        var _ = client.kv().delete("from/a");
        Eventually.holds("the deletion arrives", LIMIT, () -> client.kv().get("to/a").isEmpty());
      } finally {
        mirror.kill();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "--dest-prefix=from/copy/, own source",
    "--dest-prefix=fr, own source",
    "--dest-prefix=from/, own source",
    "--keyspace=default, --dest-keyspace",
    "--dest-keyspace=absent, no keyspace of this name"
  })
  void a_copy_onto_its_source_or_into_an_unnamed_keyspace_is_refused(String option, String cause) {
    var servers = CLUSTER.servers();
    var command =
        command(
            option,
            "--dest-user=" + SharedCluster.USER + ":" + SharedCluster.PASSWORD,
            "--dest-cacert=" + servers.certificates().file("authority.pem"),
            "--dest-cert=" + servers.certificates().file("client.pem"),
            "--dest-key=" + servers.certificates().file("client.key"),
            servers.url(1));

    var ran = LocalCommand.run(command.toArray(String[]::new));

    assertThat(ran.exit()).isNotZero();
    assertThat(ran.err().lines().findFirst().orElseThrow()).contains(cause);
  }

  @Test
  void a_wrong_destination_is_reported_at_once() {
    var ran = LocalCommand.run(command(CLUSTER.servers().url(1)).toArray(String[]::new));
    assertThat(ran.exit()).isNotZero();
    assertThat(ran.err()).contains("signed by an unknown authority");
  }
}
