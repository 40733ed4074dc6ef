package io.concordkv.raft;

import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// The datacenters of a group, as one member sees them. It only delays messages and starts
/// transfers of the leadership, so members may disagree about it without harm to safety.
///
/// @param remote the members in another datacenter than this one
/// @param ranks the preference for members as the leader, above their priority. An absent member
///   has the rank 0
public record SiteLayout(SortedSet<Long> remote, SortedMap<Long, Integer> ranks) {
  public static final SiteLayout NONE = new SiteLayout(new TreeSet<>(), new TreeMap<>());

  public SiteLayout {
    remote = Collections.unmodifiableSortedSet(new TreeSet<>(remote));
    ranks = Collections.unmodifiableSortedMap(new TreeMap<>(ranks));
  }

  public int rank(long member) {
    return ranks.getOrDefault(member, 0);
  }
}
