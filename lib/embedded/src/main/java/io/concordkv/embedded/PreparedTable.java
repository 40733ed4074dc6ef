package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.real.RealEnv;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.store.IngestionJob;
import io.concordkv.storage.engine.lsm.TableBuilder;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Files of sorted pairs that [ConcordDb#ingest] adds to a store at once.
///
/// ```java
/// try (var table = PreparedTable.create(Path.of("users.table"))) {
///   for (var user : sortedUsers) {
///     table.put(user.key(), user.value());
///   }
///   table.finish();
/// }
/// db.ingest(List.of(Path.of("users.table")));
/// ```
public final class PreparedTable {
  private PreparedTable() {}

  /// Creates the new file `file` in an existing directory. No store has to be open.
  public static TableBuilder create(Path file) {
    requireNonNull(file, "file");
    var absolute = file.toAbsolutePath().normalize();
    return TableBuilder.create(
        RealEnv.filesUnder(absolute.getRoot()), absolute.toString(), RealEnv.chance());
  }

  /// The absolute paths of `tables`.
  static List<String> pathsOf(List<Path> tables) {
    return requireNonNull(tables, "tables").stream()
        .map(each ->
            requireNonNull(each, "a path in tables").toAbsolutePath().normalize().toString())
        .toList();
  }

  /// The request to ingest the tables at `paths` under that transaction number.
  static IngestionJob.Request order(
      List<String> paths, long transaction, CompletableFuture<Outcome> answer) {
    return new IngestionJob.Request(
        RealEnv.filesUnder(Path.of("").toAbsolutePath().getRoot()),
        paths,
        transaction,
        answer::complete,
        answer::completeExceptionally);
  }
}
