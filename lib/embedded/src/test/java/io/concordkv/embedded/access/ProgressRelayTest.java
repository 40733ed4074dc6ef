package io.concordkv.embedded.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The listener for the progress of a migration may block, call the store or throw.
@Timeout(60)
final class ProgressRelayTest {
  @TempDir Path directory;

  @Test
  void the_listener_runs_in_the_calling_thread_and_may_use_the_store() {
    try (var db = ConcordDb.open(directory.resolve("store"), Options.DEFAULT)) {
      db.put(Bytes.of("a"), Bytes.of("1"));
      var threads = new HashSet<Thread>();
      db.migrate(
          "hash",
          Map.of(),
          progress -> {
            threads.add(Thread.currentThread());
            db.put(Bytes.of("copied"), Bytes.of("" + progress.copied()));
          });
      assertThat(threads).containsExactly(Thread.currentThread());
      assertThat(db.get(Bytes.of("a"))).isEqualTo(Bytes.of("1"));
      assertThat(db.get(Bytes.of("copied"))).isNotNull();
    }
  }

  @Test
  void an_exception_from_the_listener_reaches_the_caller() {
    try (var db = ConcordDb.open(directory.resolve("store"), Options.DEFAULT)) {
      db.put(Bytes.of("a"), Bytes.of("1"));
      assertThatThrownBy(() ->
              db.migrate(
                  "hash",
                  Map.of(),
                  _ -> {
                    throw new IllegalArgumentException("mine");
                  }))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessage("mine");
      db.put(Bytes.of("b"), Bytes.of("2"));
      assertThat(db.get(Bytes.of("a"))).isEqualTo(Bytes.of("1"));
      db.migrate("bplustree", Map.of(), _ -> {});
    }
  }
}
