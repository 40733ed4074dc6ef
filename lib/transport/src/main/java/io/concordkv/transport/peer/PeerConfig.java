package io.concordkv.transport.peer;

import io.concordkv.base.Check;
import io.concordkv.transport.Lane;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// The settings of a [PeerTransport].
///
/// @param self the id of this node
/// @param cluster the cluster id, or 0 if there is none yet. Connections of other clusters are
///   refused
/// @param directoryId the directory id of this node
/// @param advertised the address of this node for its peers, as host:port; empty if they know it
/// @param listen the addresses to listen at, at least one; port 0 selects a free port
/// @param peers the addresses of the peers; an unresolved name is resolved at each dial
/// @param maxFrameBytes larger frames are neither sent nor accepted
/// @param queueFrames limit of queued frames for one lane of one peer
/// @param queueBytes limit of their bytes on the data lane; other lanes have a fraction of it
///   ([#queueBytes(Lane)])
/// @param firstBackoff the wait after the first failed dial; it doubles after each further failure
/// @param maxBackoff the longest wait between two dials
/// @param timeout limit for a dial, for the hello and its response, and for the peer's TCP to
///   acknowledge sent data
/// @param random spreads the dials over time; used only by the transport's thread
/// @param problems receives messages for the log, on the transport's thread
public record PeerConfig(
    long self,
    long cluster,
    long directoryId,
    String advertised,
    List<InetSocketAddress> listen,
    SortedMap<Long, InetSocketAddress> peers,
    int maxFrameBytes,
    int queueFrames,
    long queueBytes,
    Duration firstBackoff,
    Duration maxBackoff,
    Duration timeout,
    RandomGenerator random,
    Consumer<String> problems) {
  /// The default of [#maxFrameBytes()]. It must be equal on all nodes, because a node accepts no
  /// larger frame.
  public static final int MAX_FRAME_BYTES = 128 << 20;

  public PeerConfig {
    Check.that(self != 0, "a node's id is not 0");
    listen = List.copyOf(listen);
    Check.that(!listen.isEmpty(), "a node listens at one address or more");
    Check.that(maxFrameBytes > 0 && queueFrames > 0 && queueBytes > 0, "limits are positive");
    Check.that(
        firstBackoff.isPositive() && timeout.isPositive(), "firstBackoff and timeout are positive");
    Check.that(maxBackoff.compareTo(firstBackoff) >= 0, "maxBackoff is at least firstBackoff");
    peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
  }

  /// Uses the default limits and no peers; [PeerTransport#roster] sets them later.
  public static PeerConfig of(
      long self,
      long cluster,
      long directoryId,
      String advertised,
      List<InetSocketAddress> listen,
      RandomGenerator random,
      Consumer<String> problems) {
    return new PeerConfig(
        self,
        cluster,
        directoryId,
        advertised,
        listen,
        new TreeMap<>(),
        MAX_FRAME_BYTES,
        16 << 10,
        64 << 20,
        Duration.ofMillis(50),
        Duration.ofSeconds(2),
        Duration.ofSeconds(3),
        random,
        problems);
  }

  /// These settings with queues of at most `bytes`.
  public PeerConfig withQueuesUpTo(long bytes) {
    return new PeerConfig(
        self,
        cluster,
        directoryId,
        advertised,
        listen,
        peers,
        maxFrameBytes,
        queueFrames,
        Math.min(queueBytes, bytes),
        firstBackoff,
        maxBackoff,
        timeout,
        random,
        problems);
  }

  /// Limit of the queued bytes on a lane to one peer, and of the received bytes of one connection
  /// that wait to be handled. A larger frame is accepted when no other frame waits.
  long queueBytes(Lane lane) {
    return switch (lane) {
      case CONTROL -> queueBytes / 16;
      case DATA -> queueBytes;
      case BULK -> queueBytes / 4;
    };
  }
}
