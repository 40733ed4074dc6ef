package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.ContentHash;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.repository.ChainWriter;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RepositoryClaim;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.store.DirectoryStore;
import io.concordkv.base.real.RealEnv;
import io.concordkv.cli.cluster.Eventually;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The commands report a backup as good only with evidence.
class BackupEvidenceIT {
  @TempDir Path directory;

  private Path repository() {
    return directory.resolve("repository");
  }

  /// All have the same cluster id.
  private SingleMember member(String data) {
    return new SingleMember(
        directory.resolve(data),
        "--initial-advertise-peer-urls=http://127.0.0.1:1",
        "--backup-target=t=" + repository());
  }

  private static String history(SingleMember member, String keyspace) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create(member.url(0) + "/v3/kv/range"))
            .header("concord-keyspace", keyspace)
            .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\"}"));
    try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.discarding())
          .headers()
          .firstValue("concord-history")
          .orElseThrow();
    }
  }

  @Test
  void a_rebuilt_cluster_gets_the_repository_only_after_its_restore() throws Exception {
    var histories = new ArrayList<String>();
    try (var lost = member("lost")) {
      lost.ok("keyspace create team");
      lost.ok("put a 1");
      lost.ok("backup save --yes", repository());
      histories.addAll(List.of(history(lost, "default"), history(lost, "team")));
    }
    try (var rebuilt = member("rebuilt")) {
      assertThat(rebuilt.refused("backup save --yes", repository()))
          .contains("another cluster", "--adopt");
      assertThat(rebuilt.refused("backup schedule t --yes")).contains("another cluster");
      histories.add(history(rebuilt, "default"));
      rebuilt.ok("backup restore", repository());
      assertThat(rebuilt.value("default", "a")).isEqualTo("1");
      histories.addAll(List.of(history(rebuilt, "default"), history(rebuilt, "team")));
      rebuilt.ok("backup save", repository());
    }
    assertThat(histories).doesNotHaveDuplicates();
    try (var returned = member("lost")) {
      assertThat(returned.refused("backup save", repository())).contains("another cluster");
      returned.ok("backup save --adopt", repository());
      assertThat(history(returned, "team")).isEqualTo(histories.get(1));
    }
  }

  @Test
  void an_empty_cluster_does_not_adopt_the_backups_of_another_one() {
    try (var lost = member("lost")) {
      lost.ok("backup save --yes --adopt", repository());
      lost.ok("backup save --adopt", repository());
      lost.ok("put a 1");
      lost.ok("backup save", repository());
    }
    try (var empty = member("empty")) {
      assertThat(empty.refused("backup save --yes --adopt", repository())).contains("is empty");
      assertThat(empty.refused("backup schedule t --yes --adopt")).contains("is empty", "restore");
      empty.ok("put b 1");
      empty.ok("backup save --yes --adopt", repository());
    }
  }

  @Test
  void an_outage_is_a_failure_and_then_a_gap() throws Exception {
    try (var member = member("data")) {
      member.ok("backup schedule t --yes --upload-every=100ms");
      member.ok("backup status --wait=1m");
      Files.move(repository(), directory.resolve("away"));
      Eventually.holds(
          "the status",
          SingleMember.PATIENCE,
          () -> member.run("backup status").out().contains("is gone"));
      assertThat(member.refused("backup status")).contains("fails");
      member.ok("keyspace create fresh");
      member.ok("--keyspace=fresh put a 1");
      var time = "--time=" + Instant.now();
      // A write that had passed its check may have created the folder again.
      Files.move(Files.createDirectories(repository()), directory.resolve("mount-point"));
      Files.move(directory.resolve("away"), repository());
      Eventually.holds(
          "the status",
          SingleMember.PATIENCE,
          () -> member.run("backup status --wait=1m").exit() == 0);

      assertThat(member.ok("backup status")).contains("ok, with earlier gaps");
      try (var metrics = URI.create(member.url(0) + "/metrics").toURL().openStream()) {
        assertThat(metrics)
            .asString(StandardCharsets.UTF_8)
            .contains("concordkv_backup_gap_seconds{schedule=\"t\"}");
      }
      assertThat(member.refused("backup restore --dry-run", repository(), time))
          .contains("are missing");
      assertThat(member.run("backup restore --dry-run --allow-gap", repository(), time).out())
          .startsWith("Would restore")
          .contains("not exact");
      assertThat(
              member.refused("backup restore --dry-run --time=2200-01-01T00:00:00Z", repository()))
          .contains("in the future");

      member.ok("backup schedule t --prove-every=1d");
      Eventually.holds(
          "the status",
          SingleMember.PATIENCE,
          () -> member.run("backup status").out().contains("1 keys, 2 of 2 shards compared"));
      assertThat(directory.resolve("data/trial-restore")).doesNotExist();
    }
  }

  @Test
  @Tag("long")
  void the_drop_of_a_replaced_keyspace_with_transactions_is_no_gap() {
    try (var member = member("data")) {
      member.ok("keyspace create big --shards=2 --transactions");
      member.ok("--keyspace=big put a 1");
      member.ok("backup schedule t --yes --upload-every=2s");
      member.ok("backup status --wait=1m");
      var repository =
          new Repository(
              new DirectoryStore(RealEnv.filesIn(repository())), null, RealEnv::randomBytes);
      Supplier<RestorePoint> latest = () -> RestorePoint.at(repository, "", RestorePoint.LATEST);
      var old = latest.get().only("big", "big").catalog().shardIds();

      member.ok("backup restore --keyspace=big --replace", repository());
      var dropped =
          Eventually.until(
              latest,
              point -> old.stream().allMatch(id -> point.cut().of(id) == ShardPositions.DROPPED));
      assertThat(repository.summary(dropped.backup()).coverage().gaps())
          .flatMap(BackupIndex.Gap::shards)
          .isNotEmpty()
          .doesNotContainAnyElementsOf(old);
    }
  }

  @Test
  void a_replay_notices_content_that_differs_from_the_live_store() {
    try (var member = member("data")) {
      member.ok("put a 1");
      member.ok("backup save --yes", repository());
      assertThat(member.ok("backup verify --replay", repository())).contains("1 of 1 shards");

      var repository =
          new Repository(
              new DirectoryStore(RealEnv.filesIn(repository())), null, RealEnv::randomBytes);
      var point = RestorePoint.at(repository, "", RestorePoint.LATEST);
      var hash = point.history().hash(1).orElseThrow();
      for (int keys = 0; keys < 2; keys++) {
        var writer =
            ChainWriter.resume(
                RepositoryClaim.unfenced(repository, () -> 0, false, false),
                point.backup(),
                1000,
                true);
        writer.add(
            new ContentHash(
                1,
                hash.position(),
                hash.revision(),
                hash.compactRevision(),
                hash.keys() + keys,
                hash.users() + 1 - keys));
        writer.commit(point.cut(), point.millis());
        assertThat(member.refused("backup verify --replay", repository()))
            .contains(keys == 0 ? "other users" : "other keys");
      }
    }
  }
}
