package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.env.Env;
import io.concordkv.embedded.access.CallMeters;
import io.concordkv.embedded.access.ExclusiveCalls;
import io.concordkv.embedded.access.LoopCalls;
import io.concordkv.embedded.access.SharedView;
import io.concordkv.embedded.access.StoreRuntime;
import io.concordkv.embedded.access.TransactionLocks;
import io.concordkv.embedded.access.ViewCursor;
import io.concordkv.embedded.backup.BackupJob;
import io.concordkv.embedded.backup.BackupLocation;
import io.concordkv.embedded.backup.OpenStoreSource;
import io.concordkv.embedded.backup.ReadThrottle;
import io.concordkv.embedded.files.DirectoryLock;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.log.LogArchiver;
import io.concordkv.embedded.store.CodecCatalog;
import io.concordkv.embedded.store.EngineMigration;
import io.concordkv.embedded.store.Store;
import io.concordkv.embedded.store.StoreRemoval;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.EngineMetrics;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// An ordered map of byte strings in a directory, for one process and all its threads.
///
/// ```java
/// try (var db = ConcordDb.open(Path.of("data"))) {
///   db.put(Bytes.of("greeting"), Bytes.of("hello"));
///   for (var pair : db.scan(KeyRange.ALL, Order.ASCENDING)) {
///     System.out.println(pair.getKey() + " = " + pair.getValue());
///   }
/// }
/// ```
///
/// Many threads call the store, but its engine has one owner: the loop of a [Store].
///
/// 1. A write posts its commit to the loop and waits. The caller runs an idle loop itself.
/// 2. The loop writes the commit to the engine and to the log. It replies when the commit is as
///    durable as [Durability] demands.
/// 3. Before the reply, the loop publishes a new view of the content. Reads use the latest view and
///    do not enter the loop.
///
/// Invariants:
///
/// - A read takes no lock. It waits for a writer only if the engine is in memory, and at most until
///   the writes in progress end.
/// - After a write returns, every reader sees it.
/// - A failed write to disk stops the store, and so does the loss of a file or of the lock: from
///   then on every call throws a [StoppedException].
/// - A write to a key that a transaction has locked waits until that transaction ends. If the lock
///   keeps its owner for [LockOptions#timeout()], the write fails with a [LockTimeoutException] and
///   writes nothing.
/// - Arguments are checked in the thread of the caller, so its mistakes do not stop the store.
/// - An interrupt ends only the wait for a lock, with a `ConcordException`. It stays set.
///
/// Transactions are optimistic or pessimistic ([Control]); [#transact] combines both and suits most
/// programs. [io.concordkv.embedded.map.StoredMap] adds named maps with typed keys and values.
public final class ConcordDb implements AutoCloseable {
  private final Options options;
  private final StoreRuntime runtime;
  private final Env env;
  private final Store store;
  private final LoopCalls calls;
  private final SharedView.Latest latest;
  private final TransactionLocks locks;
  private final ExclusiveCalls exclusive;
  private final CallMeters meters;
  private final CommitCalls commits;
  private final TransactionRunner transactions;

  /// Whether [#close] has been called.
  private volatile boolean closing;

  /// The final value of [#replayBytes()].
  private volatile long replayBytesAtClose = -1;

  ConcordDb(Options options, StoreRuntime runtime) {
    this.options = options;
    this.runtime = runtime;
    env = runtime.env();
    store = runtime.store();
    calls = runtime.calls();
    latest = runtime.views().latest;
    exclusive = new ExclusiveCalls(runtime);
    meters = CallMeters.of(env.clock());
    commits = new CommitCalls(runtime, meters);
    transactions =
        new TransactionRunner(this, calls, runtime.views().openTransactions, options.attempts());
    locks = new TransactionLocks(env.loop(), store, calls, latest, TransactionRunner::check);
  }

  /// [Opens or creates][#open(Path, Options)] the store in `directory`, with [Options#DEFAULT].
  public static ConcordDb open(Path directory) {
    return open(directory, Options.DEFAULT);
  }

