package io.concordkv.sim.oracle;

import io.concordkv.base.env.FileSystem;
import io.concordkv.node.HostedShard;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.Message;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Role;
import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.net.FrameObserver;
import io.concordkv.sim.violation.Violation;
import io.concordkv.transport.Frame;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Observes all members and all their messages. Its knowledge survives every crash, so it finds
/// faults that no member can notice.
public final class ClusterOracle implements FrameObserver {
  /// Directory of a node's write-ahead log.
  private static final String WAL = "wal";

  private final LogFacts facts;
  private final ConfigurationCheck configurations;
  private final TreeMap<Long, ObservedMember> witnesses = new TreeMap<>();
  private final TreeSet<Long> dropped = new TreeSet<>();
  private final TreeMap<Long, Long> leaderOfTerm = new TreeMap<>();
  private final TreeMap<Long, TreeMap<Long, Long>> votes = new TreeMap<>();
  private final Function<String, FileSystem> media;
  private final Predicate<String> damaged;
  private final TreeSet<Long> reverted = new TreeSet<>();
  private final Predicate<String> bare;
  private int elections;

  /// @param replay receives every committed entry
  /// @param media the content of a member's disk after a power cut, by the member's name
  /// @param damaged whether the disk of the named member was ever damaged
  /// @param bare whether the named member keeps no commands
  public ClusterOracle(
      ModelReplay replay,
      Function<String, FileSystem> media,
      Predicate<String> damaged,
      Predicate<String> bare) {
    this.bare = bare;
    this.media = media;
    this.damaged = damaged;
    facts = new LogFacts(replay);
    configurations = new ConfigurationCheck(replay);
  }

  public int elections() {
    return elections;
  }

  public long commits() {
    return facts.commits();
  }

  /// Checks a member. Call this after every event of its loop.
  public void look(String name, HostedShard node) {
    look(name, node, node.replica().status());
  }

  /// The same for a caller that has the member's present status.
  public void look(String name, HostedShard node, RaftStatus now) {
    var witness = witnesses.get(now.id());
    if (witness == null) {
      var medium = new DurableLog(media.apply(name), WAL, node.id());
      witness =
          new ObservedMember(name, facts, medium, () -> damaged.test(name), () -> bare.test(name));
      witnesses.put(now.id(), witness);
    }
    var then = witness.before(node);
    if (then != null && unchanged(then, now)) {
      return;
    }
    configurations.founded(now.configuration());
    long commits = facts.commits();
    witness.look(node, now);
    if (then == null) {
      keepsVote(name, now);
    }
    if (then == null || now.applied() != then.applied()) {
      // A snapshot in place of the log sets the configuration before the snapshot is applied.
      long position = Math.max(now.applied(), now.first() - 1);
      configurations.inForce(name, position, now.configuration());
    }
    if (now.role() == Role.LEADER) {
      reigns(name, node, now, then);
      if (facts.commits() > commits) {
        committedBy(witness, now, then);
      }
    }
  }

  /// The replica of `member` was removed, with all its entries. Its votes still count.
  public void forget(long member) {
    witnesses.remove(member);
  }

  /// The disk of `member` was reverted to an older copy, which lacks its later entries and votes.
  public void forgetReverted(long member) {
    forget(member);
    reverted.add(member);
  }

  /// The replica of `member` was deleted with its shard. An acknowledgement of it may still arrive
  /// at a leader that has not heard of the deletion.
  public void forgetDropped(long member) {
    forget(member);
    dropped.add(member);
  }

  /// Checks I2: a vote that any other member has heard of survives a crash.
  private void keepsVote(String name, RaftStatus now) {
    var state = now.hardState();
    long cast = votedFor(now.id(), state.term());
    Violation.unless(
        now.suspect() || reverted.contains(now.id()) || cast == 0 || cast == state.vote(),
        "I2 durable-vote",
        () -> name + " came back with " + state + " after voting for " + cast);
  }

  private static boolean unchanged(RaftStatus then, RaftStatus now) {
    return then.role() == now.role()
        && then.hardState().equals(now.hardState())
        && then.last().equals(now.last())
        && then.first() == now.first()
        && then.applied() == now.applied()
        && then.followers().equals(now.followers());
  }

  private void reigns(String name, HostedShard node, RaftStatus now, @Nullable RaftStatus then) {
    long term = now.hardState().term();
    Long other = leaderOfTerm.putIfAbsent(term, now.id());
    Violation.unless(
        other == null || other == now.id(),
        "I1 election-safety",
        () -> "term " + term + " has the leaders " + other + " and " + now.id());
    boolean fresh = then == null || then.role() != Role.LEADER || then.hardState().term() != term;
    if (fresh) {
      elections++;
      elected(name, now);
      complete(name, node, now);
    }
  }

