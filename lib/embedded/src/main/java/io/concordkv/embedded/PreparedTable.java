package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import io.concordkv.base.real.RealEnv;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.store.IngestionJob;
import io.concordkv.storage.engine.lsm.TableBuilder;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Writes a file of sorted pairs, which [ConcordDb#ingest] adds to a store at once. Used by one
/// thread at a time.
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
public final class PreparedTable implements AutoCloseable {
  private final TableBuilder builder;

  private PreparedTable(TableBuilder builder) {
    this.builder = builder;
  }

  /// Creates the new file `file` in an existing directory. No store has to be open.
  public static PreparedTable create(Path file) {
    requireNonNull(file, "file");
    var absolute = file.toAbsolutePath().normalize();
    return new PreparedTable(
        TableBuilder.create(
            RealEnv.filesUnder(absolute.getRoot()), absolute.toString(), RealEnv.chance()));
  }

  /// Adds a key-value pair. Keys must ascend, each once. Any other key throws a `ConcordException`
  /// with `BAD_TABLE`, and the file stays usable without it.
  public void put(Bytes key, Bytes value) {
    builder.put(key, value);
  }

  /// Adds a tombstone, which deletes the key from the store. Its key must follow the previous one.
  public void delete(Bytes key) {
    builder.delete(key);
  }

  /// Completes the file and makes it durable. Throws a `ConcordException` if it has no entries.
  public void finish() {
    builder.finish();
  }

  /// Removes the file unless it is finished.
  @Override
  public void close() {
    builder.close();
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
      List<String> paths, long transaction, CompletableFuture<Outcome> outcome) {
    return new IngestionJob.Request(
        RealEnv.filesUnder(Path.of("").toAbsolutePath().getRoot()),
        paths,
        transaction,
        outcome::complete,
        outcome::completeExceptionally);
  }
}
