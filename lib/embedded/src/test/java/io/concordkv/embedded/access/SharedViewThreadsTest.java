package io.concordkv.embedded.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.ArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Threads acquire and release the latest view while another one replaces it.
@Tag("scaled")
final class SharedViewThreadsTest {
  private static final int READERS = 3;
  private static final long CONTENTS = 200_000;

  /// A view that records whether it was closed.
  private static final class Watched implements View {
    final AtomicBoolean closed = new AtomicBoolean();

    @Override
    public @Nullable Bytes get(Bytes key) {
      if (closed.get()) {
        throw new AssertionError("a view is read that was closed");
      }
      return null;
    }

    @Override
    public Cursor scan(KeyRange range, Order order) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {
      if (closed.getAndSet(true)) {
        throw new AssertionError("a view is closed twice");
      }
    }
  }

  @Test
  void a_view_is_closed_once_and_never_while_it_is_read() throws Exception {
    var latest = new SharedView.Latest(Thread::onSpinWait, IllegalStateException::new);
    var closed = new AtomicLong();
    latest.replace(new SharedView(new Watched(), 0, closed::incrementAndGet));
    var over = new AtomicBoolean();
    try (var pool = Executors.newFixedThreadPool(READERS)) {
      var readers = new ArrayList<Future<Long>>();
      for (int i = 0; i < READERS; i++) {
        readers.add(pool.submit(() -> read(latest, over)));
      }
      long withdrawn = 0;
      for (long sequence = 1; sequence <= CONTENTS; sequence++) {
        withdrawn += latest.closeIfUnused() ? 1 : 0;
        latest.replace(new SharedView(new Watched(), sequence, closed::incrementAndGet));
      }
      assertThat(withdrawn).isPositive();
      over.set(true);
      for (var reader : readers) {
        assertThat(reader.get()).isPositive();
      }
    }
    assertThat(closed).hasValue(CONTENTS);
    latest.replace(null);
    assertThat(closed).hasValue(CONTENTS + 1);
  }

  /// Returns the number of reads. The acquired views must never become older.
  private static long read(SharedView.Latest latest, AtomicBoolean over) {
    long reads = 0;
    long last = 0;
    do {
      var content = latest.acquire();
      var again = content.retain();
      content.release();
      assertThat(again.sequence).isGreaterThanOrEqualTo(last);
      last = again.sequence;
      var _ = again.view().get(Bytes.EMPTY);
      again.release();
      reads++;
    } while (!over.get());
    return reads;
  }
}
