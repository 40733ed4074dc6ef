package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.store.DirectoryStore;
import io.concordkv.base.real.RealEnv;
import io.concordkv.cli.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// The commands on a repository whose writer had another clock than this machine.
final class WrongClockIT {
  @RegisterExtension static final TestCluster MEMBER = TestCluster.of("wrong-clock", 1);

  private final long now = System.currentTimeMillis();

  @Test
  void future_times_are_reported_and_the_time_before_them_is_refused(@TempDir Path directory) {
    DatedBackups.save(directory, now, 1, -1, 2);
    for (var command : List.of("list", "verify", "restore --dry-run")) {
      assertThat(MEMBER.run("backup " + command, directory).err())
          .as(command)
          .contains("has times in the future");
    }
    assertThat(MEMBER.refused("backup restore --time=-1h", directory))
        .contains("reliable up to", "--allow-gap");
  }

  @Test
  void pruning_counts_back_from_the_newest_backup_if_the_next_is_overdue(@TempDir Path directory) {
    List.of(-50, -40, -32, -31, -30)
        .forEach(day -> DatedBackups.save(directory, now, 100L + day, day));
    var pruned = MEMBER.run("backup prune --keep=7d", directory);
    assertThat(pruned.out()).startsWith("Deleted 1 backup");
    assertThat(pruned.err()).contains("counts back");
    assertThat(MEMBER.ok("backup prune --keep=7d --trust-clock", directory))
        .startsWith("Deleted 3 backups");
  }

  @Test
  void pruning_between_two_regular_backups_follows_the_clock(@TempDir Path directory) {
    List.of(-27, -20, -13, -6).forEach(day -> DatedBackups.save(directory, now, 100L + day, day));
    var pruned = MEMBER.run("backup prune --keep=10d", directory);
    assertThat(pruned.out()).startsWith("Deleted 2 backups");
    assertThat(pruned.err()).contains("1 backup depends on this machine's time");
  }

  @Test
  void a_restore_bumps_the_revision_beyond_an_earlier_bump_by_a_clock_that_was_ahead(
      @TempDir Path directory) {
    try (var member = TestCluster.inProcess("bumped", 1)) {
      member.ok("put a 1");
      member.ok("backup save --yes", directory);
      var repository =
          new Repository(
              new DirectoryStore(RealEnv.filesIn(directory)), null, RealEnv::randomBytes);
      var id = repository.backups().getFirst();
      long seen = (now + Duration.ofDays(30).toMillis()) * 1000;
      DatedBackups.save(directory, now, seen, 30);
      member.ok("backup restore --keyspace=default --replace --backup=" + id, directory);
      var revision = member.ok("get a -w json").replaceAll("(?s).*\"revision\":(\\d+).*", "$1");
      assertThat(Long.parseLong(revision)).isGreaterThan(seen);
    }
  }
}
