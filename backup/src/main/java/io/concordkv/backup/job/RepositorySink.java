package io.concordkv.backup.job;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.Completion;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.JournalSink;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.repository.ChainWriter;
import io.concordkv.backup.repository.ShardItems;
import io.concordkv.backup.store.BackupException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// One backup as the sink of a copy job. Until the backup is complete, a failure begins it again.
public final class RepositorySink implements JournalSink {
  /// The durable state of a complete backup.
  ///
  /// @param indexes their number
  public record Saved(String id, long millis, long sizeBytes, int indexes) {}

  private final RepositoryWorker worker;
  private final LongFunction<ChainWriter> creation;
  private final int objectBytes;
  private @Nullable Saved saved;

  // Only the worker uses these.
  private @Nullable ChainWriter writer;
  private boolean intact;

  private RepositorySink(
      RepositoryWorker worker, int objectBytes, LongFunction<ChainWriter> creation) {
    this.worker = worker;
    this.objectBytes = objectBytes;
    this.creation = creation;
  }

  /// A sink for a new backup.
  public static RepositorySink create(
      RepositoryWorker worker, int objectBytes, long cluster, List<String> skipped) {
    return new RepositorySink(
        worker,
        objectBytes,
        now -> ChainWriter.create(worker.repository(), cluster, objectBytes, skipped, now));
  }

  /// A sink for further changes of a complete backup.
  public static RepositorySink resume(RepositoryWorker worker, int objectBytes, String id) {
    return new RepositorySink(
        worker, objectBytes, _ -> ChainWriter.resume(worker.repository(), id, objectBytes));
  }

  /// The state after the last commit; null: the backup is not complete.
  public @Nullable Saved saved() {
    return saved;
  }

  @Override
  public void open(Completion<ShardPositions> reply) {
    long now = worker.nowMillis();
    worker.run(
        () -> {
          var _ = discardOnWorker();
          var next =
              writer == null || writer.indexes() == 0
                  ? creation.apply(now)
                  : ChainWriter.resume(worker.repository(), writer.id(), objectBytes);
          writer = next;
          intact = true;
          return next.index().cut();
        },
        reply);
  }

  @Override
  public void catalog(ClusterCatalog catalog, Completion<Boolean> reply) {
    write(open -> open.catalog(catalog), reply.after(_ -> reply.done(true)));
  }

  @Override
  public void append(long shard, List<JournalItem> items, Completion<Boolean> reply) {
    long now = worker.nowMillis();
    write(
        open -> open.append(new ShardItems(shard, items), now),
        reply.after(_ -> {
          worker.env().reached("backup/data-written");
          reply.done(true);
        }));
  }

  @Override
  public void commit(ShardPositions cut, Completion<Boolean> reply) {
    long now = worker.nowMillis();
    write(
        open -> open.commit(cut, now),
        reply.after(state -> {
          if (state.indexes > 0) {
            worker.env().reached("backup/index-written");
            saved = state;
          }
          reply.done(true);
        }));
  }

  /// Deletes the backup unless it is complete. Its job must be stopped.
  public void discard(Completion<Boolean> reply) {
    worker.run(this::discardOnWorker, reply);
  }

  private boolean discardOnWorker() {
    intact = false;
    if (writer != null) {
      writer.discard();
    }
    return true;
  }

  private void write(Consumer<ChainWriter> change, Completion<Saved> reply) {
    worker.run(
        () -> {
          var open = writer;
          // A commit may be queued behind a failed upload, whose items it must not claim.
          if (open == null || !intact) {
            throw new BackupException(BackupException.Kind.TARGET, "an earlier upload has failed");
          }
          intact = false;
          change.accept(open);
          intact = true;
          return new Saved(
              open.id(), open.index().millis(), open.index().totalBytes(), open.indexes());
        },
        reply);
  }
}
