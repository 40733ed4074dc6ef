package io.concordkv.transport.peer;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.tls.context.RefusalLog;
import io.concordkv.transport.Inbox;
import io.concordkv.transport.Lane;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The connections that peers opened to this node. Owned by the thread of the [PeerHost].
public final class Accepted {
  /// Limit of the remembered refusals.
  private static final int MAX_REPORTED = 64;

  private final PeerConfig config;
  private final PeerHost host;
  private final Inbox inbox;
  private final Set<Incoming> open = new LinkedHashSet<>();
  private final Map<Lane, Map<Long, Incoming>> byLane = new EnumMap<>(Lane.class);
  private final Consumer<Handshake.Hello> welcomed;
  private final RefusalLog refusals;
  private final Set<String> reported = new TreeSet<>();
  private final PeerGate gate;

  /// The current and the removed members.
  private Roster roster;

  private boolean closed;

  /// @param welcomed called for each peer that is admitted
  Accepted(
      PeerConfig config,
      PeerHost host,
      Inbox inbox,
      FileBudget files,
      Consumer<Handshake.Hello> welcomed) {
    this.config = config;
    this.host = host;
    this.inbox = inbox;
    this.welcomed = welcomed;
    roster = Roster.of(config.peers());
    refusals = new RefusalLog(config.problems());
    gate = new PeerGate(files, this::refused);
  }

  /// Creates listeners whose connections count towards the limit of open files.
  public ChannelFactory<ServerChannel> listeners() {
    var plain = new ReflectiveChannelFactory<ServerChannel>(Sockets.listenerType());
    return () -> {
      var listener = plain.newChannel();
      listener.pipeline().addLast(gate);
      return listener;
    };
  }

  /// Reports a connection that is refused or broken.
  ///
  /// @param remote the address of the other side
  public void refused(String remote, String why) {
    refusals.report("closed a connection from " + remote + ": " + why);
  }

  /// Reports a refused hello once: its sender repeats it on each lane, many times a second.
  void refused(Handshake.Hello said, Handshake.Answer answer) {
    if (config.cluster() == 0) {
      // Members keep dialing the address of a lost member while its replacement waits to join.
      return;
    }
    if (reported.size() >= MAX_REPORTED) {
      reported.clear();
    }
    var text = Handshake.refusal(said, answer);
    if (reported.add(text)) {
      config.problems().accept(text);
    }
  }

  Roster roster() {
    return roster;
  }

  /// Closes the connections of removed members. They learn the reason when they dial again.
  void roster(Roster roster) {
    this.roster = roster;
    for (var peers : byLane.values()) {
      for (var peer : List.copyOf(peers.entrySet())) {
        if (roster.removed().contains(peer.getKey())) {
          peer.getValue().close();
        }
      }
    }
  }

  /// Admits a new connection. Null after [#close]; the caller then closes it. A connection without
  /// a hello within the timeout is closed as well.
  public @Nullable Incoming admit(Incoming.Source source) {
    if (closed) {
      return null;
    }
    var incoming = new Incoming(this, config, host, inbox, source);
    open.add(incoming);
    source.afterTls(() -> {
      var _ = host.after(config.timeout(), incoming::expire);
    });
    return incoming;
  }

  void close() {
    closed = true;
    List.copyOf(open).forEach(Incoming::close);
  }

  /// Registers an admitted connection. A peer has one connection for each lane, so a new one
  /// replaces the old one.
  void keep(Handshake.Hello hello, Incoming incoming) {
    gate.welcomed(incoming.remote());
    var before =
        byLane.computeIfAbsent(hello.lane(), _ -> new TreeMap<>()).put(hello.from(), incoming);
    if (before != null) {
      before.close();
    }
    welcomed.accept(hello);
  }

  /// The admitted connection of a peer; null if it has none.
  @Nullable Incoming find(long peer, Lane lane) {
    return byLane.getOrDefault(lane, new TreeMap<>()).get(peer);
  }

  /// Checks the identity in a hello.
  Handshake.Answer answer(Handshake.Hello said) {
    if (said.version() != Handshake.VERSION) {
      return Handshake.Answer.OTHER_VERSION;
    } else if (said.cluster() != config.cluster()) {
      // A node that waits to join, such as a lost member's replacement, has no cluster yet.
      return config.cluster() == 0 ? Handshake.Answer.OTHER_NODE : Handshake.Answer.OTHER_CLUSTER;
    } else if (said.to() != config.self()) {
      return Handshake.Answer.OTHER_NODE;
    } else if (said.from() == config.self()) {
      return Handshake.Answer.SAME_NODE;
    } else if (roster.removed().contains(said.from())) {
      return Handshake.Answer.REMOVED;
    }
    // A member that has not published its directory id yet has none here.
    long directoryId = roster.directoryIds().getOrDefault(said.from(), 0L);
    return directoryId == 0 || directoryId == said.directoryId()
        ? Handshake.Answer.WELCOME
        : Handshake.Answer.LOST_ITS_DATA;
  }

  void forget(Handshake.@Nullable Hello hello, Incoming incoming) {
    open.remove(incoming);
    if (hello != null) {
      byLane.getOrDefault(hello.lane(), new TreeMap<>()).remove(hello.from(), incoming);
    }
  }
}
