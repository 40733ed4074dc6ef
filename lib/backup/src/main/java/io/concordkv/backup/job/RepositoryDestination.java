package io.concordkv.backup.job;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.ContentHash;
import io.concordkv.backup.journal.DatedDestination;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.repository.BackupCoverage;
import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.repository.ChainWriter;
import io.concordkv.backup.repository.ClockDoubts;
import io.concordkv.backup.repository.GapCause;
import io.concordkv.backup.repository.RepositoryClaim;
import io.concordkv.backup.repository.ShardItems;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One backup as the destination of a copy job. Until the backup is complete, a failure begins it
/// again.
public final class RepositoryDestination implements DatedDestination {
  /// The durable state of a complete backup.
  ///
  /// @param indexes their number
  public record Saved(String id, long millis, long sizeBytes, int indexes) {}

  /// @param repository its id
  public record State(Saved saved, BackupCoverage coverage, long repository) {}

  private record Written(State state, List<GapCause> causes, String doubt) {}

  /// The rates of the two clocks of a machine differ by at most one part in this many.
  private static final int DRIFT_PARTS = 10;

  private final RepositoryWorker worker;
  private final RepositoryClaim claim;

  /// The backup to continue, or empty for a new one.
  private final String resumed;

  private final List<String> skipped;
  private final int objectBytes;

  /// Whether uploads continue after the backup is complete.
  private boolean continuous;

  /// Gets the cause of each new period that cannot be restored.
  private Consumer<GapCause> onGap = _ -> {};

  /// The last time at which the source still had the current catalog, or 0.
  private long catalogSeenMillis;

  /// The time of each shard's newest item.
  private ShardPositions newestMillis = ShardPositions.NONE;

  /// The result of the last write on the worker, or null before the first one.
  private @Nullable State state;

  /// The last confirmed time that the backup covers, or 0.
  private long savedMillis;

  /// The reason why the repository may lack objects, or empty.
  private String doubt = "";

  // The last reading of the two clocks.
  private long readMillis;

  /// The monotonic time at the last reading of the wall clock.
  private long readNanos;

  /// The wall clock after its last step, if that went forward; otherwise 0.
  private long jumpedToMillis;

  // Only the worker uses these.
  private @Nullable ChainWriter writer;

  /// False during a write and after a failed one, when the writer's state may differ from the
  /// repository.
  private boolean intact;

  private RepositoryDestination(
      RepositoryWorker worker,
      RepositoryClaim claim,
      int objectBytes,
      String resumed,
      List<String> skipped) {
    this.worker = worker;
    this.claim = claim;
    this.objectBytes = objectBytes;
    this.resumed = resumed;
    this.skipped = skipped;
    readMillis = worker.nowMillis();
    readNanos = worker.env().clock().nanos();
  }

  /// Returns the wall clock, and notes its steps.
  private long readClock() {
    long nanos = worker.env().clock().nanos();
    long millis = worker.nowMillis();
    long elapsed = Duration.ofNanos(nanos - readNanos).toMillis();
    long step = millis - readMillis - elapsed;
    if (Math.abs(step) > ClockDoubts.SKEW_MILLIS + elapsed / DRIFT_PARTS) {
      jumpedToMillis = step > 0 ? millis : 0;
    }
    readMillis = millis;
    readNanos = nanos;
    return millis;
  }

  /// A destination for a new backup.
  public static RepositoryDestination create(
      RepositoryWorker worker, int objectBytes, RepositoryClaim claim, List<String> skipped) {
    return new RepositoryDestination(worker, claim, objectBytes, "", skipped);
  }

  /// A destination for further changes of a complete backup.
  public static RepositoryDestination resume(
      RepositoryWorker worker, int objectBytes, RepositoryClaim claim, String id) {
    return new RepositoryDestination(worker, claim, objectBytes, id, List.of());
  }

  /// Call it before the destination is opened.
  void setContinuous(boolean continuous) {
    this.continuous = continuous;
  }

  /// Sets the observer of the causes of new gaps. It runs on the loop.
  public void observeGaps(Consumer<GapCause> onGap) {
    this.onGap = onGap;
  }

