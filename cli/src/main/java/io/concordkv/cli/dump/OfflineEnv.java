package io.concordkv.cli.dump;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Timer;
import io.concordkv.base.env.Workers;
import io.concordkv.base.metrics.Measure;
import io.concordkv.base.real.RealDirectories;
import io.concordkv.base.real.RealEnv;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// An environment without threads and timers. Posted tasks run in [#settle()]. It reads the files
/// of a node directory through [OverlayFiles].
final class OfflineEnv implements Env, AutoCloseable {
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private final Path scratch;
  private final RealEnv looked;
  private final RealEnv written;
  private final FileSystem files;

  private OfflineEnv(Path directory, Path scratch) {
    this.scratch = scratch;
    looked = RealEnv.on(new Tasks(tasks), directory, "dump", OfflineEnv::escaped);
    written = RealEnv.on(new Tasks(tasks), scratch, "dump", OfflineEnv::escaped);
    files = new OverlayFiles(looked.files(), written.files());
  }

  static OfflineEnv over(Path directory) {
    if (!Files.isDirectory(directory)) {
      throw new CommandFailure(ExitCode.IO, directory + " is not a directory");
    }
    try {
      return new OfflineEnv(directory, Files.createTempDirectory("concord-dump"));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a directory for temporary files", e);
    }
  }

  /// Returns the files of an existing directory for reading.
  static FileSystem reading(Path directory) {
    return RealEnv.on(new Tasks(new ArrayDeque<>()), directory, "dump", OfflineEnv::escaped)
        .files();
  }

  /// Runs all posted tasks, and the tasks that they post.
  void settle() {
    for (var task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  @Override
  public Clock clock() {
    return looked.clock();
  }

  @Override
  public Scheduler loop() {
    return looked.loop();
  }

  @Override
  public Workers workers() {
    return new Workers() {
      @Override
      public <T> void run(Lane lane, Supplier<T> work, Scheduler home, Consumer<T> then) {
        tasks.add(() -> then.accept(work.get()));
      }
    };
  }

  @Override
  public FileSystem files() {
    return files;
  }

  @Override
  public RandomGenerator random(String name) {
    return looked.random(name);
  }

  @Override
  public byte[] entropy(int bytes) {
    return looked.entropy(bytes);
  }

  @Override
  public boolean fault(String site) {
    return false;
  }

  @Override
  public MemoryBudget memory() {
    return MemoryBudget.unlimited();
  }

  @Override
  public FileBudget fileBudget() {
    return FileBudget.unlimited();
  }

  @Override
  public int limit(String name, int normal, int small) {
    return normal;
  }

  @Override
  public void reached(String mark) {}

  @Override
  public void measure(Measure measure, String label, long value) {}

  @Override
  public void close() {
    looked.close();
    written.close();
    try {
      RealDirectories.deleteTree(scratch);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot remove temporary files", e);
    }
  }

  private static void escaped(Throwable failure) {
    throw new IllegalStateException("nothing runs on other threads here", failure);
  }

  private record Tasks(Queue<Runnable> tasks) implements Scheduler {
    @Override
    public void post(Runnable task) {
      tasks.add(task);
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
      return () -> {};
    }
  }
}
