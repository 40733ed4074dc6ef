package io.concordkv.server.rpc;

import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.node.api.Header;
import java.util.ArrayDeque;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The answers of a watch stream in their order. A virtual thread encodes an answer with many
/// events, because the node would do nothing else meanwhile. Until then, the stream takes no more
/// events, and other answers wait.
final class WatchAnswerQueue {
  static final int MANY_EVENTS = 1000;

  private record Waiting(Header header, WatchAnswer answer) {}

  private final BiConsumer<Header, WatchAnswer> send;
  private final Runnable emptied;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);
  private boolean encoding;

  /// @param send encodes and sends an answer
  /// @param emptied runs when the stream can take events again
  WatchAnswerQueue(BiConsumer<Header, WatchAnswer> send, Runnable emptied) {
    this.send = send;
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
      send.accept(header, answer);
    }
  }

  synchronized boolean isEmpty() {
    return !encoding;
  }

  private void encode(Waiting first) {
    for (Waiting next = first; next != null; next = next()) {
      send.accept(next.header, next.answer);
    }
    emptied.run();
  }

  private synchronized @Nullable Waiting next() {
    encoding = !waiting.isEmpty();
    return waiting.poll();
  }
}
