package io.concordkv.raft;

import io.concordkv.base.Bytes;
import java.util.List;

/// The messages between members of a group, with the names of the Raft paper.
///
/// `from` and `to` are member ids. Term 0 marks a message that belongs to no term: a request that a
/// follower forwards for its clients.
public sealed interface Message {
  long from();

  long to();

  long term();

  /// Requests a vote. With `pre` it only asks whether a vote would be granted in the next term
  /// (PreVote, Ongaro 2014, section 9.6). `transfer` marks an election that the leader itself
  /// ordered; leases do not block it.
  record Vote(long from, long to, long term, LogPosition last, boolean pre, boolean transfer)
      implements Message {}

  /// @param committed the position up to which the voter knows the log to be committed; a candidate
  ///   that missed this learns it here and may find a newer configuration
  record VoteReply(
      long from, long to, long term, boolean granted, boolean pre, LogPosition committed)
      implements Message {
    /// A refused vote. A later term than that of the receiver ends the latter.
    public static VoteReply refused(long from, long to, long term) {
      return new VoteReply(from, to, term, false, false, LogPosition.START);
    }
  }

  /// Entries that follow `previous`. An append without entries is a probe or carries a newer
  /// `commit`.
  record Append(
      long from, long to, long term, LogPosition previous, List<Entry> entries, long commit)
      implements Message {
    public Append {
      entries = List.copyOf(entries);
    }
  }

  /// Accepted: `index` is the last entry that matches and is durable. Refused: `index` is the
  /// `previous` that did not match, and `hint` is the last position that may match. The hint saves
  /// round trips: one for each term instead of one for each entry. `lost` says that the follower
  /// may have lost acknowledged entries, so the leader must reset its match index.
  record AppendReply(
      long from, long to, long term, long index, boolean accepted, LogPosition hint, boolean lost)
      implements Message {}

  /// The leader is alive. `commit` is at most the last index that the receiver is known to have.
  /// `context` identifies a round of [RaftNode#readIndex], or is 0.
  record Heartbeat(long from, long to, long term, long commit, long context) implements Message {}

  /// `priority` as in [RaftConfig#priority()]. `leaseNanos` as in [RaftConfig#leaseNanos()]: the
  /// sender grants no other member a vote for this time, whatever clock drift is configured.
  record HeartbeatReply(long from, long to, long term, long context, int priority, long leaseNanos)
      implements Message {}

  /// Replaces the receiver's state, because the leader's log no longer has the entries that it
  /// needs. The driver transfers the state itself and delivers this message once the transfer is
  /// complete.
  record InstallSnapshot(long from, long to, long term, SnapshotMark snapshot) implements Message {}

  /// Orders the receiver to campaign at once (leadership transfer, Ongaro 2014, section 3.10).
  record TimeoutNow(long from, long to, long term) implements Message {}

  /// A follower asks the leader for a read index: the index that it must have applied before it
  /// reads.
  ///
  /// @param term the term in which the follower confirms its leader by this request, or 0 if it
  ///   does not
  record ReadIndex(long from, long to, long term, long token) implements Message {}

  /// The response to a [ReadIndex]. Its `index` is 0 if the member cannot respond now.
  record ReadIndexReply(long from, long to, long term, long token, long index) implements Message {}

  /// A follower forwards commands to the leader.
  record Propose(long from, long to, List<Bytes> commands) implements Message {
    public Propose {
      commands = List.copyOf(commands);
    }

    @Override
    public long term() {
      return 0;
    }
  }
}
