package io.concordkv.transport.peer;

import io.concordkv.transport.Frame;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A connection that this node has dialed, or the sending side of an accepted one.
public interface Line {
  /// Whether the connection accepts more frames. If not, [Events#writable] is called later.
  boolean writable();

  /// Sends frames with a total size of `bytes`, after [Events#opened]. `gone` runs once their
  /// memory is released, also if the connection breaks.
  void write(List<Frame> frames, int bytes, Runnable gone);

  /// Flushes the frames written before.
  void flush();

  /// Stops or resumes reading the reverse direction of a dialed connection.
  default void pause(boolean paused) {}

  /// Runs `task` when the TLS handshake has ended, which has a time limit of its own. Without TLS,
  /// or if the wire cannot tell, it runs at once.
  default void afterTls(Runnable task) {
    task.run();
  }

  /// Closes the connection. [Events#ended] is still called.
  void close();

  /// The events of a connection.
  interface Events {
    /// The peer sent a welcome: frames may be written.
    void opened();

    void writable();

    /// Takes the complete frames of the reverse direction from `in`, after [#opened].
    default void read(ByteBuffer in) {
      in.position(in.limit());
    }

    /// No more bytes are available for now.
    default void handOver() {}

    /// The peer refused, and the connection ends. `why` is null if its response was invalid.
    void refused(Handshake.@Nullable Answer why);

    /// The last event, called exactly once.
    ///
    /// @param closedByPeer the peer's machine closed an open connection
    /// @param problem the error for the log; may be empty
    void ended(boolean closedByPeer, String problem);
  }
}
