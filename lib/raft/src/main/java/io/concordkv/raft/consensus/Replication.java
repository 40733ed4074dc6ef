package io.concordkv.raft.consensus;

import io.concordkv.base.Bytes;
import io.concordkv.raft.Entry;
import io.concordkv.raft.Message;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.raft.progress.Progress;
import java.util.ArrayList;
import java.util.List;

/// The messages from a leader to its followers: entries, commit indexes, heartbeats and snapshots.
///
/// A witness gets empty entries in place of commands. It needs the positions to judge which log is
/// newer, and nothing else. It gets an entry only after the leader has it on disk, while other
/// members get it in parallel. Otherwise, after a power failure, an entry could exist on witnesses
/// alone. Their logs would then be the newest, and no member with data could win their votes. For
/// the same reason a witness gets nothing after an entry that removes this leader. With several
/// datacenters, the [WitnessGate] applies, too.
final class Replication {
  private final MemberState self;
  private final Followers followers;
  private final WitnessGate gate;

  /// The last entry that a witness may have.
  private long lastForWitnesses = Long.MAX_VALUE;

  Replication(MemberState self, Followers followers) {
    this.self = self;
    this.followers = followers;
    gate = new WitnessGate(self, followers);
  }

  /// Returns whether entries may have become due.
  boolean tick() {
    return gate.tick();
  }

  /// This leader steps down once the entry at `index` is committed.
  void leavesAt(long index) {
    lastForWitnesses = index;
  }

  /// Sends the messages that are due to a follower.
  void replicate(Progress peer) {
    var log = self.log;
    boolean sent = false;
    while (!peer.paused() && (peer.next() <= end(peer) || peer.state() == Progress.State.PROBE)) {
      if (!append(peer, true)) {
        return;
      }
      sent = true;
    }
    if (sent || peer.state() != Progress.State.REPLICATE) {
      return;
    }
    long known = Math.min(log.committed(), peer.next() - 1);
    boolean newsOfCommit = peer.idle() && peer.sentCommit() < known;
    if (peer.nudged() || newsOfCommit) {
      append(peer, false);
    }
  }

  /// The last message of this leader to a follower: the commit index, which may cover the
  /// follower's own removal.
  void farewell(Progress peer) {
    if (peer.state() == Progress.State.REPLICATE && peer.sentCommit() < self.log.committed()) {
      append(peer, false);
    }
  }

  void heartbeat(long context) {
    for (var peer : followers.all()) {
      boolean trusted = !peer.lost() || self.log.committed() < peer.barrier();
      self.out.send(
          new Message.Heartbeat(
              self.id(),
              peer.member(),
              self.term,
              trusted ? Math.min(peer.counted(), self.log.committed()) : self.log.committed(),
              trusted ? context : peer.lossNonce()));
    }
  }

  /// A reply of a lost member only determines from which index it is sent entries again. The reply
  /// may report the loss, may predate it, or may come from a member that is trusted again.
  void rewind(Progress peer, Message.AppendReply message) {
    var log = self.log;
    long end =
        message.accepted()
            ? message.index()
            : log.candidate(message.hint().index(), message.hint().term());
    boolean more = end < log.lastIndex() || peer.sentCommit() < log.committed();
    peer.rewind(end, log.startIndex(), more);
  }

  /// Returns false if the follower needs entries that are trimmed.
  private boolean append(Progress peer, boolean withEntries) {
    var log = self.log;
    long previous = peer.next() - 1;
    if (previous < log.startIndex()) {
      snapshot(peer);
      return false;
    }
    List<Entry> entries = List.of();
    long bytes = 0;
    if (withEntries && peer.next() <= end(peer)) {
      var batch = log.batch(peer.next(), self.config.maxAppendBytes());
      entries = isWitness(peer) ? forWitness(batch.entries(), end(peer)) : batch.entries();
      bytes = batch.bytes();
    }
    self.out.send(
        new Message.Append(
            self.id(), peer.member(), self.term, log.position(previous), entries, log.committed()));
    peer.sent(entries.size(), bytes, log.committed());
    return true;
  }

  private void snapshot(Progress peer) {
    if (!peer.active()) {
      return;
    }
    var last = self.log.position(self.log.applied());
    peer.snapshot(last.index());
    self.out.send(
        new Message.InstallSnapshot(
            self.id(), peer.member(), self.term, new SnapshotMark(last, self.configuration)));
  }

  private boolean isWitness(Progress peer) {
    return self.configuration.witnesses().contains(peer.member());
  }

  /// The last entry that a follower may have.
  private long end(Progress peer) {
    return isWitness(peer)
        ? Math.min(Math.min(self.log.persisted(), lastForWitnesses), gate.limit())
        : self.log.lastIndex();
  }

  private static List<Entry> forWitness(List<Entry> entries, long end) {
    var bare = new ArrayList<Entry>(entries.size());
    for (var entry : entries) {
      if (entry.index() <= end) {
        bare.add(
            entry.kind() == Entry.Kind.COMMAND
                ? new Entry(entry.index(), entry.term(), Entry.Kind.NO_OP, Bytes.EMPTY)
                : entry);
      }
    }
    return bare;
  }
}
