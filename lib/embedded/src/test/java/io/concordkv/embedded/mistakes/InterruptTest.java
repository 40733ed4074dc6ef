package io.concordkv.embedded.mistakes;

import static io.concordkv.embedded.mistakes.TriedStore.KEY;
import static io.concordkv.embedded.mistakes.TriedStore.VALUE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Control;
import io.concordkv.embedded.Deadlocks;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.LockOptions;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.PreparedTable;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.testkit.Repetitions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// An interrupt ends the wait for a lock, and has no other effect.
final class InterruptTest {
  @TempDir Path directory;

  static List<String> engines() {
    return TriedStore.engines();
  }

  @AfterEach
  void forget() {
    var _ = Thread.interrupted();
  }

  private static void isCanceled(Runnable call) {
    Thread.currentThread().interrupt();
    var thrown = catchThrowableOfType(ConcordException.class, call::run);
    assertThat(Thread.interrupted()).as("the thread stays interrupted").isTrue();
    assertThat(thrown.code()).isEqualTo(ErrorCode.CANCELED);
    assertThat(thrown).hasMessageContaining("interrupted");
  }

  @Test
  void an_interrupt_ends_each_wait_for_a_lock_without_a_write() {
    var file = directory.resolve("table");
    try (var table = PreparedTable.create(file)) {
      table.put(KEY, VALUE);
      table.finish();
    }
    try (var store = new TriedStore(directory.resolve("db"), "lsm");
        var holder = store.db.begin(Isolation.SERIALIZABLE, Control.PESSIMISTIC);
        var waiter = store.db.begin(Isolation.SERIALIZABLE, Control.PESSIMISTIC)) {
      var before = holder.getForUpdate(KEY);
      isCanceled(() -> store.db.put(KEY, VALUE));
      isCanceled(() -> store.db.deleteRange(KeyRange.ALL));
      isCanceled(() -> store.db.update(KEY, _ -> VALUE));
      isCanceled(() -> store.db.ingest(List.of(file)));
      isCanceled(() -> waiter.put(KEY, VALUE));
      holder.close();
      assertThat(waiter.get(KEY)).as("the transaction continues").isEqualTo(before);
    }
  }

  @Test
  void an_interrupt_ends_a_wait_in_progress() {
    try (var store = new TriedStore(directory.resolve("db"), "hash");
        var holder = store.db.begin(Isolation.SERIALIZABLE, Control.PESSIMISTIC)) {
      holder.put(KEY, VALUE);
      var thrown = new CompletableFuture<ConcordException>();
      var writer =
          Thread.ofPlatform()
              .start(() ->
                  thrown.complete(
                      catchThrowableOfType(ConcordException.class, () -> store.db.delete(KEY))));
      while (writer.isAlive() && writer.getState() != Thread.State.WAITING) {
        Thread.onSpinWait();
      }
      writer.interrupt();
      assertThat(thrown.join()).hasMessageContaining("interrupted");
    }
  }

  @Test
  void an_interrupt_ends_the_wait_for_the_winner_of_a_deadlock() {
    var locks =
        LockOptions.DEFAULT.withDeadlocks(Deadlocks.WAIT_DIE).withTimeout(Duration.ofHours(1));
    try (var db = ConcordDb.open(directory, Options.DEFAULT.withEngine("hash").withLocks(locks));
        var holder = db.begin(Isolation.SERIALIZABLE, Control.PESSIMISTIC)) {
      holder.put(KEY, VALUE);
      // The first attempt conflicts, and the second one dies at its second lock.
      isCanceled(() ->
          db.transact(
              Isolation.SERIALIZABLE,
              tx -> {
                var _ = tx.get(VALUE);
                var _ = tx.get(KEY);
                db.put(VALUE, VALUE);
                tx.put(VALUE, KEY);
                return true;
              }));
    }
  }

  /// The moments differ from run to run, but the result must not.
  @Tag("scaled")
  @ParameterizedTest
  @MethodSource("engines")
  void interrupts_at_any_moment_fail_no_call(String engine) throws InterruptedException {
    var done = new CompletableFuture<Boolean>();
    var caller =
        Thread.ofPlatform()
            .start(() -> {
              try {
                for (int round = 0; round < Repetitions.of(1, 30); round++) {
                  useEverything(directory.resolve("round-" + round), engine);
                }
                done.complete(true);
              } catch (RuntimeException | Error failed) {
                done.completeExceptionally(failed);
              }
            });
    while (!done.isDone()) {
      caller.interrupt();
      var _ = caller.join(Duration.ofNanos(200_000));
    }
    assertThat(done.join()).isTrue();
  }

  private static void useEverything(Path parent, String engine) {
    try (var store = new TriedStore(parent.resolve("db"), engine)) {
      var db = store.db;
      db.put(VALUE, Bytes.wrap(new byte[100_000]));
      db.flush();
      db.migrate(engine, Map.of(), _ -> store.assertWorks());
      db.checkpoint(parent.resolve("copy"));
      var _ = db.backup(parent.resolve("backup"), _ -> {});
      db.compact(_ -> {});
      assertThat(db.count(KeyRange.ALL)).isEqualTo(2);
    }
  }
}
