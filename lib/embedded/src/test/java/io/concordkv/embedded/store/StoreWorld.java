package io.concordkv.embedded.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.StoreConfigs;
import io.concordkv.embedded.backup.BackupJob;
import io.concordkv.embedded.backup.BackupLocation;
import io.concordkv.embedded.backup.BackupManifest;
import io.concordkv.embedded.backup.RestoreJob;
import io.concordkv.embedded.backup.RestoreResult;
import io.concordkv.embedded.backup.RestoreTarget;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.lock.LockRequest;
import io.concordkv.embedded.lock.LockScope;
import io.concordkv.embedded.lock.PendingCommit;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.embedded.log.LogArchive;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.PowerCut;
import io.concordkv.testkit.SimDisk;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A store on a simulated machine, and its expected content after each commit.
public final class StoreWorld implements ViewPublisher {
  public static final String BACKUPS = "backups";

  public final Simulation simulation;
  public final List<Throwable> failures = new ArrayList<>();

  /// The expected content after each commit; the index is the commit number.
  public final List<TreeMap<Bytes, Bytes>> contents = new ArrayList<>();

  /// The batch that led to each content.
  private final IdentityHashMap<TreeMap<Bytes, Bytes>, WriteBatch> made = new IdentityHashMap<>();

  /// The progress of the restore that created this store.
  public final List<Progress> progress = new ArrayList<>();

  private final Options options;
  private @Nullable SimEnv env;
  private @Nullable Store store;
  private @Nullable View view;
  private Runnable whenClosed = () -> {};

  /// The memory that the store shares with others; null if it has its own.
  @Nullable SharedMemory memory;

  public long published;
  public long acknowledged;

  public StoreWorld(long seed, Options options) {
    this(new Simulation(seed), options);
  }

  public StoreWorld(Simulation simulation, Options options) {
    this.simulation = simulation;
    this.options = options;
    contents.add(new TreeMap<>());
  }

  /// The progress of a restore, in bytes.
  public record Progress(long done, long total) {}

  /// The same machine, whose store opens with other options.
  public StoreWorld with(Options others) {
    return new StoreWorld(simulation, others);
  }

  /// A reader that keeps its view.
  record Reader(View view, Runnable closed) {
    SortedMap<Bytes, Bytes> content() {
      return StoreWorld.content(view);
    }

    void close() {
      view.close();
      closed.run();
    }
  }

  Reader keepView() {
    var reader = new Reader(Objects.requireNonNull(view), whenClosed);
    view = null;
    return reader;
  }

  @Override
  public void publish(View next, long sequence, Runnable closed) {
    closeView();
    view = next;
    whenClosed = closed;
    published = sequence;
  }

  /// Closes the view of the readers.
  void closeView() {
    if (view != null) {
      view.close();
      whenClosed.run();
      view = null;
    }
  }

  @Override
  public boolean closeIfUnused() {
    closeView();
    return true;
  }

  @Override
  public boolean hasOpenTransactions() {
    return true;
  }

  FileSystem files() {
    return Objects.requireNonNull(env).files();
  }

  SimEnv env() {
    return Objects.requireNonNull(env);
  }

  public SimDisk disk() {
    return simulation.disk("n");
  }

  public Store store() {
    return Objects.requireNonNull(store);
  }

  public boolean alive() {
    return env != null && env.alive();
  }

  /// Opens the store on the disk. Returns false if the machine died meanwhile.
  public boolean open(Consumer<SimDisk> plan) {
    var next = simulation.env("n", failures::add);
    env = next;
    view = null;
    plan.accept(disk());
    try {
      var archive = options.backup().archive();
      store =
          Store.open(
              next,
              StoreConfigs.of(options),
              archive == null ? null : folder(archive.toString()),
              this,
              Objects.requireNonNullElseGet(memory, SharedMemory::new));
      return true;
    } catch (PowerCut _) {
      next.kill();
      return false;
    }
  }

  /// Submits a commit and adds the result to the expected contents.
  public void submit(WriteBatch batch) {
    var next = new TreeMap<>(contents.getLast());
    change(next, batch);
    contents.add(next);
    made.put(next, batch);
    submit(
        batch,
        ValidationSet.NONE,
        outcome -> {
          if (outcome instanceof Outcome.Done(var sequence)) {
            acknowledged = sequence;
          } else if (outcome instanceof Outcome.Rejected) {
            takeBack(next);
          }
        });
  }

  private static void change(Map<Bytes, Bytes> content, WriteBatch batch) {
    for (var change : batch.changes()) {
      switch (change) {
        case WriteBatch.Change.Put(var key, var value) -> content.put(key, value);
        case WriteBatch.Change.Delete(var key) -> content.remove(key);
        case WriteBatch.Change.DeleteRange(var range) -> content.keySet().removeIf(range::contains);
      }
    }
  }

  /// Removes a rejected batch, which has no commit number, from the expected contents.
  private void takeBack(Map<Bytes, Bytes> refused) {
    var there = new IdentityHashMap<TreeMap<Bytes, Bytes>, Integer>();
    for (int i = 0; i < contents.size(); i++) {
      there.put(contents.get(i), i);
    }
    int at = Objects.requireNonNull(there.get(refused));
    contents.remove(at);
    for (int i = at; i < contents.size(); i++) {
      var content = contents.get(i);
      content.clear();
      content.putAll(contents.get(i - 1));
      change(content, Objects.requireNonNull(made.get(content)));
    }
  }

