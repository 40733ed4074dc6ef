package io.concordkv.transport.peer;

import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// The peers that this node knows.
///
/// @param peers the first address of each; an unresolved name is resolved at each dial
/// @param directoryIds the directory id of each member; a node with another one has lost its data
///   and is refused
/// @param removed the ids of removed members, which are refused permanently
/// @param page the response to `GET /members`
/// @param furtherAddresses the other addresses of peers that have several
public record Roster(
    SortedMap<Long, InetSocketAddress> peers,
    SortedMap<Long, Long> directoryIds,
    SortedSet<Long> removed,
    Page page,
    SortedMap<Long, List<InetSocketAddress>> furtherAddresses) {
  /// The list of members as JSON and the id of their cluster, for joining nodes and for operators.
  ///
  /// @param probes returns the JSON response for another path, or an empty text if there is none.
  ///   Called on the transport's thread
  public record Page(long cluster, String json, UnaryOperator<String> probes) {
    @SuppressWarnings("UnnecessaryLambda") // one instance makes such pages equal
    private static final UnaryOperator<String> NO_PROBES = _ -> "";

    /// A page of a port that has no further paths.
    public static Page withoutProbes(long cluster, String json) {
      return new Page(cluster, json, NO_PROBES);
    }
  }

  public Roster {
    peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
    directoryIds = Collections.unmodifiableSortedMap(new TreeMap<>(directoryIds));
    removed = Collections.unmodifiableSortedSet(new TreeSet<>(removed));
    furtherAddresses = Collections.unmodifiableSortedMap(new TreeMap<>(furtherAddresses));
  }

  /// All addresses of a peer, in order; none if it is unknown.
  List<InetSocketAddress> addresses(long peer) {
    return Stream.concat(
            Stream.ofNullable(peers.get(peer)),
            furtherAddresses.getOrDefault(peer, List.of()).stream())
        .toList();
  }

  /// Peers of which only the addresses are known.
  public static Roster of(Map<Long, InetSocketAddress> peers) {
    return new Roster(
        new TreeMap<>(peers),
        new TreeMap<>(),
        new TreeSet<>(),
        Page.withoutProbes(0, "[]"),
        new TreeMap<>());
  }
}
