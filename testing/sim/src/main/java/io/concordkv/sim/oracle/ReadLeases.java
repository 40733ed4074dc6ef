package io.concordkv.sim.oracle;

import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Role;
import io.concordkv.sim.violation.Violation;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/// Checks I20: no member leads a term while an earlier leader may still respond to reads by its
/// lease. A stale read (I12) needs a client at that moment. So this check finds a wrong lease much
/// sooner than I12.
public final class ReadLeases {
  private final TreeMap<Long, Reign> leaders = new TreeMap<>();
  private long newestTerm;

  /// The term and the lease of a leader.
  ///
  /// @param lease whether the leader is alive and its lease holds
  private record Reign(long term, BooleanSupplier lease) {}

  /// Checks a member. Call this after every event of its loop.
  ///
  /// @param lease whether the member is alive and its lease holds
  public void look(RaftStatus now, BooleanSupplier lease) {
    look(now.id(), now.role() == Role.LEADER ? now.hardState().term() : 0, lease);
  }

  /// @param term the term that the member leads; 0 if it is no leader
  void look(long member, long term, BooleanSupplier lease) {
    if (term == 0) {
      leaders.remove(member);
      return;
    }
    leaders.put(member, new Reign(term, lease));
    newestTerm = Math.max(newestTerm, term);
    for (var leader : leaders.entrySet()) {
      var reign = leader.getValue();
      Violation.unless(
          reign.term == newestTerm || !reign.lease.getAsBoolean(),
          "I20 one-leader-reads",
          () ->
              leader.getKey()
                  + " may answer reads by its lease of term "
                  + reign.term
                  + " while term "
                  + newestTerm
                  + " has a leader");
    }
  }
}
