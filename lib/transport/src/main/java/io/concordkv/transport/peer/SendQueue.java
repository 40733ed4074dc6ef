package io.concordkv.transport.peer;

import io.concordkv.transport.Frame;
import io.concordkv.transport.FrameCodec;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// The frames that wait for one connection. Their number and bytes are bounded. A frame that was
/// taken counts until the connection has released it.
///
/// Thread safety: any thread may offer frames; the thread of the [LinkSender] takes them.
final class SendQueue {
  private final int maxFrames;
  private final long maxBytes;
  private final ConcurrentLinkedQueue<Frame> queue = new ConcurrentLinkedQueue<>();
  private final AtomicInteger waitingFrames = new AtomicInteger();
  private final AtomicLong waitingBytes = new AtomicLong();

  SendQueue(int maxFrames, long maxBytes) {
    this.maxFrames = maxFrames;
    this.maxBytes = maxBytes;
  }

  /// Adds a frame. False if it was dropped because the queue is full, or because concurrent offers
  /// fill it.
  boolean offer(Frame frame) {
    int bytes = FrameCodec.encodedBytes(frame);
    // Counted before the limit is checked, so that concurrent offers cannot exceed it.
    int frames = waitingFrames.incrementAndGet();
    long before = waitingBytes.getAndAdd(bytes);
    if (frames > maxFrames || (before > 0 && before + bytes > maxBytes)) {
      gone(1, bytes);
      return false;
    }
    queue.add(frame);
    return true;
  }

  boolean isEmpty() {
    return queue.isEmpty();
  }

  /// Moves the oldest frames to `batch`: at least one, and more up to `maxBytes` in total. Returns
  /// their size in bytes.
  int take(List<Frame> batch, int maxBytes) {
    int bytes = 0;
    for (var frame = queue.peek(); frame != null; frame = queue.peek()) {
      int more = FrameCodec.encodedBytes(frame);
      if (bytes > 0 && bytes + more > maxBytes) {
        break;
      }
      bytes += more;
      batch.add(frame);
      queue.poll();
    }
    return bytes;
  }

  /// The connection has released frames that were taken.
  void gone(int frames, int bytes) {
    waitingFrames.addAndGet(-frames);
    waitingBytes.addAndGet(-bytes);
  }

  void clear() {
    for (var frame = queue.poll(); frame != null; frame = queue.poll()) {
      gone(1, FrameCodec.encodedBytes(frame));
    }
  }
}
