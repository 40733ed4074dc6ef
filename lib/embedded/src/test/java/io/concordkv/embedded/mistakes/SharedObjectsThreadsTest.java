package io.concordkv.embedded.mistakes;

import static io.concordkv.embedded.mistakes.TriedStore.KEY;
import static io.concordkv.embedded.mistakes.TriedStore.VALUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.Control;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.StoppedException;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.testkit.Repetitions;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// One thread closes an object while another one uses it. The moments differ from run to run, but
/// each call gives the right result or reports the close.
@Tag("scaled")
final class SharedObjectsThreadsTest {
  @TempDir Path directory;

  static List<String> engines() {
    return TriedStore.engines();
  }

  /// Repeats `use` in another thread, runs `close` meanwhile, and returns the exception of `use`.
  private static Throwable race(Runnable use, Runnable close) {
    var started = new CompletableFuture<Boolean>();
    var ended = new CompletableFuture<Throwable>();
    Thread.ofPlatform()
        .daemon()
        .uncaughtExceptionHandler((_, thrown) -> ended.complete(thrown))
        .start(() -> {
          while (true) {
            use.run();
            started.complete(true);
          }
        });
    CompletableFuture.anyOf(started, ended).join();
    close.run();
    return ended.join();
  }

  @ParameterizedTest
  @MethodSource("engines")
  void reads_are_right_until_the_snapshot_or_the_store_is_closed(String engine) {
    try (var store = new TriedStore(directory, engine)) {
      var db = store.db;
      for (int round = 0; round < Repetitions.of(3, 300); round++) {
        var expected = db.get(KEY);
        var snapshot = db.snapshot();
        Runnable close =
            () -> {
              snapshot.close();
              store.assertWorks();
              store.assertWorks();
            };
        assertThat(race(() -> assertThat(snapshot.get(KEY)).isEqualTo(expected), close))
            .isInstanceOf(IllegalStateException.class);
      }
      db.compact(_ -> {});
      assertThat(race(() -> assertThat(db.count(KeyRange.ALL)).isEqualTo(1), db::close))
          .isInstanceOf(StoppedException.class);
    }
  }

  @Test
  void a_transaction_may_be_committed_while_another_thread_writes_to_it() {
    try (var store = new TriedStore(directory, "hash")) {
      for (int round = 0; round < Repetitions.of(20, 2_000); round++) {
        var tx = store.db.begin(Isolation.SERIALIZABLE, Control.PESSIMISTIC);
        var count = new int[1];
        Runnable write = () -> tx.put(Bytes.of("row/" + count[0]++ % 100), VALUE);
        assertThat(race(write, tx::commit)).hasMessage("the transaction has ended");
        store.assertWorks();
      }
    }
  }
}
