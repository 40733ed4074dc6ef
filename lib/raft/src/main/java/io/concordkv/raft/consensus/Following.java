package io.concordkv.raft.consensus;

import io.concordkv.raft.LogPosition;
import io.concordkv.raft.Message;

/// The follower's side of replication: accepts entries and snapshots and acknowledges them.
///
/// An acknowledgement names the last entry *of the message* that it responds, never the end of the
/// log: later entries may come from another leader and conflict. It leaves once everything handed
/// out before it is durable.
final class Following {
  private final MemberState self;
  private final Suspicion suspicion;

  /// The term of the next two fields.
  private long term;

  /// The log is known to match that of the leader up to this index.
  private long matched;

  /// The leader has an acknowledgement of this member up to this index.
  private long counted;

  Following(MemberState self, Suspicion suspicion) {
    this.self = self;
    this.suspicion = suspicion;
  }

  void append(Message.Append message) {
    var log = self.log;
    var previous = message.previous();
    followTerm();
    if (previous.index() < log.startIndex()) {
      // Entries before the start of the log were committed, so they match.
      acknowledge(message.from(), log.committed());
    } else if (log.matches(previous)) {
      if (!message.entries().isEmpty() && self.full()) {
        // Drop the append like a lost message. The leader then probes this member and slows down.
        return;
      }
      matched = Math.max(matched, previous.index());
      if (onlyCommits(message)) {
        log.commit(previous.index());
        return;
      }
      log.accept(previous, message.entries());
      long last = previous.index() + message.entries().size();
      matched = Math.max(matched, last);
      log.commit(Math.max(log.committed(), Math.min(message.commit(), last)));
      acknowledge(message.from(), last);
    } else {
      if (previous.index() <= counted && !suspicion.suspect()) {
        suspicion.entriesLost();
      }
      var hint = log.position(log.candidate(previous.index(), previous.term()));
      self.out.send(
          suspicion.suspect()
              ? lost(message.from(), hint)
              : reply(message.from(), previous.index(), false, hint, false));
    }
  }

  /// Whether an append only brings the news that the log is committed up to its position. The
  /// leader needs no reply for that. If it still waits for one, it repeats the append after the
  /// next heartbeat. The repetition has no news, so it gets a reply.
  private boolean onlyCommits(Message.Append message) {
    long index = message.previous().index();
    return message.entries().isEmpty()
        && message.commit() >= index
        && self.log.committed() < index
        && !suspicion.suspect();
  }

  void heartbeat(Message.Heartbeat message) {
    if (Suspicion.isNonce(message.context())) {
      // The commit index is not bounded by this member's log. A nonce of an earlier loss is
      // ignored.
      suspicion.hear(message.context(), message.commit());
    } else if (!suspicion.suspect()) {
      commit(message.commit());
    }
    if (suspicion.suspect() && message.context() != suspicion.nonce()) {
      // There may be no append to respond, and the leader has to learn of the loss anyway.
      self.out.promise(lost(message.from(), self.log.last()));
    }
    // A member that may have forgotten a later leader must not confirm this leader's reads.
    long context = suspicion.suspect() ? 0 : message.context();
    self.out.send(
        new Message.HeartbeatReply(
            self.id(),
            message.from(),
            self.term,
            context,
            self.leaving ? 0 : self.config.priority(),
            self.config.leaseNanos()));
  }

  /// The commit index of a heartbeat is at most the last acknowledged one. A reverted member may
  /// lack these entries, or have those of an earlier leader in their place.
  private void commit(long index) {
    var log = self.log;
    followTerm();
    counted = Math.max(counted, index);
    if (index > log.lastIndex()) {
      suspicion.entriesLost();
    } else if (index <= matched || log.term(log.lastIndex()) == term) {
      log.commit(Math.max(log.committed(), index));
    }
  }

  private void followTerm() {
    if (term != self.term) {
      term = self.term;
      matched = 0;
      counted = 0;
    }
  }

  void install(Message.InstallSnapshot message) {
    var log = self.log;
    var mark = message.snapshot();
    if (mark.last().index() > log.committed()) {
      if (log.matches(mark.last())) {
        log.commit(mark.last().index());
      } else {
        log.reset(mark);
        self.reconfigure(mark.configuration());
      }
    }
    acknowledge(message.from(), log.committed());
  }

  /// Tells the leader that this member is trusted again, without waiting for the next append.
  void trusted() {
    acknowledge(self.leader, self.log.committed());
  }

  private void acknowledge(long to, long index) {
    self.out.promise(
        suspicion.suspect()
            ? lost(to, self.log.position(Math.max(index, self.log.startIndex())))
            : reply(to, index, true, LogPosition.START, false));
  }

  private Message.AppendReply lost(long to, LogPosition end) {
    return reply(to, suspicion.nonce(), false, end, true);
  }

  private Message.AppendReply reply(
      long to, long index, boolean accepted, LogPosition hint, boolean lost) {
    return new Message.AppendReply(self.id(), to, self.term, index, accepted, hint, lost);
  }
}
