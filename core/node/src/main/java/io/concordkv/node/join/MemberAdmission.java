package io.concordkv.node.join;

import io.concordkv.base.ConcordException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Responds to the [JoinMessage]s at a member. On the loop.
///
/// Only the leader changes the members, one at a time, with the usual checks of the quorum. Any
/// member reports a committed admission.
public final class MemberAdmission {
  private static final String NO_LEADER = "the cluster has no leader";

  private final HostedShard defaultShard;
  private final LongPredicate connected;
  private final long self;
  private final long cluster;
  private final MemberLocations locations;
  private final ShardStateMachine state;
  private final List<Member> founders;

  /// Whether a change of members is running. At most one is.
  private boolean changing;

  /// The id of the candidate of the last change, or 0 before the first change.
  private long lastCandidate;

  /// The error of the last change, or empty.
  private String lastFailure = "";

  /// @param files the data directory, which has the identity of this member
  /// @param connected whether this member has a peer connection to another one
  /// @param peerUrls the advertised URLs of this member, or empty if the stored ones are valid
  public MemberAdmission(
      FileSystem files, HostedShard defaultShard, LongPredicate connected, List<String> peerUrls) {
    this.defaultShard = defaultShard;
    this.connected = connected;
    state = defaultShard.stateMachine();
    var identity = MemberIdentity.read(files);
    self = identity.member();
    cluster = identity.cluster();
    locations = new MemberLocations(self, state, connected, peerUrls);
    founders = identity.founder() ? identity.first() : List.of();
  }

  public JoinMessage answer(JoinMessage request) {
    if (request instanceof JoinMessage.Admit(var candidate)) {
      return admit(candidate);
    } else if (request instanceof JoinMessage.Locate locate && locate.cluster() == cluster) {
      return locations.answer(locate);
    }
    // Only a candidate adds the runbook itself.
    return pending(
        "the cluster has " + state.members().size() + " members", NO_LEADER + EmptyMember.RUNBOOK);
  }

  private JoinMessage admit(JoinCandidate candidate) {
    long id = candidate.id();
    if (state.wasRemoved(id)) {
      return new JoinMessage.Rejected("the member was removed before it started. Start it again");
    } else if (founders.stream().anyMatch(each -> each.id() == id)) {
      return new JoinMessage.Admitted(new Bootstrap.Existing(cluster, id, founders), true);
    } else if (state.member(id) != null) {
      var members = List.copyOf(state.members());
      return new JoinMessage.Admitted(new Bootstrap.Existing(cluster, id, members), false);
    } else if (leader() != self) {
      return pending("the leader does not respond at its peer URL, or runs without --join");
    }
    var predecessor = predecessor(candidate);
    if (predecessor != null && (predecessor.id() == self || connected.test(predecessor.id()))) {
      var reason =
          "the member %s runs at %s"
              .formatted(predecessor.name(), String.join(",", predecessor.peerUrls()));
      // The connection of a dead process can outlive it by some seconds.
      return sharesAddress(predecessor, candidate)
          ? pending(reason + ", which is the address of this process")
          : new JoinMessage.Rejected(reason + ". Give each member its own --name");
    }
    // Such a member has no name yet, so it may be a namesake of the candidate.
    var starting = state.members().stream().filter(each -> !each.started()).findFirst();
    if (predecessor == null && starting.isPresent()) {
      return pending(
          "the member at %s has yet to start. If it never will, run `concord member remove %x`"
              .formatted(String.join(",", starting.get().peerUrls()), starting.get().id()));
    }
    var failure = id == lastCandidate && !lastFailure.isEmpty() ? ": " + lastFailure : "";
    change(candidate, predecessor);
    return pending(
        (predecessor == null
                ? "the cluster is adding this member"
                : "the cluster is replacing this member")
            + failure);
  }

  /// The member with the name of the candidate, or else with its address.
  private @Nullable Member predecessor(JoinCandidate candidate) {
    var members = state.members();
    return members.stream()
        .filter(each -> each.name().equals(candidate.name()))
        .findFirst()
        .or(() -> members.stream().filter(each -> sharesAddress(each, candidate)).findFirst())
        .orElse(null);
  }

  private static boolean sharesAddress(Member member, JoinCandidate candidate) {
    return MemberLocations.overlap(member.peerUrls(), candidate.peerUrls());
  }

  private void change(JoinCandidate candidate, @Nullable Member predecessor) {
    if (changing) {
      return;
    }
    changing = true;
    long id = candidate.id();
    var command =
        predecessor == null
            ? new Command.AddMember(id, candidate.peerUrls(), MemberType.LEARNER)
            : new Command.ReplaceMembers(
                List.of(new Command.Succession(predecessor.id(), id, candidate.peerUrls())));
    defaultShard
        .membership()
        .submit(
            command,
            Reply.<Answer<List<Member>>>ofCluster(
                _ -> changed(id, null), failure -> changed(id, failure)));
  }

  private void changed(long candidate, @Nullable ConcordException failure) {
    changing = false;
    lastCandidate = candidate;
    lastFailure = failure == null ? "" : String.valueOf(failure.getMessage());
  }

  private JoinMessage pending(String reason) {
    return pending(reason, NO_LEADER);
  }

  private JoinMessage pending(String reason, String withoutLeader) {
    var leader = state.member(leader());
    return leader == null
        ? new JoinMessage.Pending(withoutLeader, List.of())
        : new JoinMessage.Pending(reason, leader.peerUrls());
  }

  private long leader() {
    return defaultShard.replica().status().leader();
  }
}
