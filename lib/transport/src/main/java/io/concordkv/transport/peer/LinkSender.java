package io.concordkv.transport.peer;

import io.concordkv.transport.Frame;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/// Writes the queued frames of a [Link] to the connection that the link has chosen.
///
/// Thread safety: any thread may call [#offer] and [#isOpen]. All else runs on one thread: that of
/// the [PeerHost], or for the data lane that of [Wire#dataThread].
final class LinkSender {
  private static final int WRITE_BYTES = 256 << 10;

  private final SendQueue queue;

  /// The connection that can send frames, or null. Without one, frames are dropped.
  private volatile @Nullable Line line;

  LinkSender(SendQueue queue) {
    this.queue = queue;
  }

  boolean isOpen() {
    return line != null;
  }

  /// Queues a frame. False if it was dropped.
  boolean offer(Frame frame) {
    return isOpen() && queue.offer(frame);
  }

  /// Continues on another connection, or on none.
  void use(@Nullable Line next) {
    if (isOpen() != (next != null)) {
      queue.clear();
    }
    line = next;
    drain();
  }

  /// Writes queued frames as long as the connection accepts them, then flushes once.
  void drain() {
    var to = line;
    boolean wrote = false;
    while (to != null && !queue.isEmpty() && to.writable()) {
      var batch = new ArrayList<Frame>();
      int bytes = queue.take(batch, WRITE_BYTES);
      to.write(batch, bytes, () -> queue.gone(batch.size(), bytes));
      wrote = true;
    }
    if (to != null && wrote) {
      to.flush();
    }
  }
}
