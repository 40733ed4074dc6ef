package io.concordkv.embedded.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileException;
import io.concordkv.embedded.Backups;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.Salvage;
import io.concordkv.embedded.Until;
import io.concordkv.embedded.Verification;
import java.io.File;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.lang.reflect.InvocationTargetException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Other processes stay locked out, whatever a process does with its open store.
final class DirectoryLockIT {
  @TempDir Path directory;
  private Path store = Path.of("");

  @BeforeEach
  void make() {
    store = directory.resolve("store");
    ConcordDb.open(store, Options.DEFAULT).close();
  }

  private static void isRefused(ThrowingCallable attempt) {
    assertThatThrownBy(attempt)
        .isInstanceOfSatisfying(
            FileException.class,
            refused -> assertThat(refused.kind()).isEqualTo(FileException.Kind.LOCKED))
        .hasMessageContaining("it is open already, here or in another process");
  }

  private void isLockedForOthers() throws IOException {
    assertThat(OtherProcess.tries("open", store)).isEqualTo("LOCKED");
    assertThat(OtherProcess.tries("verify", store)).isEqualTo("LOCKED");
  }

  @Test
  void a_rejected_attempt_does_not_release_the_lock() throws IOException {
    var link = Files.createSymbolicLink(directory.resolve("link"), store);
    var relative = Path.of("").toAbsolutePath().relativize(store.toRealPath());
    try (var db = ConcordDb.open(store, Options.DEFAULT)) {
      for (var path : new Path[] {store, link, relative, store.resolve("../store")}) {
        isRefused(() -> ConcordDb.open(path, Options.DEFAULT));
      }
      isLockedForOthers();
      isRefused(() -> Verification.of(link, null, _ -> {}));
      isLockedForOthers();
      isRefused(() -> ConcordDb.destroy(link));
      isLockedForOthers();
      var order = new Salvage.Order(null, new TreeMap<>(), false);
      isRefused(() -> Salvage.run(link, directory.resolve("repaired"), order, _ -> {}));
      isLockedForOthers();
      db.checkpoint(directory.resolve("copy"));
      db.backup(directory.resolve("backups/one"), _ -> {});
      assertThat(Backups.engineOf(link)).isEqualTo("lsm");
      isLockedForOthers();
      db.put(Bytes.of("a"), Bytes.of("1"));
    }
    assertThat(OtherProcess.tries("verify", store)).isEqualTo("free");
    assertThat(OtherProcess.tries("open", store)).isEqualTo("free");
  }

  @Test
  void a_second_copy_of_the_library_does_not_release_the_lock() throws Exception {
    try (var second = new URLClassLoader(classPath(), ClassLoader.getPlatformClassLoader())) {
      try (var _ = ConcordDb.open(store, Options.DEFAULT)) {
        assertThat(tryWith(second, "open")).contains("it is open already");
        assertThat(tryWith(second, "verify")).contains("it is open already");
        isLockedForOthers();
      }
      assertThat(tryWith(second, "open")).isEqualTo("free");
      assertThat(OtherProcess.tries("open", store)).isEqualTo("free");
    }
  }

  private static URL[] classPath() {
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
        .map(entry -> {
          try {
            return Path.of(entry).toUri().toURL();
          } catch (MalformedURLException impossible) {
            throw new IllegalStateException(impossible);
          }
        })
        .toArray(URL[]::new);
  }

  /// The result of opening the store with the library of that class loader.
  private String tryWith(ClassLoader loader, String how) throws ReflectiveOperationException {
    var attempt =
        loader
            .loadClass(OtherProcess.class.getName())
            .getDeclaredMethod("use", String.class, Path.class);
    attempt.setAccessible(true);
    try {
      attempt.invoke(null, how, store);
      return "free";
    } catch (InvocationTargetException refused) {
      return String.valueOf(refused.getTargetException().getMessage());
    }
  }

