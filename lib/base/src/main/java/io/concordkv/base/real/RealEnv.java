package io.concordkv.base.real;

import io.concordkv.base.Bytes;
import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.StoredFile;
import io.concordkv.base.env.Workers;
import io.concordkv.base.metrics.Measure;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The production environment: the clocks, files, threads and random numbers of the machine.
///
/// If a task or a worker throws, `fatal` is called once, on that thread, and nothing else runs: the
/// state of the node can no longer be trusted.
public final class RealEnv implements Env, AutoCloseable {
  private static final SecureRandom SHARED = new SecureRandom();

  private final Clock clock = new RealClock();
  private final MemoryBudget memory = MemoryBudget.ofHeap(Runtime.getRuntime().maxMemory());
  private final FileBudget fileBudget = FileBudget.of(RealFileLimit.FILES);
  private final SecureRandom secure = new SecureRandom();
  private final long seed = secure.nextLong();
  private final AtomicLong streams = new AtomicLong();
  private final AtomicBoolean failed = new AtomicBoolean();
  private final Consumer<Throwable> fatal;
  private final RealOpenFiles openFiles = new RealOpenFiles();
  private final FileSystem files;
  private final RealWorkers workers;
  private final @Nullable EventLoop own;
  private final Scheduler loop;

  private RealEnv(
      Path directory, String name, Consumer<Throwable> fatal, @Nullable Scheduler loop) {
    this.fatal = fatal;
    files = RealFileSystem.layered(directory, true, openFiles);
    workers = new RealWorkers(name, this::fail);
    own = loop == null ? new EventLoop(name, clock, this::fail) : null;
    this.loop = loop == null ? Objects.requireNonNull(own) : loop;
  }

  /// Creates an environment with its own event loop, on a thread called `name`. `directory`
  /// contains the files and is created if necessary.
  public static RealEnv open(Path directory, String name, Consumer<Throwable> fatal) {
    var env = new RealEnv(directory, name, fatal, null);
    Objects.requireNonNull(env.own).start();
    return env;
  }

  /// The files below `directory`, which need not exist, for callers that need no other part of the
  /// environment.
  public static FileSystem filesIn(Path directory) {
    return RealFileSystem.layered(directory, false);
  }

  /// The files below `directory` as they are on disk, without decryption.
  public static FileSystem rawFilesIn(Path directory) {
    return RealFileSystem.raw(directory);
  }

  /// Creates an environment on an existing loop that outlives it.
  public static RealEnv on(Scheduler loop, Path directory, String name, Consumer<Throwable> fatal) {
    return new RealEnv(directory, name, fatal, loop);
  }

  /// The files below `directory`, which is created if necessary, for callers that need no other
  /// part of the environment.
  public static FileSystem filesUnder(Path directory) {
    return RealFileSystem.layered(directory, true);
  }

  /// Wraps the files of all directories in and below `directory` that this process opens from here
  /// on. A layer of a deeper directory takes precedence.
  public static void layerFiles(Path directory, UnaryOperator<FileSystem> layer) {
    FileLayers.put(directory, layer);
  }

  /// Runs `task` first in each thread for background work that this process starts from here on.
  public static void prepareBackgroundThreads(Runnable task) {
    RealWorkers.prepareBackgroundThreads(task);
  }

  /// Unpredictable bytes, for callers without an environment.
  public static byte[] randomBytes(int bytes) {
    var drawn = new byte[bytes];
    SHARED.nextBytes(drawn);
    return drawn;
  }

  /// An unpredictable number.
  public static long chance() {
    return new SecureRandom().nextLong();
  }

  @Override
  public Clock clock() {
    return clock;
  }

  @Override
  public Scheduler loop() {
    return loop;
  }

  @Override
  public Workers workers() {
    return workers;
  }

  @Override
  public FileSystem files() {
    return files;
  }

  @Override
  public FileBudget fileBudget() {
    return fileBudget;
  }

  @Override
  public MemoryBudget memory() {
    return memory;
  }

  @Override
  public RandomGenerator random(String name) {
    long stream = (long) Crc32c.of(Bytes.of(name)) << 32 | streams.incrementAndGet();
    return new SplittableRandom(new SplittableRandom(seed ^ stream).nextLong());
  }

  @Override
  public byte[] entropy(int bytes) {
    var drawn = new byte[bytes];
    secure.nextBytes(drawn);
    return drawn;
  }

  @Override
  public boolean fault(String site) {
    return false;
  }

  @Override
  public int limit(String name, int normal, int small) {
    return normal;
  }

  @Override
  public void reached(String mark) {}

  @Override
  public void measure(Measure measure, String label, long value) {}

  private void fail(Throwable escaped) {
    if (failed.compareAndSet(false, true)) {
      if (own != null) {
        own.halt();
      }
      workers.halt();
      fatal.accept(escaped);
    }
  }

  /// Stops the loop and the workers. Drops tasks that have not started. Waits for running tasks,
  /// except when called on the loop.
  @Override
  public void close() {
    if (own != null) {
      own.stop();
    }
    workers.stop();
  }

  /// Closes all files that are still open, without a sync. Call it after [#close], which drops the
  /// tasks that would have closed them, such as the rest of a compaction or the release of a view.
  public void closeFiles() {
    openFiles.all().forEach(StoredFile::close);
  }
}
