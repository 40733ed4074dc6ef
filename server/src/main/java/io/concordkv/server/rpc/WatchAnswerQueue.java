package io.concordkv.server.rpc;

import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.node.api.Header;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// The responses of a watch stream in their order. A virtual thread encodes a response with many
/// events, because the node would do nothing else meanwhile. Until then, the stream takes no more
/// events, and other responses wait.
final class WatchAnswerQueue {
  static final int MANY_EVENTS = 1000;

  private record Waiting(Header header, WatchAnswer answer) {}

  /// Encodes and sends a response.
  interface Sender {
    void send(Header header, WatchAnswer answer, boolean onLoop);
  }

  private final Sender sender;
  private final Runnable emptied;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);
  private boolean encoding;

  /// @param emptied runs when the stream can take events again
  WatchAnswerQueue(Sender sender, Runnable emptied) {
    this.sender = sender;
    this.emptied = emptied;
  }

  void add(Header header, WatchAnswer answer) {
    synchronized (this) {
      if (encoding) {
        waiting.add(new Waiting(header, answer));
        return;
      }
      encoding = answer.events().size() > MANY_EVENTS;
    }
    if (answer.events().size() > MANY_EVENTS) {
      var _ = Thread.startVirtualThread(() -> encode(new Waiting(header, answer)));
    } else {
      sender.send(header, answer, true);
    }
  }

  synchronized boolean isEmpty() {
    return !encoding;
  }

  private void encode(Waiting first) {
    for (Waiting next = first; next != null; next = next()) {
      sender.send(next.header, next.answer, false);
    }
    emptied.run();
  }

  private synchronized @Nullable Waiting next() {
    encoding = !waiting.isEmpty();
    return waiting.poll();
  }
}
