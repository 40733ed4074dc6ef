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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One connection that a peer opened. It answers the hello, passes frames to the loop, and pauses
/// reading while too many bytes wait there. Called on the thread of the [Sockets].
public final class Incoming {
  /// The transport-specific part of the connection.
  public interface Source {
    void close();

    /// Stops or resumes reading.
    void pause(boolean paused);

    /// The address of the peer, for messages.
    String remote();
  }

  private final Accepted accepted;
  private final PeerConfig config;
  private final Consumer<Runnable> thread;
  private final Inbox inbox;
  private final Source source;
  private final AtomicLong unhandledBytes = new AtomicLong();
  private final AtomicBoolean paused = new AtomicBoolean();
  private Handshake.@Nullable Hello hello;
  private List<Frame> batch = new ArrayList<>();
  private long batchBytes;
  private boolean ended;

  /// @param thread runs tasks on the thread of the sockets
  Incoming(
      Accepted accepted, PeerConfig config, Consumer<Runnable> thread, Inbox inbox, Source source) {
    this.accepted = accepted;
    this.config = config;
    this.thread = thread;
    this.inbox = inbox;
    this.source = source;
  }

  /// Returns the answer to the first bytes of a peer. Null if they are not a hello; the connection
  /// is then already closed. After any answer but a welcome, the caller closes the connection.
  public Handshake.@Nullable Answer greet(Bytes words) {
    var said = Handshake.readHello(words);
    if (said == null) {
      refuse("it does not speak this protocol");
      return null;
    }
    var answer = answer(said);
    if (answer == Handshake.Answer.WELCOME) {
      hello = said;
      accepted.keep(said, this);
    } else {
      ended = true;
      config
          .problems()
          .accept(
              "refused peer=%x cluster=%x version=%d for node=%x: %s"
                  .formatted(
                      said.from(), said.cluster(), said.version(), said.to(), answer.name()));
    }
    return answer;
  }

  private Handshake.Answer answer(Handshake.Hello said) {
    if (said.version() != Handshake.VERSION) {
      return Handshake.Answer.OTHER_VERSION;
    } else if (said.cluster() != config.cluster()) {
      return Handshake.Answer.OTHER_CLUSTER;
    } else if (said.to() != config.self()) {
      return Handshake.Answer.OTHER_NODE;
    } else if (said.from() == config.self()) {
      return Handshake.Answer.SAME_NODE;
    } else if (accepted.roster().removed().contains(said.from())) {
      return Handshake.Answer.REMOVED;
    }
    // A member that has not published its directory id yet has none here.
    long directoryId = accepted.roster().directoryIds().getOrDefault(said.from(), 0L);
    return directoryId == 0 || directoryId == said.directoryId()
        ? Handshake.Answer.WELCOME
        : Handshake.Answer.LOST_ITS_DATA;
  }

  /// The list of members, for a node that asks for it.
  public Roster.Page page() {
    return accepted.roster().page();
  }

  /// Reads all complete frames; the rest stays in `in`. Damage closes the connection, because the
  /// start of the next frame is unknown. The peer then dials again.
  public void read(ByteBuffer in) {
    int end = in.limit();
    try {
      while (!ended) {
        int bytes = FrameCodec.frameBytes(in, config.maxFrameBytes());
        if (bytes == 0 || bytes > in.remaining()) {
          return;
        }
        in.limit(in.position() + bytes);
        batch.add(FrameCodec.decode(in, config.maxFrameBytes()));
        in.limit(end);
        batchBytes += bytes;
      }
    } catch (CorruptionError damaged) {
      refuse(damaged.toString());
    }
    in.limit(end).position(end);
  }

  /// Passes the frames read so far to the loop, in one task.
  public void handOver() {
    var from = hello;
    if (from == null || batch.isEmpty()) {
      return;
    }
    long bytes = batchBytes;
    var frames = batch;
    batch = new ArrayList<>(Math.min(frames.size(), 256));
    batchBytes = 0;
    var lane = from.lane();
    if (unhandledBytes.addAndGet(bytes) > config.queueBytes(lane)) {
      paused.set(true);
      source.pause(true);
    }
    inbox.add(from.from(), lane, frames, () -> handled(lane, bytes));
  }

  private void handled(Lane lane, long bytes) {
    if (unhandledBytes.addAndGet(-bytes) <= config.queueBytes(lane) / 2
        && paused.compareAndSet(true, false)) {
      thread.accept(() -> source.pause(false));
    }
  }

  /// Reports the reason and closes the connection.
  public void refuse(String why) {
    if (!ended) {
      accepted.refused(source.remote(), why);
      close();
    }
  }

  /// The connection has ended.
  public void gone() {
    ended = true;
    accepted.forget(hello, this);
  }

  String remote() {
    return source.remote();
  }

  void expire() {
    if (hello == null) {
      close();
    }
  }

  void close() {
    ended = true;
    source.close();
  }
}
