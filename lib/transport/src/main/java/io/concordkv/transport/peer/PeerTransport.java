package io.concordkv.transport.peer;

import io.concordkv.base.Check;
import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.env.Scheduler;
import io.concordkv.transport.Frame;
import io.concordkv.transport.FrameCodec;
import io.concordkv.transport.InboundPeer;
import io.concordkv.transport.Inbox;
import io.concordkv.transport.Lane;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.Transport;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// The transport over a network.
///
/// Thread safety: any thread may call [#send]. Received frames are handled on the loop, all frames
/// of one read in one task. The thread of the [PeerHost] owns the connections. Votes and heartbeats
/// wake it at once, and other frames after the tasks that wait on the loop. If the wire has a
/// [thread for data][Wire#dataThread], that one reads and writes the open connections of the data
/// lane.
public final class PeerTransport implements Transport {
  private static final List<Lane> LANES = List.of(Lane.values());
  private static final int MAX_PEERS = 256;

  private final PeerConfig config;
  private final Scheduler loop;
  private final Inbox inbox;
  private final PeerHost host;
  private final Wire wire;
  private final Accepted accepted;
  private final InetSocketAddress listening;
  private final AtomicBoolean wakeUnderWay = new AtomicBoolean();
  private final AtomicBoolean wakePosted = new AtomicBoolean();
  private final AtomicBoolean dataPosted = new AtomicBoolean();

  /// The links of each peer, one for each lane. A change replaces the map, so senders need no lock.
  private volatile SortedMap<Long, List<Link>> links = new TreeMap<>();

  /// The listener for lost connections, or null until it is set.
  private volatile @Nullable LongConsumer onDisconnect;

  /// The listener for this node's removal from the cluster, or null until it is set.
  private volatile @Nullable Consumer<Expulsion> onExpelled;

  private volatile boolean closed;

  /// The reason why peers refuse this node permanently.
  public enum Expulsion {
    /// The node was removed from the cluster.
    REMOVED,
    /// The node lost the data of its member.
    LOST_ITS_DATA
  }

  private PeerTransport(
      Scheduler loop, PeerConfig config, PeerHost host, Wire wire, FileBudget files) {
    this.loop = loop;
    this.config = config;
    this.host = host;
    this.wire = wire;
    inbox = new Inbox(loop);
    accepted = new Accepted(config, host, inbox, files, this::welcomed);
    var addresses = config.listen().stream().map(each -> wire.listen(each, accepted)).toList();
    listening = addresses.getFirst();
  }

  /// Listens on all addresses and starts to dial. Blocks until the ports are bound. Throws
  /// [UncheckedIOException] if one is not available.
  public static PeerTransport open(Scheduler loop, PeerConfig config, Wire.Maker maker) {
    return open(loop, config, maker, FileBudget.unlimited());
  }

  /// Listens on all addresses and starts to dial. Blocks until the ports are bound. Accepted
  /// connections count towards `files`.
  public static PeerTransport open(
      Scheduler loop, PeerConfig config, Wire.Maker maker, FileBudget files) {
    var sockets = new Sockets();
    return open(loop, config, sockets, maker.on(sockets, config), files);
  }

  /// Listens and starts to dial on any network. The transport closes `host` and `wire`.
  public static PeerTransport open(
      Scheduler loop, PeerConfig config, PeerHost host, Wire wire, FileBudget files) {
    try {
      var transport = new PeerTransport(loop, config, host, wire, files);
      transport.roster(Roster.of(config.peers()));
      return transport;
    } catch (UncheckedIOException failed) {
      wire.close();
      host.close();
      throw failed;
    }
  }

  /// The first address that this node listens at.
  public InetSocketAddress localAddress() {
    return listening;
  }

  /// Updates the peers. Known peers that are missing in `roster` stay connected unless they were
  /// removed: a node that lags behind may not know all members that replicate to it.
  public void roster(Roster roster) {
    host.post(() -> {
      accepted.roster(roster);
      connect(roster);
    });
  }

  /// Sets the listener that is called, on the loop, when a peer refuses this node permanently. Call
  /// it once, at the start.
  public void onExpelled(Consumer<Expulsion> listener) {
    Check.that(onExpelled == null, "a transport has only one listener for expulsion");
    onExpelled = listener;
  }

  @Override
  public void onDisconnect(LongConsumer listener) {
    Check.that(onDisconnect == null, "a transport has only one listener for lost connections");
    onDisconnect = listener;
  }

  @Override
  public void send(long toNode, Frame frame) {
    var lanes = links.get(toNode);
    if (lanes == null || closed) {
      return;
    }
    if (FrameCodec.encodedBytes(frame) > config.maxFrameBytes()) {
      problem(
          "dropped a frame of "
              + frame.payload().length()
              + " bytes: the limit is "
              + config.maxFrameBytes());
      return;
    }
    if (!lanes.get(frame.lane().code()).sender.offer(frame)) {
      return;
    }
    var thread = threadOf(frame.lane());
    if (thread != null) {
      if (dataPosted.compareAndSet(false, true)) {
        thread.accept(this::drainData);
      }
    } else if (frame.lane() == Lane.CONTROL) {
      wake();
    } else if (wakePosted.compareAndSet(false, true)) {
      // The frames of all waiting tasks then share one wake-up and one write.
      loop.post(() -> {
        wakePosted.set(false);
        wake();
      });
    }
  }

