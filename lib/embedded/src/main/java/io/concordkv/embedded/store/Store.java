package io.concordkv.embedded.store;

import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.lock.LockRequest;
import io.concordkv.embedded.lock.PendingCommit;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.lock.RecentWrites;
import io.concordkv.embedded.lock.StoreLocks;
import io.concordkv.embedded.log.ArchiveLocation;
import io.concordkv.embedded.log.CommitClock;
import io.concordkv.embedded.log.CommitPositions;
import io.concordkv.embedded.log.CommitRecord;
import io.concordkv.embedded.log.LogArchive;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.EngineMetrics;
import io.concordkv.storage.engine.EngineSizes;
import io.concordkv.storage.wal.Wal;
import io.concordkv.storage.wal.WalTail;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An engine behind a write-ahead log, as its single loop sees it.
///
/// The log makes a group of commits durable with one sync, so the engine can write to disk later.
/// Each group passes these steps:
///
/// 1. Commits that arrive while a group is synced wait in a queue and form the next group.
/// 2. A commit is rejected if the disk is full or if it conflicts with writes since its reads
///    ([RecentWrites]). It waits if others hold locks on its keys ([StoreLocks]).
/// 3. It gets the next number, which becomes the mark of the engine, and is written to the engine
///    and the log buffer ([CommitLog]).
/// 4. The log is synced: before step 5, or at intervals with [StoreConfig.SyncPolicy#interval()].
/// 5. The new view of the engine is published to readers, and the callers get their replies.
/// 6. The log is trimmed up to the commit that the engine has made durable ([LogTrimmer]).
///
/// Invariants:
///
/// - The engine makes a commit durable only after the log has it. So the log and its archive lack
///   no commit after a crash.
/// - Opening replays the log from the mark of the engine. An engine in memory has no durable mark:
///   it gets a new checkpoint whenever the log has grown, and opens from that.
/// - Readers see commits in the order of their numbers, and a caller gets its reply only after
///   readers can see its commit.
public final class Store {
  private static final int POSITIONS_PER_LOG = 64;
  private static final int RECORDS_IN_MEMORY = 4;

  private final Env env;
  private final WatchedStoreEnv watch;
  private final long id;
  private final StoreConfig config;
  private final ViewPublisher publisher;
  private final StoreMemory memory;
  private final Wal wal;
  private final DiskSpace space;
  private final LogRetention retention;
  private final CommitLog log;
  private final DelayedSync delayedSync;
  private final RecentWrites recent;
  public final StoreLocks locks;
  public final WriteStalls stalls;
  public final CodecCatalog codecs;
  private final ArrayDeque<PendingCommit> waiting = new ArrayDeque<>();

  /// Commits that waited for locks and now hold them.
  private final ArrayDeque<StoreLocks.Participant> admitted = new ArrayDeque<>();

  private final LogTrimmer trimmer;
  private final ViewRenewal views;

  /// The engine. A migration or an ingestion replaces it.
  private OpenEngine current;

  private final ExclusiveTask exclusive = new ExclusiveTask();
  private final CommitFloor floor;

  /// The number of the last applied commit.
  private long sequence;

  /// The position of the newest log segment when the [CommitFloor] was last raised.
  private long floorSegment;

  /// Whether the task that writes the waiting commits is posted.
  private boolean scheduled;

  /// Whether a group waits for its sync. The next group starts after it.
  private boolean syncing;

  /// Whether the store refuses new commits.
  private boolean closing;

  /// The step of the close that waits for the last commit, or null.
  private @Nullable Runnable onIdle;

  private Store(
      Env env,
      WatchedStoreEnv watch,
      StoreConfig config,
      @Nullable LogArchive archive,
      ViewPublisher publisher,
      StoreIdentity identity,
      OpenEngine current,
      StoreMemory memory) {
    this.env = env;
    this.watch = watch;
    this.memory = memory;
    this.config = config;
    this.publisher = publisher;
    this.current = current;
    id = identity.id();
    var clock = new CommitClock(env.clock());
    stalls = new WriteStalls(env.clock());
    var positions = new CommitPositions(config.logBytes() / POSITIONS_PER_LOG);
    var logEnv = new EngineEnv(env);
    wal =
        Wal.openAt(
            logEnv,
            StoreLayout.LOG,
            config.log(CommitLog.MAX_RECORD_BYTES),
            (record, at) -> {
              var groups = CommitRecord.readGroups(record);
              groups.forEach(current::replay);
              memory.checkReplay();
              positions.add(groups.getLast().lastCommit(), at);
            });
    space = new DiskSpace(env, config.segmentBytes(), this::republish);
    logEnv.onDiskFull(this::logDiskFull);
    retention = new LogRetention(env, wal, space, positions, config, archive, this::trimLog);
    long bound = Math.min(config.logBytes(), config.archiveLagBytes());
    log = new CommitLog(env, wal, clock, retention, bound / POSITIONS_PER_LOG);
    trimmer =
        new LogTrimmer(
            env, space, retention, config.logBytes(), current, this::syncLog, this::trimLog);
    sequence = current.engine.mark();
    floor = new CommitFloor(env, id, sequence);
    floorSegment = wal.newest();
    codecs = new CodecCatalog(env.files(), id, space);
    delayedSync = new DelayedSync(env, wal, log, this::trimLog);
    recent = new RecentWrites(config.recentKeys(), sequence);
    locks = new StoreLocks(env, config.locks(), recent, sequence, this::resume);
    views = new ViewRenewal(env, () -> this.current, this::republish);
  }

