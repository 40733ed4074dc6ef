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
import java.util.List;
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

  private static void refuses(Cursor cursor) {
    assertThatThrownBy(cursor::key)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("only after next() or seek() returned true");
    assertThatThrownBy(cursor::value).isInstanceOf(IllegalStateException.class);
  }
}
