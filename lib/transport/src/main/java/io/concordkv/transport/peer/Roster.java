package io.concordkv.transport.peer;

import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// The peers that this node knows.
///
/// @param peers their addresses; an unresolved name is resolved at each dial
/// @param directoryIds the directory id of each member; a node with another one has lost its data
///   and is refused
/// @param removed the ids of removed members, which are refused permanently
/// @param page the answer to `GET /members`
public record Roster(
    SortedMap<Long, InetSocketAddress> peers,
    SortedMap<Long, Long> directoryIds,
    SortedSet<Long> removed,
    Page page) {
  /// The list of members as JSON and the id of their cluster, for joining nodes and for operators.
  public record Page(long cluster, String json) {}

  public Roster {
    peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
    directoryIds = Collections.unmodifiableSortedMap(new TreeMap<>(directoryIds));
    removed = Collections.unmodifiableSortedSet(new TreeSet<>(removed));
  }

  /// Peers of which only the addresses are known.
  public static Roster of(Map<Long, InetSocketAddress> peers) {
    return new Roster(new TreeMap<>(peers), new TreeMap<>(), new TreeSet<>(), new Page(0, "[]"));
  }
}