  @Test
  void an_unreferenced_store_stays_locked() throws IOException {
    var forgotten = new WeakReference<>(ConcordDb.open(store, Options.DEFAULT));
    while (forgotten.get() != null) {
      System.gc();
    }
    isLockedForOthers();
  }

  @Test
  void a_program_that_copies_the_files_of_its_open_store_keeps_the_lock() throws IOException {
    var copy = Files.createDirectory(directory.resolve("copy"));
    try (var _ = ConcordDb.open(store, Options.DEFAULT)) {
      Files.copy(store.resolve("LOCK"), copy.resolve("LOCK"));
      isLockedForOthers();
      assertThat(OtherProcess.tries("open", copy)).as("its lock is another one").isEqualTo("free");
    }
    assertThat(OtherProcess.tries("open", store)).isEqualTo("free");
  }

  @Test
  void a_process_that_was_killed_leaves_no_lock() throws IOException {
    var process = OtherProcess.java(OtherProcess.class, "hold", store.toString()).start();
    try (var output = process.getInputStream()) {
      assertThat(output.read()).isEqualTo('.');
      isRefused(() -> ConcordDb.open(store, Options.DEFAULT));
    } finally {
      process.destroyForcibly().onExit().join();
    }
    assertThat(store.resolve("LOCK")).isNotEmptyFile();
    ConcordDb.open(store, Options.DEFAULT).close();
    assertThat(store.resolve("LOCK")).isEmptyFile();
  }

  @Test
  void a_lock_of_other_code_in_the_process_is_kept() throws IOException {
    try (var channel = FileChannel.open(store.resolve("LOCK"), StandardOpenOption.WRITE)) {
      assertThat(channel.tryLock()).isNotNull();
      for (int i = 0; i < 3; i++) {
        isRefused(() -> ConcordDb.open(store, Options.DEFAULT));
        isRefused(() -> Verification.of(store, null, _ -> {}));
      }
      isLockedForOthers();
    }
    ConcordDb.open(store, Options.DEFAULT).close();
    assertThat(OtherProcess.tries("open", store)).isEqualTo("free");
  }

  @Test
  void a_store_is_locked_while_it_is_created() {
    var made = directory.resolve("made");
    var backup = directory.resolve("backups/one");
    try (var db = ConcordDb.open(store, Options.DEFAULT)) {
      db.put(Bytes.of("a"), Bytes.of("1"));
      db.backup(backup, _ -> {});
    }
    var restores = new AtomicInteger();
    Backups.restore(
        backup,
        made,
        null,
        Until.NEWEST,
        _ -> {
          isRefused(() -> Backups.restore(backup, made));
          restores.incrementAndGet();
        });
    assertThat(restores).hasPositiveValue();

    var repaired = directory.resolve("repaired");
    var steps = new AtomicInteger();
    var order = new Salvage.Order(null, new TreeMap<>(), false);
    Salvage.run(
        store,
        repaired,
        order,
        _ -> {
          isRefused(() -> ConcordDb.open(repaired, Options.DEFAULT));
          steps.incrementAndGet();
        });
    assertThat(steps).hasPositiveValue();
    for (var path : new Path[] {made, repaired}) {
      try (var db = ConcordDb.open(path, Options.DEFAULT)) {
        assertThat(db.get(Bytes.of("a"))).isEqualTo(Bytes.of("1"));
      }
    }
  }

  @Test
  void readers_share_a_lock_that_keeps_writers_out() throws IOException {
    var first = DirectoryLock.forReading(store);
    try (var _ = DirectoryLock.forReading(store)) {
      first.close();
      isRefused(() -> ConcordDb.open(store, Options.DEFAULT));
      assertThat(OtherProcess.tries("verify", store)).isEqualTo("free");
      assertThat(OtherProcess.tries("open", store)).isEqualTo("LOCKED");
    }
    assertThat(OtherProcess.tries("open", store)).isEqualTo("free");
  }
}