  /// Opens the store in `directory`, or creates it, and recovers every write that was acknowledged
  /// as durable. The directory must hold nothing else. Throws a `FileException` with the kind
  /// `LOCKED` if the store is already open, here or in another process, and a [CorruptionError] if
  /// files are damaged or missing.
  public static ConcordDb open(Path directory, Options options) {
    Backups.checkPlaceOfStore(requireNonNull(directory, "directory"));
    requireNonNull(options, "options");
    var archivePath = options.backup().archive();
    if (archivePath != null) {
      StoreLayout.checkOutside(directory, archivePath);
      Encryption.checkCopy(directory, archivePath);
    }
    var archive = options.backup().archiveFolder();
    var chosen = options.forStoreIn(directory);
    return new ConcordDb(
        chosen,
        StoreRuntime.open(
            directory,
            chosen.storeConfig(),
            archive,
            StoppedException::failed,
            StoppedException::closed));
  }

  /// Opens a closed store or a checkpoint [for reading][#openReadOnly(Path, Options)], with
  /// [Options#DEFAULT].
  public static ConcordDb openReadOnly(Path directory) {
    return openReadOnly(directory, Options.DEFAULT);
  }

  /// Opens a closed store or a checkpoint for reading. It needs no write permission and changes no
  /// data. Any number of processes may do so at once, and [#open] fails meanwhile. Calls that
  /// write, compact, copy or migrate the store throw an [UnsupportedOperationException].
  ///
  /// Throws a `FileException` with the kind `NOT_FOUND` if there is no store, and with `LOCKED` if
  /// it is open for writing.
  public static ConcordDb openReadOnly(Path directory, Options options) {
    Backups.checkPlaceOfStore(requireNonNull(directory, "directory"));
    requireNonNull(options, "options");
    DirectoryLock.requireStore(directory);
    var chosen = options.forStoreIn(directory).withDurability(Durability.GROUPED);
    return new ConcordDb(
        chosen,
        StoreRuntime.openReadOnly(
            directory, chosen.storeConfig(), StoppedException::failed, StoppedException::closed));
  }

  /// Removes the store in `directory`, whatever its engine. It must not be open. Other files in the
  /// directory, the archive and backups stay. Throws a [io.concordkv.base.ConcordException] if
  /// there is no store, and a `FileException` with the kind `LOCKED` if it is open. After an
  /// interruption, the next call removes the rest.
  public static void destroy(Path directory) {
    var files = DirectoryLock.filesOf(directory);
    StoreRemoval.check(files);
    try (var _ = DirectoryLock.acquire(files)) {
      StoreRemoval.run(files);
      StoreRemoval.deleteIfEmpty(files);
    }
  }

  /// Returns the latest committed value of `key`, or null if it does not exist.
  ///
  /// @throws CorruptionError if the stored data is damaged
  /// @throws StoppedException if the store is closed or has failed
  public @Nullable Bytes get(Bytes key) {
    long began = meters.get().begin();
    var content = acquireView();
    try {
      return content.get(key);
    } finally {
      content.release();
      meters.get().end(began);
    }
  }

  /// The values of `keys`, in their order and all from the same view; null for a missing key.
  public List<@Nullable Bytes> getAll(List<Bytes> keys) {
    long began = meters.getAll().begin();
    var content = acquireView();
    try {
      return content.getAll(keys);
    } finally {
      content.release();
      meters.getAll().end(began);
    }
  }

  /// Creates a key or replaces its value. On return, the write is visible to all readers, and as
  /// durable as [Options#durability()] requires.
  ///
  /// @throws LockTimeoutException if a transaction keeps the key locked; nothing is written
  /// @throws StoppedException if the store is closed or has failed; the write may or may not be
  ///   present after reopening
  public void put(Bytes key, Bytes value) {
    commits.write(new WriteBatch().put(Transaction.copyOf(key), value));
  }

  /// Deletes a key if it exists, with the durability and errors of [#put].
  public void delete(Bytes key) {
    commits.write(new WriteBatch().delete(Transaction.copyOf(key)));
  }

