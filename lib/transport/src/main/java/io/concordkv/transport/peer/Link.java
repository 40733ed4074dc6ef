package io.concordkv.transport.peer;

import io.concordkv.transport.InboundPeer;
import io.concordkv.transport.Lane;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One lane to one peer: a queue of frames, and the choice of the connection that sends them.
///
/// 1. The link sends on the connection of its [LinkDialer] whenever that is open.
/// 2. If the peer has connected to this node, but the dials fail or take long, the link sends a
///    hello on the peer's connection. After a welcome, it sends in this reverse direction.
/// 3. Without a connection, frames are dropped instead of queued.
///
/// Each frame is written to one connection once, so it arrives at most once.
///
/// Thread safety: any thread may call [#inboundOnly]; all else runs on the transport's thread. The
/// [LinkSender] may have another one.
final class Link {
  /// The link waits for its own dial for this fraction of the timeout. A dial whose packets are
  /// dropped takes all of it.
  private static final int PATIENCE_DIVISOR = 10;

  final LinkSender sender;
  private final PeerTransport transport;
  private final PeerConfig config;
  private final PeerHost host;
  private final Handshake.Hello hello;
  private final Consumer<Runnable> senderThread;
  private final LinkDialer dialer;

  /// Whether a connection can send frames.
  private boolean open;

  /// The peer's addresses while it can only reach this node and cannot be dialed; otherwise null.
  private volatile @Nullable InboundPeer inboundOnly;

  /// The open connection that this node has dialed, or null. It is preferred.
  private @Nullable Line dialed;

  /// The connection that the peer has opened, or null.
  private @Nullable Incoming accepted;

  /// The sending side of `accepted`, once it has carried the hello.
  private @Nullable Line reverse;

  /// Whether the peer accepts frames on the connection that it has opened.
  private boolean reverseWelcome;

  /// Whether the link no longer waits for its own dial.
  private boolean dialOverdue;

  /// Whether all dials have failed since the latest connection in either direction.
  private boolean undialable;

  private boolean closed;

  Link(PeerTransport transport, PeerConfig config, PeerHost host, long peer, Lane lane) {
    this.transport = transport;
    this.config = config;
    this.host = host;
    hello =
        new Handshake.Hello(
            Handshake.VERSION,
            lane,
            config.cluster(),
            config.self(),
            peer,
            config.directoryId(),
            config.advertised());
    sender = new LinkSender(new SendQueue(config.queueFrames(), config.queueBytes(lane)));
    senderThread = Objects.requireNonNullElse(transport.threadOf(lane), Runnable::run);
    dialer = new LinkDialer(transport, config, host, hello, this);
  }

  /// The peer, if it is connected to this node but cannot be dialed.
  @Nullable InboundPeer inboundOnly() {
    return inboundOnly;
  }

  /// A connection accepts frames again.
  void writable() {
    senderThread.accept(sender::drain);
  }

  private @Nullable Line line() {
    return closed ? null : dialed != null ? dialed : reverseWelcome ? reverse : null;
  }

  /// Sets the addresses of the peer. The roster has changed, so the reverse direction is checked
  /// again.
  void update(List<InetSocketAddress> addresses) {
    dialer.update(addresses);
    if (accepted != null && reverse != null && accepted.reverse(addresses) == null) {
      dropReverse();
    }
    choose(false);
  }

  List<InetSocketAddress> addresses() {
    return dialer.addresses();
  }

  /// @param removed whether the peer was removed from the cluster
  void close(boolean removed) {
    closed = true;
    dialer.close(removed);
    choose(false);
  }

  /// The peer has connected to this node, so it runs.
  void accepted(Incoming connection) {
    dropReverse();
    accepted = connection;
    connection.serve(this);
    awaitDial();
    dialer.resume();
    choose(false);
  }

  void acceptedEnded(Incoming connection, boolean closedByPeer) {
    if (connection.equals(accepted)) {
      accepted = null;
      dropReverse();
      choose(closedByPeer);
    }
  }

  /// @param answer the peer's response, or null if it was invalid
  void reverseAnswered(Incoming connection, Handshake.@Nullable Answer answer) {
    if (connection.equals(accepted) && reverse != null) {
      reverseWelcome = answer == Handshake.Answer.WELCOME;
      if (!reverseWelcome) {
        dialer.report(connection.remote(), Handshake.refusal(answer));
        transport.refused(answer);
      }
      choose(false);
    }
  }

  void dialOpened(Line line) {
    dialed = line;
    choose(false);
  }

  /// The connection of [#dialOpened] has ended.
  void dialEnded(boolean closedByPeer) {
    dialed = null;
    awaitDial();
    choose(closedByPeer);
  }

  /// No address of the peer could be dialed.
  void dialsFailed() {
    undialable = true;
    stopWaiting();
  }

  private void stopWaiting() {
    dialOverdue = true;
    choose(false);
  }

  private void awaitDial() {
    dialOverdue = false;
    undialable = false;
    var connection = accepted;
    if (connection != null) {
      var _ =
          host.after(
              config.timeout().dividedBy(PATIENCE_DIVISOR),
              () -> {
                if (connection.equals(accepted)) {
                  stopWaiting();
                }
              });
    }
  }

  private void dropReverse() {
    reverse = null;
    reverseWelcome = false;
  }

  /// Follows a change of the connections.
  ///
  /// @param closedByPeer whether the peer's machine has caused it
  private void choose(boolean closedByPeer) {
    var only = !closed && dialed == null && dialOverdue ? accepted : null;
    inboundOnly =
        only == null || !undialable ? null : new InboundPeer(only.advertised(), only.remote());
    if (only != null && reverse == null) {
      reverse = only.reverse(addresses());
      if (reverse != null) {
        Handshake.sendReverse(reverse, hello.lane(), Handshake.write(hello));
      }
    }
    var line = line();
    senderThread.accept(() -> sender.use(line));
    boolean lost = open && line == null;
    open = line != null;
    if (lost && closedByPeer && hello.lane() == Lane.CONTROL) {
      transport.lost(hello.to());
    }
  }
}
