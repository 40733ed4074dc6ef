package io.concordkv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import io.concordkv.base.real.RealEnv;
import io.concordkv.base.wrapper.ForwardingEnv;
import io.concordkv.embedded.access.LoopCalls;
import io.concordkv.embedded.access.SharedViews;
import io.concordkv.embedded.access.StoreRuntime;
import io.concordkv.embedded.store.Store;
import io.concordkv.embedded.store.StoreCrashTest;
import io.concordkv.testkit.SimDisk.Call;
import io.concordkv.testkit.Simulation;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Threads call a store whose n-th read, write or sync fails. Every call must return, and
/// acknowledged writes must be there afterwards.
@Tag("heavy")
final class ConcordDbFaultTest {
  private static final int THREADS = 3;
  private static final int PUTS = 12;
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Options OPTIONS =
      StoreCrashTest.SMALL.withEngine("lsm").withSetting("memtable-bytes", "8 KiB");

  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource
  void every_call_is_answered_after_any_failure(Call call) throws InterruptedException {
    int n = 0;
    for (boolean failed = true; failed; ) {
      n++;
      var simulation = new Simulation(n);
      var acknowledged = new ConcurrentSkipListSet<Bytes>();
      try (var db = open(simulation)) {
        put(db, THREADS, acknowledged);
      }
      simulation.disk("n").failNth(call, n);
      try (var db = open(simulation)) {
        write(db, acknowledged);
      } catch (FileException | StoppedException _) {
        // It could not be opened, or not closed.
      }
      failed = simulation.disk("n").hasFailed(call);
      simulation.powerCut("n");
      try (var db = open(simulation)) {
        var found = new TreeSet<Bytes>();
        try (var cursor = db.prefix(Bytes.EMPTY)) {
          while (cursor.next()) {
            found.add(cursor.key());
          }
        }
        assertThat(found).as("after a failure of %s %d", call, n).containsAll(acknowledged);
      }
    }
    assertThat(n).isGreaterThan(call == Call.READ ? 1 : 10);
  }

  private static void write(ConcordDb db, ConcurrentSkipListSet<Bytes> acknowledged)
      throws InterruptedException {
    var threads = new ArrayList<Thread>();
    for (int i = 0; i < THREADS; i++) {
      int thread = i;
      threads.add(Thread.ofPlatform().daemon().start(() -> put(db, thread, acknowledged)));
    }
    for (var thread : threads) {
      assertThat(thread.join(LONG)).as("every call is answered").isTrue();
    }
  }

  private static void put(ConcordDb db, int thread, ConcurrentSkipListSet<Bytes> acknowledged) {
    try {
      for (int i = 0; i < PUTS; i++) {
        var key = Bytes.of("key-" + thread + "-" + i);
        db.put(key, Bytes.of("value".repeat(100)));
        acknowledged.add(key);
      }
    } catch (StoppedException _) {
      assertThatThrownBy(() -> db.put(Bytes.of("k"), Bytes.EMPTY))
          .isInstanceOf(StoppedException.class);
    }
  }

  /// A store with threads of its own, on the simulated disk.
  private ConcordDb open(Simulation simulation) {
    var calls = new LoopCalls();
    var real =
        RealEnv.open(directory, "db", escaped -> calls.stop(StoppedException.failed(escaped)));
    var files = shared(FileSystem.class, simulation.env("n").files(), simulation);
    var env = new OnDisk(real, files);
    var views = new SharedViews(calls, env.loop(), StoppedException::closed);
    boolean opened = false;
    try {
      Store store =
          calls.call(
              env.loop(),
              answer ->
                  LoopCalls.completeWith(
                      answer, () -> Store.open(env, OPTIONS.storeConfig(), null, views)));
      opened = true;
      return new ConcordDb(
          OPTIONS,
          new StoreRuntime(env, directory, null, store, calls, views, real::close, () -> {}));
    } finally {
      if (!opened) {
        real.close();
      }
    }
  }

  /// Admits one thread at a time to the simulated disk, which is not thread-safe.
  private static <T> T shared(Class<T> type, T target, Object lock) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              synchronized (lock) {
                try {
                  var result = method.invoke(target, arguments);
                  return result instanceof StoredFile file
                      ? shared(StoredFile.class, file, lock)
                      : result;
                } catch (InvocationTargetException failed) {
                  throw failed.getCause();
                }
              }
            }));
  }

  private record OnDisk(Env env, FileSystem files) implements ForwardingEnv {}
}