  /// Deletes all keys in `range`. [WriteBatch#deleteRange(KeyRange)] describes the cost.
  public void deleteRange(KeyRange range) {
    commits.write(new WriteBatch().deleteRange(range));
  }

  /// Atomically replaces the value of `key` with the result of `change`; null stands for no value.
  /// `change` may run several times. Returns the new value.
  public @Nullable Bytes update(Bytes key, UnaryOperator<@Nullable Bytes> change) {
    requireNonNull(key, "key");
    requireNonNull(change, "change");
    return this.<@Nullable Bytes>transact(Isolation.SNAPSHOT, tx -> tx.update(key, change));
  }

  /// Writes a batch atomically, with the durability and errors of [#put]. Sets the batch's mark to
  /// the commit number.
  public void write(WriteBatch batch) {
    // The loop reads a batch even after the reply, when the caller may change it again.
    var copy = requireNonNull(batch, "batch").copy();
    try {
      commits.write(copy);
    } finally {
      batch.mark(copy.mark());
    }
  }

  CommitCalls commits() {
    return commits;
  }

  CodecCatalog codecs() {
    return store.codecs;
  }

  TransactionLocks locks() {
    return locks;
  }

  /// The pairs in `range` at this moment, in `order`. The caller must close the cursor.
  public Cursor scan(KeyRange range, Order order) {
    long began = meters.scan().begin();
    var cursor = ViewCursor.over(acquireView().readBy("cursor"), range, order);
    meters.scan().end(began);
    return cursor;
  }

  /// The pairs with keys that start with `prefix`, ascending. The caller must close the cursor.
  public Cursor prefix(Bytes prefix) {
    return scan(KeyRange.prefix(prefix), Order.ASCENDING);
  }

  /// The number of pairs in `range`. Scans them unless the engine keeps a count.
  public long count(KeyRange range) {
    try (var snapshot = new Snapshot(acquireView(), this)) {
      return snapshot.count(range);
    }
  }

  /// The content at this moment, for any number of reads. The caller must close the snapshot.
  ///
  /// @throws ConcordException with `MEMORY_LIMIT` while old readers hold too much memory
  public Snapshot snapshot() {
    if (store.mayRefuseSnapshots()) {
      var rejection =
          calls.<Optional<ConcordException>>call(
              env.loop(), answer -> answer.complete(store.snapshotRejection()));
      if (rejection.isPresent()) {
        throw rejection.get();
      }
    }
    return new Snapshot(acquireView().readBy("snapshot"), this);
  }

  /// Begins an optimistic transaction. The caller must commit or close it.
  public Transaction begin(Isolation isolation) {
    return begin(isolation, Control.OPTIMISTIC);
  }

  /// Begins a transaction. The caller must commit or close it.
  public Transaction begin(Isolation isolation, Control control) {
    return transactions.begin(isolation, control);
  }

  void transactionEnded() {
    transactions.transactionEnded();
  }

  int maxReads() {
    return options.recentKeys();
  }

  /// Runs `work` in a transaction and commits it. After a [ConflictException] it runs again, up to
  /// [Options#attempts()] times. Any other exception from `work` ends the transaction without a
  /// write.
  ///
  /// The first attempt is optimistic. Later attempts are serializable and pessimistic, and keep the
  /// age of the first. They lock keys that an earlier attempt wrote as soon as they read them. So
  /// only an older transaction can abort them, and each retry first waits for that one to end:
  /// every transaction succeeds in the end. `work` must not write locked keys outside its
  /// transaction, nor wait for a thread that does: that ends with a [LockTimeoutException].
  public <T extends @Nullable Object> T transact(
      Isolation isolation, Function<Transaction, T> work) {
    return transactions.transact(isolation, work);
  }

  /// Waits until every acknowledged write is on disk. Needed only with [Durability.Interval] and
  /// [Durability.Written].
  public void flush() {
    this.<Boolean>run(answer -> store.flush(() -> answer.complete(true)));
  }

  /// Starts to free the space of overwritten and deleted data, in the background. `lsm` merges all
  /// tables into the deepest level and rewrites value files without the unused values. Returns at
  /// once; [#metrics()] shows the remaining work.
  public void compact() {
    runtime.requireWritable();
    this.<Boolean>run(answer -> {
      store.engine().reclaim();
      answer.complete(true);
    });
  }