  /// Opens the store in the directory of `env`, or creates it. Blocks. Throws a [CorruptionError]
  /// if acknowledged commits may be missing, since there is no other copy of them.
  ///
  /// @param archive the directory to which the log is archived
  public static Store open(
      Env env, StoreConfig config, @Nullable FileSystemDirectory archive, ViewPublisher publisher) {
    return open(env, config, archive, publisher, new SharedMemory());
  }

  /// [Opens or creates][#open(Env, StoreConfig, FileSystemDirectory, ViewPublisher)] a store that
  /// shares its memory with others.
  public static Store open(
      Env host,
      StoreConfig config,
      @Nullable FileSystemDirectory archive,
      ViewPublisher publisher,
      SharedMemory shared) {
    OpenEngine.check(config.engine(), config.settings());
    var watch = new WatchedStoreEnv(host instanceof ReadOnlyEnv readOnly ? readOnly.env() : host);
    Env env = host instanceof ReadOnlyEnv ? new ReadOnlyEnv(watch) : watch;
    var files = env.files();
    boolean almostFull = DiskSpace.freeReserve(files, config.segmentBytes());
    var identity = StoreIdentity.open(env, config.engine());
    var inventory = StoreInventory.read(files, identity.id());
    inventory.requireFiles();
    OpenEngine.discardInactive(files, identity);
    var archived = ArchiveLocation.open(new FileSystemDirectory(files, ""), archive, identity.id());
    var current = OpenEngine.open(env, identity.current(), config.settings());
    CheckpointJob.discard(files, current);
    if (almostFull) {
      current.skipFlushes();
    }
    var memory = new StoreMemory(env, shared, config.memoryBytes(), current);
    boolean opened = false;
    try {
      var store = new Store(env, watch, config, archived, publisher, identity, current, memory);
      if (store.wal.tail() == WalTail.LOST) {
        throw OfflineStore.lostEnd(files);
      }
      inventory.requireCommits(store.sequence);
      store.retention.start(store.id, store.sequence);
      watch.expectAll(identity.current().path());
      store.codecs.load(store.sequence);
      store.publish();
      store.views.start(store::tick);
      opened = true;
      return store;
    } finally {
      if (!opened) {
        memory.leave();
        current.engine.close();
      }
    }
  }

  public void submit(PendingCommit commit) {
    if (closing) {
      commit.reply().accept(new Outcome.StoreClosed());
      return;
    }
    if (commit.transaction() != PendingCommit.NO_TRANSACTION) {
      var aborted = locks.startCommit(commit.transaction(), commit.batch());
      if (aborted != null) {
        commit.reply().accept(aborted);
        return;
      }
    }
    waiting.add(commit);
    schedule();
  }

  public void lock(LockRequest request) {
    locks.lock(request);
  }

  /// Releases the locks of a transaction that ended without a commit.
  public void releaseLocks(long transaction) {
    locks.end(transaction);
  }

  /// Runs `done` when `transaction` has ended, and after the lock timeout at the latest.
  public void awaitEnd(long transaction, Runnable done) {
    locks.awaitEnd(transaction, done);
  }

  private void resume(StoreLocks.Participant participant) {
    admitted.add(participant);
    schedule();
  }

  private boolean hasCommits() {
    return !admitted.isEmpty() || !waiting.isEmpty();
  }

  /// Starts the next group after the tasks that are already queued, so that it includes their
  /// commits.
  private void schedule() {
    if (!scheduled && !syncing) {
      scheduled = true;
      env.loop().post(this::writeGroups);
    }
  }

  private void writeGroups() {
    scheduled = false;
    while (hasCommits() && !syncing) {
      long delay = retention.isFull() ? 0 : current.engine.writeDelayNanos();
      var wait = stalls.delay(isStalled(), delay);
      if (wait.isPositive()) {
        scheduled = true;
        var _ = env.loop().after(wait, this::writeGroups);
        return;
      }
      writeGroup();
    }
    runIfIdle();
  }

