package io.concordkv.embedded.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.Options;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ViewCursorTest {
  @TempDir Path directory;

  private static final class Damaged implements View {
    @Override
    public @Nullable Bytes get(Bytes key) {
      return null;
    }

    @Override
    public Cursor scan(KeyRange range, Order order) {
      throw new CorruptionError("a table is damaged");
    }

    @Override
    public void close() {}
  }

  @Test
  void a_scan_that_fails_at_once_releases_its_view() {
    var closed = new AtomicInteger();
    var content = new SharedView(new Damaged(), 1, closed::incrementAndGet);
    assertThatThrownBy(() -> ViewCursor.over(content, KeyRange.ALL, Order.ASCENDING))
        .isInstanceOf(CorruptionError.class);
    assertThat(closed).hasValue(1);
  }

  @Test
  void a_cursor_without_a_position_reports_that() {
    try (var db = ConcordDb.open(directory, Options.DEFAULT)) {
      db.put(Bytes.of("a"), Bytes.of("1"));
      try (var snapshot = db.snapshot();
          var tx = db.begin(Isolation.SNAPSHOT)) {
        for (var cursor :
            List.of(
                db.scan(KeyRange.ALL, Order.ASCENDING),
                snapshot.scan(KeyRange.ALL, Order.DESCENDING),
                tx.scan(KeyRange.ALL, Order.ASCENDING))) {
          refuses(cursor);
          assertThat(cursor.next()).isTrue();
          assertThat(cursor.key()).isEqualTo(Bytes.of("a"));
          assertThat(cursor.value()).isEqualTo(Bytes.of("1"));
          assertThat(cursor.next()).isFalse();
          refuses(cursor);
          cursor.close();
        }
      }
    }
  }

  @Test
  void a_loop_or_a_stream_reads_the_remaining_pairs_and_closes_the_cursor() {
    try (var db = ConcordDb.open(directory, Options.DEFAULT.withEngine("redblack"))) {
      List.of("a", "b", "c").forEach(key -> db.put(Bytes.of(key), Bytes.of(key + key)));
      var cursor = db.scan(KeyRange.ALL, Order.DESCENDING);
      assertThat(cursor.next()).isTrue();
      var seen = new ArrayList<String>();
      for (var pair : cursor) {
        seen.add(pair.toString());
      }
      assertThat(seen).containsExactly("b=bb", "a=aa");
      assertThatThrownBy(cursor::iterator).hasMessageContaining("closed");

      var streamed = db.prefix(Bytes.EMPTY);
      try (var pairs = streamed.stream()) {
        assertThat(pairs.findFirst()).contains(Map.entry(Bytes.of("a"), Bytes.of("aa")));
      }
      assertThatThrownBy(streamed::next).hasMessageContaining("closed");
    }
  }

  @Test
  void the_garbage_collector_closes_the_cursor_of_an_abandoned_loop() throws InterruptedException {
    var closed = new CountDownLatch(1);
    try (var db = ConcordDb.open(directory, Options.DEFAULT.withEngine("redblack"))) {
      db.put(Bytes.of("a"), Bytes.EMPTY);
      var content = new SharedView(new OfStore(db), 1, closed::countDown);
      var _ = ViewCursor.over(content, KeyRange.ALL, Order.ASCENDING).iterator().hasNext();
      do {
        System.gc();
      } while (!closed.await(100, TimeUnit.MILLISECONDS));
    }
  }

  private record OfStore(ConcordDb db) implements View {
    @Override
    public @Nullable Bytes get(Bytes key) {
      return db.get(key);
    }

    @Override
    public Cursor scan(KeyRange range, Order order) {
      return db.scan(range, order);
    }

    @Override
    public void close() {}
  }

  private static void refuses(Cursor cursor) {
    assertThatThrownBy(cursor::key)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("only after next() or seek() returned true");
    assertThatThrownBy(cursor::value).isInstanceOf(IllegalStateException.class);
  }
}
