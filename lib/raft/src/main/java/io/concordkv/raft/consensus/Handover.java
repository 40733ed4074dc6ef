package io.concordkv.raft.consensus;

import io.concordkv.raft.Configuration;
import io.concordkv.raft.Message;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.progress.Progress;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/// Leadership transfer (Ongaro 2014, section 3.10). The leader stops accepting proposals. Once the
/// target has the whole log, it is told to campaign. If no election follows within an election
/// timeout, the leader resumes.
///
/// With priorities, a leader also starts a transfer by itself to a member with a higher priority.
/// The rank of its datacenter counts before the priority of a member. Slow members are left out.
///
/// A leader whose log or state machine stalls starts a transfer, too, if a quorum of the others is
/// much faster. So disks that are all slow cause no election.
final class Handover {
  /// The shortest stall that ends a leadership, in election timeouts.
  private static final int STALL_TIMEOUTS = 2;

  /// A follower is faster if the stall lasts this many times as long as its acknowledgements.
  private static final int FASTER = 4;

  /// An earlier delay of a follower counts with at most this many election timeouts.
  private static final int DOUBTED_TIMEOUTS = 2;

  private final MemberState self;
  private final Followers followers;
  private final Confirmation confirmation;
  private final TreeMap<Long, Integer> priorities = new TreeMap<>();

  /// The target of the running transfer, or 0 if none runs.
  private long to;

  /// The ticks since the last transfer started.
  private int ticks;

  /// The target of the last transfer after a stall. It may have refused.
  private long tried;

  /// The ticks until a stalled leader may start another transfer.
  private int retryTicks;

  /// The applied index half an election timeout before the next automatic transfer. A distant
  /// member of a busy group always lacks the latest entries.
  private long appliedEarlier = Long.MAX_VALUE;

  Handover(MemberState self, Followers followers, Confirmation confirmation) {
    this.self = self;
    this.followers = followers;
    this.confirmation = confirmation;
  }

  boolean underWay() {
    return to != 0;
  }

  /// Whether a transfer is under way or about to start.
  boolean wanted() {
    return underWay() || preferred() != 0;
  }

  /// Starts a transfer. False if `member` cannot take over now: it may not lead, or lags behind.
  boolean begin(long member) {
    if (member == self.id()) {
      return true;
    }
    var peer = followers.find(member);
    if (peer == null || !mayTakeOver(peer)) {
      return false;
    }
    if (member != to) {
      to = member;
      ticks = 0;
      hurry(peer);
    }
    return true;
  }

  /// The log of a follower grew: completes the transfer if the target has caught up.
  void hurry(Progress peer) {
    if (peer.member() == to && peer.counted() == self.log.lastIndex()) {
      order(to);
    }
  }

  /// This leader is not part of the next configuration: tells a member that has all committed
  /// entries to campaign at once.
  void retire(Configuration next) {
    long successor = followers.successor(next);
    if (successor != 0) {
      order(successor);
    }
  }

  void abandon(long member) {
    if (to == member) {
      to = 0;
    }
  }

  void reconfigure() {
    if (!self.configuration.mayLead(to)) {
      to = 0;
    }
  }

  void heard(long member, int priority) {
    priorities.put(member, priority);
  }

  void tick() {
    ticks++;
    if (ticks == 3 * self.config.electionTicks() / 2) {
      appliedEarlier = self.log.applied();
    }
    if (to != 0 && ticks >= self.config.electionTicks()) {
      to = 0;
      ticks = 0;
    }
    retryTicks = Math.max(0, retryTicks - 1);
    if (to == 0 && retryTicks == 0 && isStalled() && followers.formQuorum(this::isFaster)) {
      leaveStalled();
    }
    if (to == 0 && ticks >= 2 * self.config.electionTicks()) {
      ticks = 0;
      long best = preferred();
      if (best != 0) {
        begin(best);
      }
    }
  }

  private boolean isStalled() {
    return self.stalledTicks >= STALL_TIMEOUTS * self.config.electionTicks();
  }

  private boolean isFaster(Progress peer) {
    return peer.active() && !peer.lost() && self.stalledTicks / FASTER >= peer.delay().ticks();
  }

  /// Tries the faster members one after the other. Proposals pass for an election timeout between
  /// two attempts.
  private void leaveStalled() {
    var heirs = new TreeSet<Long>();
    for (var peer : followers.all()) {
      // One quick acknowledgement does not show that a slow disk has recovered.
      int slowTicks =
          Math.min(peer.delay().slowDelayTicks(), DOUBTED_TIMEOUTS * self.config.electionTicks());
      boolean doubted = self.stalledTicks / FASTER < slowTicks;
      if (isFaster(peer) && !doubted && mayTakeOver(peer)) {
        heirs.add(peer.member());
      }
    }
    if (!heirs.isEmpty()) {
      tried = Objects.requireNonNullElse(heirs.higher(tried), heirs.first());
      retryTicks = 2 * self.config.electionTicks();
      begin(tried);
    }
  }

  private boolean mayTakeOver(Progress peer) {
    return self.configuration.mayLead(peer.member())
        && !peer.lost()
        && peer.state() == Progress.State.REPLICATE;
  }

  private long preferred() {
    long best = 0;
    int highest = preference(self.id(), self.config.priority());
    for (var peer : followers.all()) {
      int priority = preference(peer.member(), priorities.getOrDefault(peer.member(), 0));
      boolean outranks = self.sites.rank(peer.member()) > self.sites.rank(self.id());
      long needed = Math.min(self.log.applied(), outranks ? appliedEarlier : Long.MAX_VALUE);
      boolean keepsUp = peer.counted() >= needed && !peer.delay().isSlow();
      if (priority > highest && keepsUp && mayTakeOver(peer)) {
        highest = priority;
        best = peer.member();
      }
    }
    return best;
  }

  private int preference(long member, int priority) {
    return self.sites.rank(member) * (RaftConfig.HIGHEST_PRIORITY + 1) + priority;
  }

  private void order(long member) {
    confirmation.surrender();
    self.out.send(new Message.TimeoutNow(self.id(), member, self.term));
  }
}