  private boolean isStalled() {
    return trimmer.isStalled()
        || exclusive.isStalled()
        || log.isOverloaded()
        || (config.sync().buffers() && delayedSync.exceeds(memory.logBytes()));
  }

  /// A conflict, too, is reported at the end of the group. The caller would retry at once, and
  /// conflict again with the same commit until that is visible.
  private void writeGroup() {
    long before = sequence;
    var replies = new ArrayList<PendingReply>();
    boolean alone = config.sync().eachCommit();
    do {
      var participant = admitted.poll();
      var commit = participant == null ? waiting.remove() : participant.commit();
      var outcome = rejection(commit);
      if (outcome == null) {
        if (participant == null && !locks.admit(commit)) {
          continue;
        }
        outcome = codecs.apply(commit, current.engine, sequence + 1, () -> apply(commit));
      }
      replies.add(new PendingReply(commit, outcome));
      if (outcome instanceof Outcome.Done) {
        log.add(commit.batch());
      }
      if (participant != null) {
        locks.end(participant);
      } else if (commit.transaction() != PendingCommit.NO_TRANSACTION) {
        locks.end(commit.transaction());
      }
    } while (hasCommits() && !log.isFull() && !(alone && sequence > before));
    if (sequence == before) {
      republish(); // a rejected write may have closed the published view
      replies.forEach(PendingReply::send);
      return;
    }
    var interval = config.sync().interval();
    if (interval == null || (config.sync().writesFirst() && !log.tryWrite())) {
      syncing = true;
      log.sync(() -> {
        syncing = false;
        acknowledge(replies);
        schedule();
      });
    } else {
      log.appendIfFull(Math.max(1, memory.logBytes() / RECORDS_IN_MEMORY));
      acknowledge(replies);
      delayedSync.syncWithin(interval);
    }
  }

  /// The log found no space for the group. Later commits are rejected at once instead of waiting
  /// for space.
  private void logDiskFull(FileException noSpace, Runnable retry) {
    space.logDiskFull(noSpace, retry);
    for (var commit = waiting.poll(); commit != null; commit = waiting.poll()) {
      locks.end(commit.transaction());
      commit.reply().accept(new Outcome.Rejected(space.fullError()));
    }
  }

  /// The reason to reject `commit`, whatever locks it holds; null if there is none.
  private @Nullable Outcome rejection(PendingCommit commit) {
    var tooLarge = commit.rejectionIfLarger(config.batchBytes());
    var refused = tooLarge != null ? tooLarge : trimmer.rejection(commit);
    if (refused != null) {
      return refused;
    }
    var overLimit = memory.writeRejection(publisher);
    if (overLimit != null) {
      return new Outcome.Rejected(overLimit);
    }
    var conflict = recent.findConflict(commit.validation());
    return conflict == null ? null : new Outcome.Conflicted(conflict);
  }

  private Outcome apply(PendingCommit commit) {
    var batch = commit.batch();
    boolean _ = copiesForViews() && publisher.closeIfUnused();
    try {
      current.engine.write(batch.mark(sequence + 1));
    } catch (ConcordException refused) {
      return new Outcome.Rejected(refused);
    }
    memory.wrote(batch);
    exclusive.add(batch);
    sequence++;
    recent.limit(memory.conflictBytes());
    recent.add(batch, sequence);
    locks.applied(sequence);
    return new Outcome.Done(sequence);
  }

  /// Whether the engine would copy pages for a view that is replaced right after the write. Closing
  /// that view first is cheaper. Not while locks are held: the new owner of a lock reads at once.
  private boolean copiesForViews() {
    return config.sync().buffers() && current.isInMemory() && locks.isIdle();
  }

  /// Whether [#snapshotRejection()] has to be asked. Any thread may call it.
  public boolean mayRefuseSnapshots() {
    return memory.mayRefuseSnapshots();
  }

  /// The reason to refuse a new snapshot: old readers hold too much memory.
  public Optional<ConcordException> snapshotRejection() {
    return Optional.ofNullable(memory.snapshotRejection(publisher));
  }

  public Engine engine() {
    return current.engine;
  }

  /// The engine's metrics. Their memory includes the memtables that only views hold.
  public EngineMetrics metrics() {
    var own = current.engine.metrics();
    var sizes = own.sizes();
    return own.withSizes(
        new EngineSizes(
            sizes.memory() + current.memory.retainedBufferBytes(), sizes.disk(), sizes.live()));
  }

  private void tick() {
    memory.tick();
    watch.tick();
    if (floorSegment != wal.newest() && !closing && !retention.isFull()) {
      floorSegment = wal.newest();
      long commit = sequence;
      log.sync(() -> floor.raise(commit, () -> {}));
    }
    if (!syncing && !publisher.hasOpenTransactions()) {
      recent.forgetUpTo(sequence);
    }
  }

  private void republish() {
    if (!syncing && !closing) {
      publish();
    }
  }

