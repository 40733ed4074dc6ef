package io.concordkv.embedded.access;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.embedded.Snapshot;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import io.concordkv.stress.Stress;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("scaled")
final class SharedViewStressTest {
  /// A view that records whether it was closed.
  private static final class Watched implements View {
    private final AtomicInteger closed = new AtomicInteger();

    @Override
    public @Nullable Bytes get(Bytes key) {
      Check.that(closed.get() == 0, "a view is read only while it is open");
      return null;
    }

    @Override
    public Cursor scan(KeyRange range, Order order) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {
      Check.that(closed.incrementAndGet() == 1, "a view is closed once");
    }
  }

  @Test
  void a_view_is_closed_once_and_never_while_it_is_read() {
    Stress.modelCheck(() -> {
      var latest = shared(new SharedView.Latest(Thread::onSpinWait, IllegalStateException::new));
      var closed = new AtomicInteger();
      latest.replace(new SharedView(new Watched(), 1, closed::incrementAndGet));
      together(
          () -> {
            latest.replace(new SharedView(new Watched(), 2, closed::incrementAndGet));
            boolean _ = latest.closeIfUnused();
            latest.replace(new SharedView(new Watched(), 3, closed::incrementAndGet));
          },
          () -> {
            var content = latest.acquire();
            var again = content.retain();
            content.release();
            var _ = again.view().get(Bytes.EMPTY);
            again.release();
          });
      latest.replace(null);
      Check.that(closed.get() == 3, "all views were closed");
    });
  }

  @Test
  void a_snapshot_closed_twice_is_released_once() {
    Stress.modelCheck(() -> {
      var closed = new AtomicInteger();
      var content = new SharedView(new Watched(), 1, closed::incrementAndGet);
      var snapshot = shared(new Snapshot(content));
      together(snapshot::close, snapshot::close);
      Check.that(closed.get() == 1, "the snapshot was released");
    });
  }
}