  /// Frees the space of overwritten and deleted data. Returns when the work is done, earlier writes
  /// are in the engine and the log is trimmed. Throws a [CorruptionError] for damage, which stays
  /// as it is. Waits for a checkpoint, backup or migration in progress.
  ///
  /// @param progress receives the estimated bytes left to process, in this thread; an exception
  ///   from it is thrown after the work is done
  public void compact(LongConsumer progress) {
    exclusive.compact(progress);
  }

  /// The metrics of the engine, and of the calls `get`, `getAll`, `scan` (the creation of the
  /// cursor), `write` and transaction `commit`. `stall` measures how long all writes waited for the
  /// engine, the log or its archive. Every call is counted; one in 64 is timed. The size of the
  /// memory includes the write buffers that only old snapshots, cursors and transactions still
  /// hold.
  public EngineMetrics metrics() {
    return calls.<EngineMetrics>call(
        env.loop(),
        answer -> answer.complete(store.metrics().with(meters.metrics(store.stalls.metrics()))));
  }

  /// The damage that reads or background work found so far, with the file and the next step. Intact
  /// data stays readable and writable while the engine has space beside the damage. After that,
  /// writes fail with a [CorruptionError].
  public Optional<CorruptionError> damage() {
    return calls.call(
        env.loop(), answer -> answer.complete(Optional.ofNullable(store.engine().damage())));
  }

  /// Copies every acknowledged write to the new directory `target`, which opens as a store; later
  /// writes may be included. Other calls continue. `target` must be on the file system of this
  /// store and appears when it is complete; the two share tables by hard links. Throws a
  /// [CorruptionError] if the engine knows of damage, and a `FileException` for a file error such
  /// as a full disk; the store continues.
  public void checkpoint(Path target) {
    exclusive.checkpoint(target);
  }

  /// Backs up every acknowledged write to the new directory `target`; later writes may be included.
  /// Other calls continue, and the backup reads at most as many bytes per second as [BackupOptions]
  /// allows. It is valid once its manifest is written. After an interruption, a backup of the same
  /// name starts again.
  ///
  /// All files are copied, so `target` may be on another file system. Throws a [CorruptionError] if
  /// a file to copy is damaged, and a `ConcordException` if this store is encrypted and the parent
  /// of `target` has no keys ([Encryption#allowPlaintext]). [Backups] lists, verifies and restores
  /// backups.
  public BackupInfo backup(Path target, Consumer<BackupProgress> progress) {
    return backup(locate(target), null, progress);
  }

  /// Makes an incremental [backup][#backup(Path, Consumer)], which has only what the earlier backup
  /// `base` lacks. `base` must be a backup of this store in the same parent directory, and
  /// restoring needs it. With the engine `lsm`, the new files are copied. With other engines it is
  /// the log since `base` if it is archived ([BackupOptions#archive()]), and the changed files if
  /// not.
  public BackupInfo backup(Path target, Path base, Consumer<BackupProgress> progress) {
    var at = locate(target);
    return backup(at, at.sibling(base), progress);
  }

  private BackupLocation locate(Path target) {
    StoreLayout.checkOutside(runtime.directory(), requireNonNull(target, "target"));
    var at = BackupLocation.of(target);
    Encryption.checkCopy(runtime.directory(), Path.of(at.parent().describe()));
    return at;
  }

  BackupInfo backup(BackupLocation at, @Nullable String base, Consumer<BackupProgress> progress) {
    return exclusive.run(() -> {
      var source = new OpenStoreSource(env, calls, store, latest);
      var pace = new ReadThrottle(env, calls, options.backup().bytesPerSecond());
      var job =
          new BackupJob(
              env,
              options.storeConfig(),
              runtime.archive(),
              source,
              at,
              pace,
              BackupProgress.to(progress));
      return Backups.info(at.name(), job.run(base));
    });
  }