  /// Checks I11: a quorum elected the leader, with a majority in each half of a joint
  /// configuration.
  private void elected(String name, RaftStatus now) {
    long term = now.hardState().term();
    Violation.unless(
        ConfigurationCheck.quorum(
            now.configuration(), voter -> voter == now.id() || votedFor(voter, term) == now.id()),
        "I11 elected-by-quorum",
        () ->
            name
                + " leads term "
                + term
                + " of "
                + now.configuration()
                + " with the votes "
                + votes);
  }

  private long votedFor(long voter, long term) {
    var cast = votes.get(voter);
    return cast == null ? 0 : cast.getOrDefault(term, 0L);
  }

  /// Checks I4: the log of each leader has all entries committed in earlier terms. A candidate may
  /// learn late that it has won. By then a later term may have committed more entries.
  private void complete(String name, HostedShard node, RaftStatus now) {
    long commits = facts.commitsBefore(now.hardState().term());
    Violation.unless(
        now.last().index() >= commits,
        "I4 leader-completeness",
        () -> name + " leads with " + now.last() + ", committed is " + commits);
    for (long index = Math.max(1, now.first()); index <= commits; index++) {
      var entry = node.replica().entry(index);
      long at = index;
      Violation.unless(
          entry == null || entry.term() == facts.committedTerm(index),
          "I4 leader-completeness",
          () -> name + " leads with another entry at " + at);
    }
  }

  /// Checks I6: a quorum has the committed entry on media that survive a power cut. The leader
  /// counts like any other member. Only the content of the media counts, not the belief of the
  /// members.
  private void committedBy(ObservedMember leader, RaftStatus now, @Nullable RaftStatus then) {
    long index = now.hardState().committed();
    var position = new LogPosition(index, leader.term(index));
    var holders = new TreeSet<>(dropped);
    for (var entry : witnesses.entrySet()) {
      if (entry.getValue().holds(position)) {
        entry.getValue().holdTo(index);
        holders.add(entry.getKey());
      }
    }
    // The committed entries may have changed the configuration in the same event.
    Violation.unless(
        ConfigurationCheck.quorum(now.configuration(), holders::contains)
            || (then != null && ConfigurationCheck.quorum(then.configuration(), holders::contains)),
        "I6 committed-is-durable",
        () ->
            "of "
                + now.configuration()
                + " only "
                + holders
                + " have "
                + position
                + " on their media");
  }

  @Override
  public void sent(long from, long to, Frame frame) {
    if (frame.kind() > MessageCodec.LAST_KIND) {
      return;
    }
    switch (MessageCodec.decode(from, to, frame)) {
      case Message.Vote vote when !vote.pre() -> votes(from, vote.term(), from);
      case Message.TimeoutNow _ -> handedOver(from, to);
      case Message.VoteReply reply when reply.granted() && !reply.pre() ->
          votes(from, reply.term(), to);
      case Message.AppendReply reply when reply.accepted() -> {
        var witness = witnesses.get(from);
        if (witness != null) {
          Violation.unless(
              witness.holdsOrLater(reply.index(), reply.term()),
              "I6 acknowledged-is-durable",
              () ->
                  from
                      + " acknowledges "
                      + reply.index()
                      + ", its medium has "
                      + witness.durable());
          witness.promiseTerm(reply.term());
          witness.promiseIndex(reply.index());
        }
      }
      default -> {}
    }
  }

  /// Checks I10: leadership is transferred only to a voter with all committed entries.
  private void handedOver(long from, long to) {
    var leader = witnesses.get(from);
    var heir = witnesses.get(to);
    var then = leader == null ? null : leader.last();
    if (leader != null && heir != null && then != null && then.role() == Role.LEADER) {
      long committed = then.hardState().committed();
      Violation.unless(
          then.configuration().mayLead(to)
              && heir.holds(new LogPosition(committed, leader.term(committed))),
          "I10 handed-over",
          () -> from + " hands leadership to " + to + ", which has " + heir.durable());
    }
  }

  /// Checks I2: a member has one vote in a term, across restarts. The vote is durable before any
  /// other member hears of it.
  private void votes(long voter, long term, long candidate) {
    var witness = witnesses.get(voter);
    if (witness != null) {
      Violation.unless(
          witness.holdsVote(term, candidate),
          "I2 durable-vote",
          () ->
              voter
                  + " votes in term "
                  + term
                  + " for "
                  + candidate
                  + " without having it durably");
      witness.promiseTerm(term);
    }
    Long other = votes.computeIfAbsent(voter, _ -> new TreeMap<>()).putIfAbsent(term, candidate);
    Violation.unless(
        other == null || other == candidate,
        "I2 one-vote",
        () -> voter + " votes in term " + term + " for " + other + " and for " + candidate);
  }
}
