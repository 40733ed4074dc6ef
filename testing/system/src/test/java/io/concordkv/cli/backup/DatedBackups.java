package io.concordkv.cli.backup;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.repository.ChainWriter;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RepositoryClaim;
import io.concordkv.backup.repository.ShardItems;
import io.concordkv.backup.store.DirectoryStore;
import io.concordkv.base.Bytes;
import io.concordkv.base.real.RealEnv;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// Empty backups as a writer with another clock leaves them.
public final class DatedBackups {
  private DatedBackups() {}

  /// Writes a backup with an upload at each of some days after `nowMillis`.
  public static void save(Path directory, long nowMillis, long position, int... days) {
    var repository =
        new Repository(new DirectoryStore(RealEnv.filesIn(directory)), null, RealEnv::randomBytes);
    var times =
        IntStream.of(days).mapToLong(day -> nowMillis + Duration.ofDays(day).toMillis()).toArray();
    var writer =
        ChainWriter.create(
            RepositoryClaim.unfenced(repository, () -> 0, true, false),
            1000,
            true,
            List.of(),
            times[0]);
    writer.catalog(new ClusterCatalog(1, 1, 1, List.of(), SourceIdentity.UNKNOWN));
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
}
