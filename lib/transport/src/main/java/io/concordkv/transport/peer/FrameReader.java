package io.concordkv.transport.peer;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.transport.Frame;
import io.concordkv.transport.FrameCodec;
import io.concordkv.transport.Inbox;
import io.concordkv.transport.Lane;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/// Reads the frames of one connection, passes them to the loop, and pauses reading while too many
/// bytes wait there. [#read] and [#handOver] run on the thread of the connection, and all else on
/// that of the [PeerHost].
final class FrameReader {
  /// The connection that is read.
  interface Connection {
    /// Stops or resumes reading.
    void pause(boolean paused);

    /// Handles a message of the reverse handshake.
    void handshake(Bytes message);

    /// Reports the reason and closes the connection.
    void refuse(String why);
  }

  private final PeerConfig config;
  private final PeerHost host;
  private final Inbox inbox;
  private final Connection connection;
  private final AtomicLong unhandledBytes = new AtomicLong();
  private final AtomicBoolean paused = new AtomicBoolean();

  /// The sender of the frames; 0 until its hello is accepted.
  private volatile long from;

  /// The lane that the hello has named.
  private volatile Lane lane = Lane.CONTROL;

  /// The frames that are read and not yet handed to the loop.
  private List<Frame> batch = new ArrayList<>();

  /// Their size.
  private long batchBytes;

  private volatile boolean stopped;

  /// Whether the connection has sent invalid bytes. The host stops it later.
  private boolean broken;

  FrameReader(PeerConfig config, PeerHost host, Inbox inbox, Connection connection) {
    this.config = config;
    this.host = host;
    this.inbox = inbox;
    this.connection = connection;
  }

  /// Permits frames from the sender of `hello`. Before, only the handshake is read.
  void admit(Handshake.Hello hello) {
    from = hello.from();
    lane = hello.lane();
  }

  boolean isStopped() {
    return stopped;
  }

  /// Discards all further bytes.
  void stop() {
    stopped = true;
  }

  /// Reads all complete frames; the rest stays in `in`. Damage closes the connection, because the
  /// start of the next frame is unknown.
  void read(ByteBuffer in) {
    int end = in.limit();
    try {
      while (!stopped && !broken) {
        int bytes = FrameCodec.frameBytes(in, config.maxFrameBytes());
        if (bytes == 0 || bytes > in.remaining()) {
          return;
        }
        in.limit(in.position() + bytes);
        var frame = FrameCodec.decode(in, config.maxFrameBytes());
        in.limit(end);
        if (frame.group() == Handshake.REVERSE_GROUP) {
          host.run(() -> connection.handshake(frame.payload()));
        } else if (from == 0) {
          refuse("it has sent a frame without an accepted hello");
        } else {
          batch.add(frame);
          batchBytes += bytes;
        }
      }
    } catch (CorruptionError damaged) {
      refuse(damaged.toString());
    }
    in.limit(end).position(end);
  }

  private void refuse(String why) {
    broken = true;
    host.run(() -> connection.refuse(why));
  }

  /// Passes the frames read so far to the loop, in one task.
  void handOver() {
    if (batch.isEmpty()) {
      return;
    }
    long bytes = batchBytes;
    var frames = batch;
    batch = new ArrayList<>(Math.min(frames.size(), 256));
    batchBytes = 0;
    long limit = config.queueBytes(lane);
    if (unhandledBytes.addAndGet(bytes) > limit) {
      paused.set(true);
      connection.pause(true);
    }
    inbox.add(from, lane, frames, () -> handled(bytes, limit));
  }

  private void handled(long bytes, long limit) {
    if (unhandledBytes.addAndGet(-bytes) <= limit / 2 && paused.compareAndSet(true, false)) {
      host.post(() -> connection.pause(false));
    }
  }
}