  public void submit(WriteBatch batch, ValidationSet validation, Consumer<Outcome> reply) {
    submit(batch, validation, PendingCommit.NO_TRANSACTION, reply);
  }

  public void submit(
      WriteBatch batch, ValidationSet validation, long transaction, Consumer<Outcome> reply) {
    store().submit(new PendingCommit(batch, validation, transaction, Map.of(), reply));
  }

  public void lock(long transaction, LockScope scope, Consumer<Outcome> reply) {
    store().lock(new LockRequest(transaction, scope, ValidationSet.NONE, reply));
  }

  /// Runs `task` on the store's loop after `delay`.
  public void after(Duration delay, Runnable task) {
    var _ = Objects.requireNonNull(env).loop().after(delay, task);
  }

  /// From now on, each task of a worker takes `time`.
  public void slowWork(Duration time) {
    Objects.requireNonNull(env).slowWork(time.toNanos());
  }

  public void runFor(Duration duration) {
    simulation.runFor(duration);
  }

  /// A directory of the machine.
  public FileSystemDirectory folder(String path) {
    return new FileSystemDirectory(Objects.requireNonNull(env).files(), path);
  }

  /// Makes the backup `name` in [#BACKUPS]. Returns null if the machine died meanwhile.
  public @Nullable BackupManifest backup(String name, @Nullable String base) {
    var archive = options.backup().archive();
    try {
      return new BackupJob(
              Objects.requireNonNull(env),
              StoreConfigs.of(options),
              archive == null ? null : folder(archive.toString()),
              new Source(),
              new BackupLocation(folder(BACKUPS), name),
              _ -> {},
              (_, _) -> {})
          .run(base);
    } catch (PowerCut | Dead _) {
      Objects.requireNonNull(env).kill();
      for (var failure : failures) {
        throw new AssertionError("the machine failed", failure);
      }
      return null;
    }
  }

  private static final class Dead extends RuntimeException {}

  private final class Source implements BackupJob.Source {
    @Override
    public long publishedCommit() {
      return published;
    }

    @Override
    public void checkpoint() {
      Optional<Throwable> refusal =
          await(answer ->
              store()
                  .checkpoint(
                      () -> store().flush(() -> answer.accept(Optional.empty())),
                      failure -> answer.accept(Optional.of(failure))));
      if (refusal.isPresent()) {
        throw refusal.get() instanceof CorruptionError damage
            ? damage
            : new AssertionError(refusal.get());
      }
    }

    @Override
    public Optional<String> archiveLog() {
      return await(answer -> store().retention().archiveAll(answer));
    }
  }

  private <T> T await(Consumer<Consumer<T>> task) {
    var answers = new ArrayList<T>();
    after(Duration.ZERO, () -> task.accept(answers::add));
    simulation.runUntil(() -> !answers.isEmpty() || !alive(), Duration.ofMinutes(1));
    if (answers.isEmpty()) {
      throw new Dead();
    }
    return answers.getFirst();
  }

  /// Restores a store to this machine, which has none. Returns null if the machine died meanwhile.
  public @Nullable RestoreResult restore(RestoreJob restore, Consumer<SimDisk> plan) {
    var next = simulation.env("n", failures::add);
    env = next;
    try {
      RestoreJob.clear(folder(""));
      plan.accept(disk());
      var done = new ArrayList<RestoreResult>();
      restore.run(next, done::add);
      simulation.runUntil(() -> !done.isEmpty() || !alive(), Duration.ofMinutes(1));
      return done.isEmpty() ? null : done.getFirst();
    } catch (PowerCut _) {
      next.kill();
      return null;
    }
  }

  /// A new machine with `backup` restored up to `until`, optionally with the archive.
  public StoreWorld restored(String backup, boolean withArchive, RestoreTarget until) {
    var target = new StoreWorld(2, options.withBackup(BackupOptions.DEFAULT));
    var archive = withArchive ? options.backup().archive() : null;
    var restored =
        target.restore(
            new RestoreJob(
                folder(BACKUPS),
                backup,
                archive == null ? null : LogArchive.of(folder(archive.toString())),
                until,
                (done, total) -> target.progress.add(new Progress(done, total))),
            _ -> {});
    target.simulation.powerCut("n");
    target.open(_ -> {});
    if (restored == null || restored.commit() != target.published) {
      throw new AssertionError("restored to " + restored + ", opened at " + target.published);
    }
    return target;
  }

  /// The time of day of the machine.
  public Instant wall() {
    return Objects.requireNonNull(env).clock().wall();
  }

  /// The content that readers see.
  public SortedMap<Bytes, Bytes> content() {
    return content(Objects.requireNonNull(view));
  }

  private static SortedMap<Bytes, Bytes> content(View view) {
    var found = new TreeMap<Bytes, Bytes>();
    try (var cursor = view.scan(KeyRange.ALL, Order.ASCENDING)) {
      while (cursor.next()) {
        found.put(cursor.key(), cursor.value());
      }
    }
    return found;
  }
}
