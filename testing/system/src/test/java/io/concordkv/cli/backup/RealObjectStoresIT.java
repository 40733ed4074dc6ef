package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.member.repository.TargetUrl;
import io.concordkv.testkit.Repetitions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// One member saves into a directory, two real S3 servers, and a server that truncates listings.
@Tag("long")
final class RealObjectStoresIT {
  private static final int OBJECTS = Repetitions.of(100, 3000);

  @TempDir Path directory;

  @Test
  void seaweedfs_keeps_the_contract() throws IOException {
    try (var s3 = S3Server.seaweedFs(directory);
        var store = TargetUrl.parse(s3.url("backups/contract")).open(S3Server.CREDENTIALS)) {
      ObjectStoresIT.checkContract(store);
    }
  }

  @Test
  void each_store_restores_a_long_backup_key_by_key() throws IOException {
    try (var rclone = S3Server.rclone(directory);
        var seaweed = S3Server.seaweedFs(directory);
        var truncating = new FakeS3Server().behave(1000, FakeS3Server.Deviation.NO_TOKENS)) {
      var targets =
          Map.of(
              "directory", directory.resolve("backups").toString(),
              "rclone", rclone.url("backups/prod"),
              "seaweed", seaweed.url("backups/prod"),
              "truncating", truncating.url("prod"));
      try (var member = new ScheduledMember(directory, targets, Map.of())) {
        targets.forEach((name, url) -> check(member, name, url));
      }
    }
  }

  private static void check(ScheduledMember member, String name, String url) {
    member.ok("backup save --yes", url);
    member.ok("backup schedule --upload-every=100ms", name);
    member.ok("backup status --wait=3m");
    while (objects(url) < OBJECTS) {
      for (int i = 0; i < 200; i++) {
        member.writeKey();
      }
      member.ok("backup status --wait=3m");
    }
    member.ok("backup unschedule", name);
    assertThat(member.ok("backup prune --keep=0", url)).startsWith("Deleted 1 backup");
    assertThat(member.ok("backup verify --replay", url)).contains("1 of 1 shards");
    System.out.printf(
        "%s: %d objects, %d equal keys%n", name, objects(url), member.requireRestorable(url));
  }

  /// The number of objects of the newest backup.
  private static int objects(String url) {
    try (var store = TargetUrl.parse(url).open(S3Server.CREDENTIALS)) {
      return store.list(store.list("backups").getLast().substring("backups/".length())).size();
    }
  }
}
