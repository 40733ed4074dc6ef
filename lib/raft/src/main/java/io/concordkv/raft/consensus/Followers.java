package io.concordkv.raft.consensus;

import io.concordkv.raft.Configuration;
import io.concordkv.raft.RaftBacklog;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.progress.Inflights;
import io.concordkv.raft.progress.Progress;
import io.concordkv.raft.quorum.Ballot;
import io.concordkv.raft.quorum.VoteResult;
import java.util.ArrayList;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The replication progress of every other member of the current configuration, as the leader sees
/// it.
final class Followers {
  private final MemberState self;

  /// One entry for each other member. A change of the configuration replaces the array.
  private Progress[] all = {};

  Followers(MemberState self) {
    this.self = self;
    reconfigure();
  }

  Progress[] all() {
    return all;
  }

  @Nullable Progress find(long member) {
    for (var follower : all) {
      if (follower.member() == member) {
        return follower;
      }
    }
    return null;
  }

  /// The last index that `member` contributes to a quorum.
  long counted(long member) {
    if (member == self.id()) {
      return self.log.persisted();
    }
    var follower = find(member);
    return follower == null ? 0 : follower.counted();
  }

  /// Adapts to a new configuration. The progress of members that stay is kept.
  void reconfigure() {
    var next = new ArrayList<Progress>();
    for (long member : self.configuration.members()) {
      if (member != self.id()) {
        var known = find(member);
        next.add(known != null ? known : follow(member));
      }
    }
    all = next.toArray(new Progress[0]);
  }

  boolean hearsQuorum() {
    return self.quorum.result(member -> {
      var follower = find(member);
      boolean heard = member == self.id() || (follower != null && follower.active());
      return heard ? Ballot.GRANTED : Ballot.REFUSED;
    })
        == VoteResult.WON;
  }

  /// Whether every member that `lives` replicates normally, has the log up to `last` and knows that
  /// all of it is committed. These members, with the leader, must form a quorum.
  boolean haveAll(long last, LongPredicate lives) {
    for (var follower : all) {
      boolean whole =
          follower.state() == Progress.State.REPLICATE
              && follower.counted() == last
              && follower.sentCommit() == last
              && !follower.delay().isSlow();
      if (!whole && lives.test(follower.member())) {
        return false;
      }
    }
    return self.quorum.result(
            member -> member == self.id() || lives.test(member) ? Ballot.GRANTED : Ballot.REFUSED)
        == VoteResult.WON;
  }

  /// Whether the followers that `accepts` names are a quorum without the leader.
  boolean formQuorum(Predicate<Progress> accepts) {
    return self.quorum.result(member -> {
      var follower = find(member);
      return follower != null && accepts.test(follower) ? Ballot.GRANTED : Ballot.REFUSED;
    })
        == VoteResult.WON;
  }

  void tick() {
    for (var follower : all) {
      follower.allowRepair();
      follower.delay().tick(follower, self.log.lastIndex(), self.config.electionTicks());
    }
  }

  /// Starts a new interval for [#hearsQuorum].
  void listen() {
    for (var follower : all) {
      follower.listen();
    }
  }

  /// The member of the next configuration with the longest log, among those heard from recently; 0
  /// if none has all committed entries.
  long successor(Configuration next) {
    long best = 0;
    long most = self.log.committed();
    for (var follower : all) {
      if (next.mayLead(follower.member()) && follower.active() && follower.counted() >= most) {
        most = follower.counted() + 1;
        best = follower.member();
      }
    }
    return best;
  }

  /// Whether any member that can lead under `next` has the log up to `index`.
  boolean anyLeads(Configuration next, long index) {
    for (var follower : all) {
      if (next.mayLead(follower.member()) && follower.counted() >= index) {
        return true;
      }
    }
    return false;
  }

  SortedMap<Long, RaftStatus.Follower> status() {
    var status = new TreeMap<Long, RaftStatus.Follower>();
    for (var follower : all) {
      var state = follower.lost() ? "LOST" : follower.state().name();
      status.put(
          follower.member(),
          new RaftStatus.Follower(follower.match(), follower.next(), follower.active(), state));
    }
    return status;
  }

  RaftBacklog backlog(long uncommitted, RaftBacklog member) {
    int appends = 0;
    long bytes = 0;
    for (var follower : all) {
      appends = Math.max(appends, follower.underWay().count());
      bytes = Math.max(bytes, follower.underWay().bytes());
    }
    return new RaftBacklog(appends, bytes, uncommitted, member.waiting(), member.needed());
  }

  private Progress follow(long member) {
    var window = new Inflights(self.config.maxInflightMessages(), self.config.maxInflightBytes());
    long end = self.log.lastIndex() + 1;
    long next = Math.max(self.log.startIndex() + 1, end - self.config.probeEntries());
    return new Progress(member, next, window);
  }
}