  /// The state of the log archive; empty if the log is not archived.
  public Optional<ArchiveState> archiveState() {
    return calls
        .<Optional<LogArchiver.State>>call(
            env.loop(), answer -> answer.complete(store.retention().state()))
        .map(ArchiveState::of);
  }

  /// Moves the store to another engine, or to the same engine with other settings, and returns when
  /// it is in use. Reads and writes continue. Writes wait only for the final switch, and while the
  /// copy is too far behind. Afterwards, the store opens with that engine.
  ///
  /// If the migration fails or is interrupted, the store keeps its engine and all its data. A
  /// `ConcordException` reports data that the other engine rejected. One migration runs at a time.
  ///
  /// @param settings of the engine, by name
  /// @param progress receives updates in this thread; an exception from it cancels the migration
  public void migrate(
      String engine, Map<String, String> settings, Consumer<MigrationProgress> progress) {
    requireNonNull(engine, "engine");
    var copy = Options.checkedCopy(settings);
    exclusive.migrate(
        it ->
            new EngineMigration.Request(
                engine, copy, MigrationProgress.to(it::report), it::complete, it::fail),
        progress);
  }

  /// Adds prepared tables ([PreparedTable]) as one atomic commit, newer than every earlier write.
  /// The key ranges of the tables must not overlap. The tables bypass the log, and their files stay
  /// unchanged. Returns when the data is durable.
  ///
  /// Reads continue. Writes to the key ranges of the tables wait during the ingestion, all writes
  /// during its last step, and transactions that have already read conflict.
  ///
  /// On failure nothing changes. Throws a `ConcordException` if the engine does not support
  /// ingestion (`lsm` does) or the files are invalid, a [CorruptionError] if they are damaged, and
  /// a [LockTimeoutException] if a transaction holds locks in their ranges. One ingestion runs at a
  /// time. The log archive lacks the tables: back up the store afterwards.
  public void ingest(List<Path> tables) {
    var paths = PreparedTable.pathsOf(tables);
    long number = transactions.number();
    TransactionRunner.check(
        exclusive.ingest(number, answer -> PreparedTable.order(paths, number, answer)));
  }

  private <T> void run(Consumer<CompletableFuture<T>> task) {
    var _ = calls.call(env.loop(), task);
  }

  /// The latest view. The caller must release it.
  SharedView acquireView() {
    calls.ensureRunning();
    return latest.acquire();
  }

  /// The bytes of the log that the next opening has to replay into the engine. After [#close()]
  /// that is a few MiB at most, unless the disk was full or too slow to flush the engine. -1 if the
  /// store failed.
  public long replayBytes() {
    return closing
        ? replayBytesAtClose
        : calls.<Long>call(env.loop(), it -> it.complete(store.replayBytes()));
  }

  /// Waits for writes in progress, makes every acknowledged write durable and releases the
  /// directory. If the engine lacks much of the log, it is flushed first so that the next opening
  /// is fast. That takes up to 5 seconds and is skipped on a full disk ([#replayBytes()]). Open
  /// snapshots, cursors and transactions become unusable. Does nothing if the store is closed.
  ///
  /// @throws StoppedException if files of the store were deleted or replaced, or if it has failed
  ///   and may have lost acknowledged writes that were not synced yet. The directory is released
  ///   nevertheless
  @Override
  public synchronized void close() {
    if (closing) {
      return;
    }
    closing = true;
    try {
      settle();
    } catch (StoppedException failed) {
      if (failed.hasLostFiles()) {
        throw failed.copy();
      }
      // In the other modes, each acknowledged write is durable already.
      if (options.storeConfig().sync().interval() != null) {
        throw failed.unsaved();
      }
    } finally {
      release();
    }
  }

  private void release() {
    try {
      runtime.stop().run();
      calls.stop(StoppedException.closed());
      latest.replace(null);
      store.release();
    } finally {
      runtime.unlock().run();
    }
  }

  /// Accepts no more calls, and makes every acknowledged write durable.
  void settle() {
    replayBytesAtClose =
        calls.<Long>call(
            env.loop(),
            answer -> {
              latest.replace(null);
              store.close(() -> answer.complete(store.replayBytes()));
            });
  }
}
