package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.repository.ChainWriter;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RepositoryClaim;
import io.concordkv.backup.repository.ShardItems;
import io.concordkv.backup.store.DirectoryStore;
import io.concordkv.base.Bytes;
import io.concordkv.base.env.RealEnv;
import io.concordkv.cli.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// The commands on a repository whose writer had another clock than this machine.
final class WrongClockIT {
  @RegisterExtension static final TestCluster MEMBER = TestCluster.of("wrong-clock", 1);

  private final long now = System.currentTimeMillis();

  /// Writes a backup with an upload at each of some days from now.
  private void save(Path directory, long position, int... days) {
    var repository =
        new Repository(new DirectoryStore(RealEnv.filesIn(directory)), null, RealEnv::randomBytes);
    var times =
        IntStream.of(days).mapToLong(day -> now + Duration.ofDays(day).toMillis()).toArray();
    var writer =
        ChainWriter.create(
            RepositoryClaim.first(repository, false), 1000, true, List.of(), times[0]);
    writer.catalog(new ClusterCatalog(1, 1, 1, List.of()));
    writer.append(
        new ShardItems(
            1,
            List.of(
                new JournalItem.BasePiece(position, 0, List.of(), Bytes.EMPTY),
                new JournalItem.BaseEnd(position, times[0], 1, 1, ShardPositions.NONE))),
        times[0]);
    for (long millis : times) {
      writer.commit(new ShardPositions(new TreeMap<>(Map.of(1L, position))), millis);
      writer.confirm(millis, millis);
    }
  }

  @Test
  void future_times_are_reported_and_the_time_before_them_is_refused(@TempDir Path directory) {
    save(directory, 1, -1, 2);
    for (var command : List.of("list", "verify", "restore --dry-run")) {
      assertThat(MEMBER.run("backup " + command, directory).err())
          .as(command)
          .contains("has times in the future");
    }
    assertThat(MEMBER.refused("backup restore --time=-1h", directory))
        .contains("reliable up to", "--allow-gap");
  }

  @Test
  void pruning_counts_back_from_the_newest_backup(@TempDir Path directory) {
    List.of(-50, -40, -32, -31, -30).forEach(day -> save(directory, 100L + day, day));
    var pruned = MEMBER.run("backup prune --keep=7d", directory);
    assertThat(pruned.out()).startsWith("Deleted 1 backup");
    assertThat(pruned.err()).contains("counts back");
  }
}
