package io.concordkv.transport.peer;

import io.concordkv.base.Bytes;
import io.concordkv.transport.Inbox;
import io.concordkv.transport.Lane;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One connection that a peer opened. It responds to the hello and reads frames. Called on the
/// thread of the [PeerHost]; [#read] and [#handOver] on that of the connection.
public final class Incoming {
  /// The transport-specific part of the connection.
  public interface Source {
    void close();

    /// Stops or resumes reading.
    void pause(boolean paused);

    /// Runs `task` when the TLS handshake has ended. Without TLS, or if the wire cannot tell, it
    /// runs at once.
    default void afterTls(Runnable task) {
      task.run();
    }

    /// The address of the peer, for messages.
    String remote();

    /// Returns the sending side of this connection, for a peer with these addresses. Null if it may
    /// not carry frames to that peer ([PeerTls#permitsReverse]).
    default @Nullable Line reverse(List<InetSocketAddress> peer) {
      return null;
    }
  }

  private final Accepted accepted;
  private final Source source;
  private final FrameReader reader;

  /// The peer's hello, or null until it has arrived.
  private Handshake.@Nullable Hello hello;

  /// The link that may send on this connection.
  private @Nullable Link link;

  Incoming(Accepted accepted, PeerConfig config, PeerHost host, Inbox inbox, Source source) {
    this.accepted = accepted;
    this.source = source;
    reader = new FrameReader(config, host, inbox, new Reading());
  }

  /// Returns the response to the first bytes of a peer. Null if they are not a hello; the
  /// connection is then already closed. After any response but a welcome, the caller closes the
  /// connection.
  public Handshake.@Nullable Answer greet(Bytes words) {
    var said = Handshake.readHello(words);
    if (said == null) {
      refuse("it does not speak this protocol");
      return null;
    }
    var answer = accepted.answer(said);
    if (answer == Handshake.Answer.WELCOME) {
      hello = said;
      reader.admit(said);
      accepted.keep(said, this);
    } else {
      reader.stop();
      accepted.refused(said, answer);
    }
    return answer;
  }

  /// The lane of the accepted hello, or null before it.
  public @Nullable Lane lane() {
    return hello == null ? null : hello.lane();
  }

  /// The list of members, for a node that asks for it.
  public Roster.Page page() {
    return accepted.roster().page();
  }

  /// Reads all complete frames; the rest stays in `in`. Damage closes the connection, because the
  /// start of the next frame is unknown. The peer then dials again.
  public void read(ByteBuffer in) {
    reader.read(in);
  }

  /// Passes the frames read so far to the loop, in one task.
  public void handOver() {
    reader.handOver();
  }

  /// The sending side of the connection accepts frames again.
  public void writable() {
    if (link != null) {
      link.writable();
    }
  }

  /// Reports the reason and closes the connection.
  public void refuse(String why) {
    if (!reader.isStopped()) {
      accepted.refused(source.remote(), why);
      close();
    }
  }

  /// The connection has ended.
  public void gone() {
    end(true);
    accepted.forget(hello, this);
  }

  String remote() {
    return source.remote();
  }

  void serve(Link link) {
    this.link = link;
  }

  /// Returns the sending side of this connection, for a peer with these addresses. Returns null if
  /// it may not carry frames to that peer, or if the latest roster refuses the peer.
  @Nullable Line reverse(List<InetSocketAddress> peer) {
    return hello != null && accepted.answer(hello) == Handshake.Answer.WELCOME
        ? source.reverse(peer)
        : null;
  }

  /// The address in the hello of the peer.
  String advertised() {
    return hello == null ? "" : hello.address();
  }

  void expire() {
    if (hello == null) {
      close();
    }
  }

  void close() {
    end(false);
    source.close();
  }

  private void end(boolean closedByPeer) {
    reader.stop();
    var served = link;
    link = null;
    if (served != null) {
      served.acceptedEnded(this, closedByPeer);
    }
  }

  private final class Reading implements FrameReader.Connection {
    @Override
    public void pause(boolean paused) {
      source.pause(paused);
    }

    @Override
    public void handshake(Bytes message) {
      if (link != null) {
        link.reverseAnswered(Incoming.this, Handshake.readAnswer(message));
      }
    }

    @Override
    public void refuse(String why) {
      Incoming.this.refuse(why);
    }
  }
}
