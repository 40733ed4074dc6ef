package io.concordkv.cli.process;

import io.concordkv.base.real.RealEnv;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Lowers the priority of the JVM's optimizing compiler. Under load a new server needs some 10 s of
/// processor time for it. On a busy machine that time would be missing for requests, which run well
/// enough with code of the first compiler. For the same reason, flushes, compactions, snapshots and
/// other background work get a lower priority.
final class CompilerPriority {
  /// Linux gives such a thread a tenth of the time that it gives to others, and all that is idle.
  private static final int NICE = 10;

  /// Linux gives such a thread a third of the time that it gives to others. With much less, flushes
  /// would fall behind the writes.
  private static final int BACKGROUND_NICE = 5;

  /// A server that is not ready after this time recovers much data, or waits for other members.
  private static final Duration USUAL_START = Duration.ofMillis(1500);

  private static final Path THREADS = Path.of("/proc/self/task");

  /// The kernel cuts names of threads to 15 characters. Compiler threads that the JVM adds later
  /// are started by this one, and get its priority.
  private static final String OPTIMIZER = "C2 CompilerThre";

  private CompilerPriority() {}

  /// Lowers the priority when the server is `ready`, because the call loads many classes. A server
  /// with a long recovery does so earlier. Returns the thread that waits for this.
  static Thread lowerWhen(CountDownLatch ready) {
    return Thread.ofPlatform()
        .name("compiler-priority")
        .daemon()
        .start(() -> {
          try {
            var _ = ready.await(USUAL_START.toMillis(), TimeUnit.MILLISECONDS);
            lower();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  static void lower() {
    setNice(OPTIMIZER, NICE);
  }

  /// Call it before the server starts its threads. Systems without `/proc` have one priority for
  /// the whole process, which stays as it is.
  static void lowerBackgroundWork() {
    if (Files.isDirectory(THREADS)) {
      RealEnv.prepareBackgroundThreads(() -> UnixCalls.setNice(0, BACKGROUND_NICE));
    }
  }

  /// Sets the nice value of the threads whose names start so. Does nothing on systems without
  /// `/proc`.
  static void setNice(String name, int nice) {
    if (!Files.isDirectory(THREADS)) {
      return;
    }
    try (var threads = Files.newDirectoryStream(THREADS)) {
      for (var thread : threads) {
        if (nameOf(thread).startsWith(name)) {
          UnixCalls.setNice(Integer.parseInt(thread.getFileName().toString()), nice);
        }
      }
    } catch (IOException | UncheckedIOException | DirectoryIteratorException unreadable) {
      // Without a lower priority the server works, too.
    }
  }

  /// Returns the name of a thread in `/proc`, or an empty string if the thread has ended.
  static String nameOf(Path thread) {
    try {
      return Files.readString(thread.resolve("comm")).strip();
    } catch (IOException ended) {
      return "";
    }
  }
}