  /// The thread that writes the frames of a lane, or null if that of the host does.
  @Nullable Consumer<Runnable> threadOf(Lane lane) {
    return lane == Lane.DATA ? wire.dataThread() : null;
  }

  private void wake() {
    if (!closed && wakeUnderWay.compareAndSet(false, true)) {
      host.post(this::drain);
    }
  }

  @Override
  public void onFrame(Receiver receiver) {
    inbox.onFrame(receiver);
  }

  @Override
  public boolean connected(long node) {
    var lanes = links.get(node);
    return lanes != null
        && lanes.get(Lane.CONTROL.code()).sender.isOpen()
        && lanes.get(Lane.DATA.code()).sender.isOpen();
  }

  @Override
  public @Nullable InboundPeer inboundOnly(long node) {
    var lanes = links.get(node);
    return lanes == null ? null : lanes.get(Lane.CONTROL.code()).inboundOnly();
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      inbox.close();
      host.await(() -> {
        drain();
        links.values().forEach(lanes -> lanes.get(Lane.DATA.code()).writable());
        links.values().forEach(lanes -> lanes.forEach(link -> link.close(false)));
        links = new TreeMap<>();
        accepted.close();
      });
      wire.close();
      host.close();
    }
  }

  Wire wire() {
    return wire;
  }

  Inbox inbox() {
    return inbox;
  }

  Handshake.Answer answer(Handshake.Hello said) {
    return accepted.answer(said);
  }

  void lost(long peer) {
    var listener = onDisconnect;
    if (listener != null && !closed) {
      loop.post(() -> listener.accept(peer));
    }
  }

  /// A peer has refused a hello of this node. `why` is null if its response was invalid.
  void refused(Handshake.@Nullable Answer why) {
    if (why == Handshake.Answer.REMOVED) {
      expelled(Expulsion.REMOVED);
    } else if (why == Handshake.Answer.LOST_ITS_DATA) {
      expelled(Expulsion.LOST_ITS_DATA);
    }
  }

  private void expelled(Expulsion why) {
    var listener = onExpelled;
    if (listener != null && !closed) {
      loop.post(() -> listener.accept(why));
    }
  }

  /// Connects at once to a peer that connected to this node. An unknown peer may be a leader of a
  /// newer configuration; its address is in its hello.
  private void welcomed(Handshake.Hello hello) {
    var known = links.get(hello.from());
    if (known != null) {
      attach(hello.from(), hello.lane(), known.get(hello.lane().code()));
      return;
    }
    var address = hello.address();
    if (address.isEmpty() || links.size() >= MAX_PEERS) {
      return;
    }
    int colon = address.lastIndexOf(':');
    try {
      var name = address.substring(0, Math.max(0, colon)).replaceAll("[\\[\\]]", "");
      int port = Integer.parseInt(address.substring(colon + 1));
      var next = new TreeMap<>(links);
      next.put(
          hello.from(),
          dial(hello.from(), List.of(InetSocketAddress.createUnresolved(name, port))));
      links = next;
    } catch (IllegalArgumentException e) {
      problem("peer=%x: invalid address in its hello: \"%s\"".formatted(hello.from(), address));
    }
  }

  private void attach(long peer, Lane lane, Link link) {
    var connection = accepted.find(peer, lane);
    if (connection != null) {
      link.accepted(connection);
    }
  }

  void problem(String text) {
    config.problems().accept(text);
  }

  private void drain() {
    // Reset before the queues are read: a frame that is offered afterwards wakes the thread again.
    wakeUnderWay.set(false);
    // The heartbeats to all peers are sent before the entries to any of them are encoded.
    for (var lane : LANES) {
      if (threadOf(lane) == null) {
        drain(lane);
      }
    }
  }

  private void drainData() {
    dataPosted.set(false);
    drain(Lane.DATA);
  }

  private void drain(Lane lane) {
    for (var lanes : links.values()) {
      lanes.get(lane.code()).sender.drain();
    }
  }

  private void connect(Roster roster) {
    if (closed) {
      return;
    }
    var next = new TreeMap<Long, List<Link>>();
    links.forEach((peer, lanes) -> {
      if (roster.removed().contains(peer)) {
        lanes.forEach(link -> link.close(true));
      } else {
        var listed = roster.addresses(peer);
        lanes.forEach(link -> link.update(listed.isEmpty() ? link.addresses() : listed));
        next.put(peer, lanes);
      }
    });
    for (long peer : roster.peers().keySet()) {
      if (peer != config.self() && !next.containsKey(peer) && !roster.removed().contains(peer)) {
        next.put(peer, dial(peer, roster.addresses(peer)));
      }
    }
    links = next;
  }

  private List<Link> dial(long peer, List<InetSocketAddress> addresses) {
    var lanes = new ArrayList<Link>();
    for (var lane : LANES) {
      var link = new Link(this, config, host, peer, lane);
      link.update(addresses);
      attach(peer, lane, link);
      lanes.add(link);
    }
    return lanes;
  }
}