  private void publish() {
    current.retainView();
    publisher.publish(current.engine.view(), sequence, current::releaseView);
    memory.published();
  }

  private void acknowledge(List<PendingReply> replies) {
    publish();
    // After the publication: a transaction that begins later sees these commits.
    if (publisher.hasOpenTransactions()) {
      recent.index();
      recent.forgetBefore(publisher.oldestSequence());
    } else {
      recent.forgetUpTo(sequence);
    }
    locks.published();
    replies.forEach(PendingReply::send);
    trimLog();
  }

  /// The bytes of the log that the engine has not made durable.
  public long replayBytes() {
    return trimmer.replayBytes();
  }

  private void trimLog() {
    trimmer.trim(sequence, exclusive.logNeededFrom());
  }

  /// The engine may ask while a group is being written to it. That group enters the log later in
  /// the same task, so the sync starts in the next one.
  private void syncLog(Runnable then) {
    env.loop().post(() -> log.sync(then));
  }

  /// Runs `done` when every earlier commit is on disk, in files that the next opening finds.
  public void flush(Runnable done) {
    log.sync(() -> watch.checkAll(done));
  }

  /// Copies all commits so far to [CheckpointJob#DIRECTORY] in the background, then runs `done`.
  /// Calls `refused` if the engine is damaged or the disk is full. One at a time.
  public void checkpoint(Runnable done, Consumer<Throwable> refused) {
    new CheckpointJob(env, current, codecs, () -> closing, done, refused).begin();
  }

  public LogRetention retention() {
    return retention;
  }

  /// Frees the space of overwritten and deleted data. Not during a migration.
  public void compact(ManualCompaction.Request request) {
    new ManualCompaction(env, current, trimmer, views, sequence, () -> closing, request).begin();
  }

  /// Moves to another engine while commits continue. One at a time.
  public void migrate(EngineMigration.Request request) {
    exclusive.migrate(
        request,
        closing,
        () -> migrate(request),
        () -> new EngineMigration(env, current, request, new MigrationHost()));
  }

  public void cancelMigration(String reason) {
    exclusive.cancelMigration(reason);
  }

  /// Adds prepared tables as one commit. One at a time, and not during a migration.
  public void ingest(IngestionJob.Request request) {
    exclusive.ingest(
        request,
        closing,
        () -> new IngestionJob(env, current.engine, locks, request, new IngestionHost()));
  }

  private final class IngestionHost implements IngestionJob.Host {
    @Override
    public boolean isSyncing() {
      return syncing;
    }

    @Override
    public long nextCommit() {
      return sequence + 1;
    }

    @Override
    public void ingested() {
      sequence++;
      trimmer.ingested(sequence);
      floor.raise(sequence, () -> {});
      // The keys of the tables are unknown here, so every older transaction conflicts.
      recent.forgetUpTo(sequence);
      locks.applied(sequence);
      acknowledge(List.of());
    }

    @Override
    public void ended() {
      exclusive.endIngestion();
      runIfIdle();
    }
  }

  private final class MigrationHost implements EngineMigration.Host {
    @Override
    public long id() {
      return id;
    }

    @Override
    public long sequence() {
      return sequence;
    }

    @Override
    public void diskFull(FileException noSpace, Runnable retry) {
      space.diskFull(noSpace, retry);
    }

    @Override
    public void flush(Runnable done) {
      Store.this.flush(done);
    }

    @Override
    public void moveTo(OpenEngine next) {
      current = next;
      trimmer.switchTo(next);
      memory.switchTo(next);
      // The end of a sync in progress publishes its commits.
      if (!syncing) {
        publish();
      }
    }

    @Override
    public void ended() {
      exclusive.endMigration();
      runIfIdle();
    }
  }

  /// Accepts no more commits and lock requests; waiting lock requests fail. Runs `done` when all
  /// queued commits are written and synced. The caller then releases the published views and calls
  /// [#release()].
  public void close(Runnable done) {
    Check.that(!closing, "a store is closed once");
    closing = true;
    locks.close();
    delayedSync.stop();
    retention.stop();
    exclusive.cancel();
    Runnable save =
        () -> FinalFlush.run(env, current, retention.savableBytes(), config.logBytes(), done);
    onIdle = () -> flush(() -> floor.raise(sequence, save));
    schedule();
  }

  private void runIfIdle() {
    var then = onIdle;
    if (then != null && !hasCommits() && !syncing && exclusive.isIdle()) {
      onIdle = null;
      then.run();
    }
  }

  /// Closes the files as they are. After this, nothing may run on the loop but the tasks that this
  /// posts.
  public void release() {
    memory.leave();
    recent.forgetUpTo(sequence);
    wal.close();
    retention.release();
    current.engine.close();
    exclusive.release();
  }
}
