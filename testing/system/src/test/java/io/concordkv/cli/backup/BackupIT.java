package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.crypt.Encryption;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.process.EncryptionCommand;
import io.concordkv.client.ClientException;
import io.concordkv.client.Watcher;
import io.concordkv.testkit.SimEncryption;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BackupIT {
  @TempDir Path directory;

  private SingleMember start(String name, String... flags) {
    return new SingleMember(directory.resolve(name), flags);
  }

  @Test
  void a_cluster_returns_with_keyspaces_users_and_leases_and_old_watches_must_read_again()
      throws Exception {
    var repository = directory.resolve("my backups");
    try (var old = start("old");
        var fresh = start("new")) {
      var lease = old.ok("lease grant 600").split(" ", -1)[1];
      old.ok("put leased 1 --lease", lease);
      old.client.kv().put("large", "x".repeat(1_500_000));
      old.ok("keyspace create team --quota-bytes=123456789");
      for (var line : List.of("put k 1", "put k 2", "user add root:secret")) {
        old.ok("--keyspace=team " + line);
      }
      assertThat(old.ok("doctor")).contains("The cluster has no backup");
      assertThat(old.refused("backup save", repository)).contains("--yes");
      assertThat(repository).doesNotExist();
      old.ok("keyspace create orders --shards=3");
      old.ok("--keyspace=orders put o 1");
      old.ok("keyspace alter team --rate-limit=5000");
      assertThat(old.ok("backup save --yes", repository)).contains("3 keyspaces");
      assertThat(old.ok("doctor")).doesNotContain("backup");
      long seen = old.client.kv().put("later", "").getHeader().getRevision();
      assertThat(old.ok("backup list -w json", repository))
          .contains("[\"default\",\"team\",\"orders\"]");
      assertThat(old.ok("backup verify --replay", repository))
          .contains("is intact", "3 keyspaces, 4 keys");
      assertThat(old.refused("backup restore", repository)).contains("not empty");
      assertThat(fresh.refused("backup save --yes", repository))
          .contains("has the backups of the cluster");
      assertThat(fresh.refused("backup restore", directory))
          .contains("there is no backup repository");
      restoreDamaged(fresh, repository);

      fresh.ok("backup restore", repository);
      assertThat(fresh.value("orders", "o")).isEqualTo("1");
      assertThat(fresh.value("default", "later")).isEmpty();
      assertThat(fresh.client.kv().get("large")).isEqualTo(old.client.kv().get("large"));
      assertThat(fresh.ok("lease timetolive --keys", lease)).contains("TTL(600s)", "leased");
      assertThat(fresh.client.keyspaces().describe("team").getSettings().getQuotaBytes())
          .isEqualTo(123456789);
      assertThat(fresh.client.keyspaces().describe("team").getSettings().getRateLimit())
          .isEqualTo(5000);
      fresh.ok("--keyspace=team auth enable");
      assertThat(fresh.refused("--keyspace=team get k")).contains("user name is empty");
      assertThat(fresh.ok("--keyspace=team --user=root:secret get k -w json"))
          .contains("\"mod_revision\":3,\"version\":2");
      assertThat(fresh.refused("watch later --rev", seen + 1)).contains("compacted");

      old.ok("backup restore --keyspace=team --as=Team-Old", repository);
      assertThat(old.ok("--keyspace=team-old get k --rev=2")).isEqualTo("k\n1");
      assertThat(old.refused("backup restore --keyspace=team", repository)).contains("--replace");
      try (var watch = old.client.watch().key("later", seen)) {
        assertThat(watch.next()).isNotNull();
        old.ok("backup restore --keyspace=default --replace", repository);
        assertThat(endOf(watch)).containsIgnoringCase("compact");
      }
      assertThat(old.value("default", "later")).isEmpty();
      assertThat(old.run("backup save --skip-keyspace=team", repository).err()).contains("partial");
      assertThat(old.refused("backup restore --dry-run", repository)).contains("it lacks team");
      var verified = old.run("backup verify", repository);
      assertThat(verified.succeeded()).contains("is intact");
      assertThat(verified.err()).containsOnlyOnce("is partial: it lacks team");
      assertThat(old.ok("backup prune --keep=0", repository)).isEqualTo("Deleted 0 backups");
      old.ok("backup save", repository);
      assertThat(old.ok("backup prune --keep=0", repository)).startsWith("Deleted 2 backups");
    }
  }

  private static String endOf(Watcher watch) throws InterruptedException {
    try {
      var answer = watch.poll(SingleMember.PATIENCE);
      return answer == null || answer.getCanceled() ? String.valueOf(answer) : endOf(watch);
    } catch (ClientException ended) {
      return ended.toString();
    }
  }

  private static void restoreDamaged(SingleMember target, Path repository) throws IOException {
    try (var files = Files.walk(repository)) {
      var data =
          files
              .filter(file -> file.getFileName().toString().startsWith("data-"))
              .findAny()
              .orElseThrow();
      var intact = Files.readAllBytes(data);
      Files.write(data, Arrays.copyOf(intact, intact.length - 1));
      assertThat(target.run("backup verify", repository).exit()).isEqualTo(3);
      assertThat(target.refused("backup restore", repository))
          .contains(data.getFileName() + " is damaged", "Nothing was restored");
      assertThat(target.client.keyspaces().list()).hasSize(1);
      Files.write(data, intact);
    }
  }

  @Test
  void a_schedule_makes_each_time_restorable_also_after_a_restart_and_a_drop() throws Exception {
    var repository = directory.resolve("backups");
    var keys = Files.writeString(directory.resolve("keys"), "k1 " + "7".repeat(64) + "\r\n");
    var flags =
        new String[] {
          "--backup-target=Nightly = " + repository,
          "--backup-key-file=" + keys,
          "--initial-advertise-peer-urls=http://127.0.0.1:1"
        };
    Instant before;
    try (var member = start("data", flags)) {
      member.ok("keyspace create team");
      assertThat(member.refused("backup schedule weekly --yes")).contains("[nightly]");
      assertThat(member.refused("backup schedule nightly --yes --every=1ms"))
          .contains("from 1 second");
      assertThat(member.ok("backup schedule NIGHTLY --yes --upload-every=100ms"))
          .contains("every 1d", "kept for 7d");
      member.ok("backup status --wait=1m");
      member.ok("--keyspace=team put k 1");
      member.ok("--keyspace=team put k 2");
      before = Instant.now();
    }
    try (var member = start("data", flags);
        var http = HttpClient.newHttpClient()) {
      member.ok("--keyspace=team put k 3");
      assertThat(member.ok("backup status --wait=1m")).contains("(encrypted)");
      member.client.keyspaces().drop("team");
      member.ok("backup status --wait=1m");
      assertThat(EncryptionCommand.run(List.of("status", repository.toString()))).isOne();
      assertThat(member.refused("backup list", repository)).contains("encrypted with the key k1");
      member.environment.put("CONCORD_BACKUP_KEY_FILE", keys.toString());
      assertThat(member.ok("backup list", repository)).contains(" 2, then 1 ");
      assertThat(member.refused("backup restore --keyspace=team", repository))
          .contains("give an earlier --time");
      member.ok("backup restore --keyspace=team --time", before, repository);
      assertThat(member.value("team", "k")).isEqualTo("2");
      member.ok("backup restore --keyspace=team --replace --revision=2", repository);
      assertThat(member.value("team", "k")).isEqualTo("1");
      member.ok("backup status --wait=1m");
      assertThat(member.ok("backup verify --replay", repository)).contains("2 keyspaces, 1 keys");
      var metrics = HttpRequest.newBuilder(URI.create(member.url(0) + "/metrics")).build();
      assertThat(http.send(metrics, HttpResponse.BodyHandlers.ofString()).body())
          .containsPattern("\nconcordkv_backup_age_seconds \\d")
          .contains("concordkv_backup_schedules 1");

      Files.move(repository, directory.resolve("moved"));
      Files.writeString(repository, "no directory");
      member.ok("put still served");
      Eventually.holds(
          "the failure is reported",
          SingleMember.PATIENCE,
          () -> member.run("backup status").exit() == 1);
      assertThat(member.ok("doctor")).contains("The backup schedule nightly fails");
      assertThat(member.ok("backup schedule nightly --continuous=false --keep=2w"))
          .contains("every 1d, kept for 14d");
      member.ok("backup unschedule nightly");
      assertThat(member.refused("backup unschedule nightly")).contains("no schedule of this name");
    }
  }

  @Test
  @Tag("long")
  void an_encrypted_cluster_with_users_needs_root_and_a_key() {
    var repository = directory.resolve("backups");
    Encryption.use(directory.resolve("old"), SimEncryption.key("k"));
    try (var old = start("old");
        var fresh = start("new")) {
      List.of("put k 1", "user add root:secret", "user add guest:guest", "auth enable")
          .forEach(old::ok);
      assertThat(old.refused("--user=guest:guest backup save --yes --plain", repository))
          .contains("permission denied");
      assertThat(old.refused("--user=root:secret backup save --yes", repository))
          .contains("--key-file");
      old.ok("--user=root:secret backup save --yes --plain", repository);
      List.of("user add root:other", "auth enable").forEach(fresh::ok);
      fresh.ok("--user=root:other backup restore --users=saved", repository);
      assertThat(fresh.refused("--user=root:other get k")).contains("authentication failed");
      assertThat(fresh.ok("--user=root:secret get k")).isEqualTo("k\n1");
    }
  }
}
