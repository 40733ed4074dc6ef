package io.concordkv.raft.consensus;

/// Holds entries back from witnesses until a voter with data in another datacenter has them.
///
/// Without it, the leader's datacenter and a near witness would commit alone. After the loss of
/// that datacenter the witness has the longest log, and it refuses its vote to all who remain.
///
/// The gate opens when the other datacenters need more than an election timeout for an entry, so
/// that the group survives their loss. It closes when they keep up again.
final class WitnessGate {
  private static final long UNLIMITED = Long.MAX_VALUE;

  private final MemberState self;
  private final Followers followers;

  /// The end of the log when `ticks` began to count.
  private long awaited;

  /// The ticks for which the remote voters have not kept up.
  private int ticks;

  /// Whether witnesses get all entries, because no remote voter keeps up.
  private boolean open;

  WitnessGate(MemberState self, Followers followers) {
    this.self = self;
    this.followers = followers;
  }

  /// The last entry that a witness may get.
  long limit() {
    return open ? UNLIMITED : Math.max(remoteIndex(), self.log.committed());
  }

  /// Returns whether the limit may have risen.
  boolean tick() {
    if (self.configuration.witnesses().isEmpty()) {
      return false;
    }
    boolean keepsUp = remoteIndex() >= awaited;
    if (!keepsUp && ++ticks < self.config.electionTicks()) {
      return false;
    }
    open = !keepsUp;
    awaited = self.log.lastIndex();
    ticks = 0;
    return open;
  }

  /// The longest log with data in another datacenter; unlimited if no voter is there.
  private long remoteIndex() {
    long longest = -1;
    for (var peer : followers.all()) {
      if (self.sites.remote().contains(peer.member())
          && self.configuration.mayLead(peer.member())) {
        longest = Math.max(longest, peer.counted());
      }
    }
    return longest < 0 ? UNLIMITED : longest;
  }
}