  /// The state after the last commit, or null if the backup is not complete.
  public @Nullable Saved saved() {
    return state == null ? null : state.saved;
  }

  @Nullable State state() {
    return state;
  }

  boolean isResumed() {
    return !resumed.isEmpty();
  }

  /// The reason why a reader would not find all uploads, or empty if there is none.
  String doubt() {
    return doubt;
  }

  /// The last confirmed time that is restorable, or 0 if there is none.
  long savedMillis() {
    return savedMillis;
  }

  @Override
  public void open(Completion<ShardPositions> reply) {
    long now = readClock();
    catalogSeenMillis = 0;
    worker.run(
        () -> {
          var _ = discardOnWorker();
          var id = writer == null || writer.indexes() == 0 ? resumed : writer.id();
          var next =
              id.isEmpty()
                  ? ChainWriter.create(claim, objectBytes, continuous, skipped, now)
                  : ChainWriter.resume(claim, id, objectBytes, continuous);
          writer = next;
          next.checkPause(now);
          intact = true;
          return next.index();
        },
        reply.<BackupIndex>after(index -> {
          newestMillis = index.evidence().newestMillis();
          reply.done(index.cut());
        }));
  }

  @Override
  public ShardPositions newestMillis() {
    return newestMillis;
  }

  @Override
  public void catalog(ClusterCatalog catalog, Completion<Boolean> reply) {
    long seen = catalogSeenMillis;
    long now = readClock();
    write(open -> open.catalog(catalog, seen, now), reply.after(_ -> reply.done(true)));
  }

  @Override
  public void catalogSeen(long millis) {
    catalogSeenMillis = millis;
  }

  @Override
  public void surveyed(long shard, long sinceMillis) {
    long now = readClock();
    // After a failure, the append of these records fails, too.
    write(open -> open.addGap(shard, sinceMillis, now), Completion.of(_ -> {}, _ -> {}));
  }

  /// Adds a hash, which the next commit or confirmation stores.
  void add(ContentHash hash, Completion<Boolean> reply) {
    write(open -> open.add(hash), reply.after(_ -> reply.done(true)));
  }

  @Override
  public void confirm(long millis, Completion<Boolean> reply) {
    long now = readClock();
    write(
        open -> open.confirm(millis, now),
        reply.after(written -> {
          if (written.saved.indexes > 0) {
            state = written;
            savedMillis = written.coverage.covers(millis) ? millis : savedMillis;
          }
          reply.done(savedMillis == millis);
        }));
  }

  @Override
  public void append(long shard, List<JournalItem> items, Completion<Boolean> reply) {
    long now = readClock();
    write(
        open -> open.append(new ShardItems(shard, items), now),
        reply.after(_ -> {
          worker.env().reached("backup/data-written");
          reply.done(true);
        }));
  }

  @Override
  public void commit(ShardPositions cut, Completion<Boolean> reply) {
    commit(cut, ShardPositions.NONE, reply);
  }

  @Override
  public void commit(ShardPositions cut, ShardPositions newestMillis, Completion<Boolean> reply) {
    long now = readClock();
    write(
        open -> open.commit(cut, newestMillis, now),
        reply.after(written -> {
          if (written.saved.indexes > 0) {
            worker.env().reached("backup/index-written");
            state = written;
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

  private void write(Consumer<ChainWriter> change, Completion<State> reply) {
    long jumped = jumpedToMillis;
    worker.run(
        () -> {
          var open = writer;
          // A commit may be queued behind a failed upload, whose items it must not claim.
          if (open == null || !intact) {
            throw new BackupException(BackupException.Kind.TARGET, "an earlier upload has failed");
          }
          intact = false;
          open.skipTo(jumped);
          change.accept(open);
          intact = true;
          var saved =
              new Saved(
                  open.id(), open.index().millis(), open.index().totalBytes(), open.indexes());
          return new Written(
              new State(saved, open.coverage(), claim.id()), open.takeGapCauses(), open.doubt());
        },
        reply.<Written>after(written -> {
          written.causes.forEach(onGap);
          doubt = written.doubt;
          reply.done(written.state);
        }));
  }
}
