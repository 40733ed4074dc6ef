package io.concordkv.base.real;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.base.env.StoredFile;
import io.concordkv.base.env.Workers;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Java closes a channel for all threads if one of them is interrupted while it uses it.
final class InterruptedReaderTest {
  @TempDir Path directory;

  private StoredFile open(Mode mode) {
    var files = RealEnv.filesIn(directory);
    try (var file = files.open("file", Mode.WRITE)) {
      file.write(0, ByteBuffer.wrap(new byte[] {1, 2, 3, 4}));
    }
    return files.open("file", mode);
  }

  private static void read(StoredFile file) {
    var target = ByteBuffer.allocate(4);
    assertThat(file.read(0, target)).isEqualTo(4);
    assertThat(target.array()).containsExactly(1, 2, 3, 4);
  }

  @AfterEach
  void forget() {
    var _ = Thread.interrupted();
  }

  @ParameterizedTest
  @EnumSource(names = {"READ", "WRITE"})
  void an_interrupted_thread_can_read_and_so_can_all_others(Mode mode) {
    try (var file = open(mode)) {
      Thread.currentThread().interrupt();
      read(file);
      assertThat(file.size()).isEqualTo(4);
      assertThat(Thread.interrupted()).as("it is for the caller to deal with").isTrue();
      read(file);
      assertThat(file.size()).isEqualTo(4);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"READ", "WRITE"})
  void an_interrupt_during_a_read_affects_no_reader(Mode mode) {
    try (var file = open(mode);
        var pool = Executors.newFixedThreadPool(2)) {
      var done = new AtomicBoolean();
      var reads = new AtomicInteger();
      var reader = new CompletableFuture<Thread>();
      var interrupted =
          CompletableFuture.runAsync(
              () -> {
                reader.complete(Thread.currentThread());
                while (!done.get()) {
                  read(file);
                  reads.incrementAndGet();
                }
              },
              pool);
      var other =
          CompletableFuture.runAsync(
              () -> {
                while (!done.get()) {
                  read(file);
                  if (mode == Mode.WRITE) {
                    file.write(0, ByteBuffer.wrap(new byte[] {1, 2, 3, 4}));
                  }
                }
              },
              pool);
      while (reads.get() < 2_000 && !interrupted.isDone() && !other.isDone()) {
        reader.join().interrupt();
      }
      done.set(true);
      interrupted.join();
      other.join();
    }
  }

  @Test
  void an_interrupted_thread_can_write_sync_and_lock() throws Exception {
    Thread.currentThread().interrupt();
    var files = RealEnv.filesUnder(directory.resolve("made"));
    try (var _ = files.lock("LOCK");
        var file = files.open("file", Mode.CREATE)) {
      file.preallocate(100);
      file.write(0, ByteBuffer.wrap(new byte[] {1, 2, 3, 4}));
      file.truncate(4);
      file.sync();
      files.syncDirectory("");
      read(file);
    }
    files.lockForReading("LOCK").close();
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void an_interrupted_thread_waits_for_the_workers_that_it_stops() {
    var env = RealEnv.open(directory, "stopped", Throwable::printStackTrace);
    var closer = Thread.currentThread();
    var started = new CompletableFuture<Boolean>();
    var closed = new AtomicBoolean();
    var ended = new AtomicBoolean();
    Supplier<Boolean> work =
        () -> {
          started.complete(true);
          while (!closed.get() && closer.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
          }
          ended.set(!closed.get());
          return true;
        };
    env.workers().run(Workers.Lane.LOG, work, env.loop(), _ -> {});
    started.join();
    closer.interrupt();
    env.close();
    closed.set(true);
    assertThat(ended).isTrue();
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void a_closed_file_stays_closed() {
    var file = open(Mode.READ);
    file.close();
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> read(file)).isInstanceOf(FileException.class);
    assertThat(Thread.interrupted()).isTrue();
    assertThatThrownBy(() -> read(file)).isInstanceOf(FileException.class);
  }
}
