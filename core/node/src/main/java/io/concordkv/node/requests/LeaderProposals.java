package io.concordkv.node.requests;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.RequestDelay;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.RequestId;
import io.concordkv.raft.ProposeResult;
import io.concordkv.raft.Role;
import io.concordkv.replica.Replica;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Proposes commands on the leader. In an ordered shard, changes and the steps of transactions pass
/// through a [ProposalQueue].
public final class LeaderProposals {
  private final NodeConfig config;
  private final Replica replica;
  private final Function<Bytes, @Nullable ErrorCode> memberChanges;
  private final DepartureFence fence;
  private final MvccStore store;
  private final ProposalQueue queue;

  /// The term of the last accepted proposal.
  private long acceptedTerm;

  /// @param memberChanges proposes a command about members; returns the reason of a refusal, or
  ///   null
  public LeaderProposals(
      NodeConfig config,
      Replica replica,
      Function<Bytes, @Nullable ErrorCode> memberChanges,
      DepartureFence fence,
      MvccStore store,
      RevisionSource revisions) {
    this.store = store;
    queue = new ProposalQueue(config, revisions, this::proposeInTerm);
    this.config = config;
    this.replica = replica;
    this.memberChanges = memberChanges;
    this.fence = fence;
  }

  /// Tells `caller` in which steps its command waited. It started at `startNanos` and has just been
  /// applied.
  void explain(Caller caller, long startNanos) {
    var steps = replica.latestSteps();
    caller.delayed(RequestDelay.LEADER, Math.max(0, steps.appendedNanos() - startNanos));
    caller.delayed(RequestDelay.DISK, steps.diskNanos());
    caller.delayed(RequestDelay.QUORUM, steps.quorumNanos());
    caller.delayed(RequestDelay.APPLY, steps.applyNanos());
  }

  /// The current term of this member.
  long term() {
    return replica.status().hardState().term();
  }

  /// The term of the last accepted command.
  long acceptedTerm() {
    return acceptedTerm;
  }

  /// Returns the reason of a refusal, or null if the command was accepted for the [#acceptedTerm].
  /// It is not committed yet.
  ///
  /// @param refusedLater runs if an accepted command is not proposed after all
  @Nullable ErrorCode propose(Bytes command, Consumer<ErrorCode> refusedLater) {
    return store.isOrdered() && EnvelopeCodec.isChange(command)
        ? enqueue(command, true, refusedLater)
        : proposeAtOnce(command);
  }

  /// Proposes a step of a transaction, under the rules of [#propose].
  @Nullable ErrorCode proposeStep(
      Bytes step, boolean needsRevision, Consumer<ErrorCode> refusedLater) {
    return store.isOrdered() ? enqueue(step, needsRevision, refusedLater) : proposeAtOnce(step);
  }

  /// Lets an ordered shard reach `revision`, if this member leads it. No limit of the load applies.
  public void advance(long group, long revision) {
    long term = leadingTerm();
    if (term != 0 && store.revision() < revision && !queue.mayReach(revision, term)) {
      var nothing =
          new Command.Change(new Operation.GuardedCommit(List.of(), List.of(), List.of()));
      var empty = CommandEnvelope.of(group, new RequestId(0, 0, 0), 0, nothing);
      var _ = queue.add(EnvelopeCodec.encode(empty), term, true, _ -> {});
    }
  }

  /// The term in which this member leads, or 0 if it does not.
  public long leadingTerm() {
    var status = replica.status();
    return status.role() == Role.LEADER ? status.hardState().term() : 0;
  }

  private @Nullable ErrorCode enqueue(
      Bytes command, boolean needsRevision, Consumer<ErrorCode> refusedLater) {
    long term = leadingTerm();
    if (term == 0) {
      return ErrorCode.NOT_LEADER;
    } else if (replica.applyLag() > config.maxApplyLag()) {
      return ErrorCode.TOO_MANY_REQUESTS;
    }
    acceptedTerm = term;
    return queue.add(command, term, needsRevision, refusedLater);
  }

  private @Nullable ErrorCode proposeInTerm(Bytes command, long term) {
    return term == term() ? refusal(replica.propose(command)) : ErrorCode.NOT_LEADER;
  }

  private @Nullable ErrorCode proposeAtOnce(Bytes command) {
    if (EnvelopeCodec.aboutMembers(command)) {
      acceptedTerm = term();
      return memberChanges.apply(command);
    }
    if (replica.applyLag() > config.maxApplyLag()) {
      return ErrorCode.TOO_MANY_REQUESTS;
    }
    var update = EnvelopeCodec.shardMapUpdate(command);
    var refused = update == null ? null : fence.refusal(update);
    if (refused != null) {
      return refused;
    }
    var result = replica.propose(command);
    if (result instanceof ProposeResult.Accepted(var position)) {
      acceptedTerm = position.term();
      if (update != null) {
        fence.mapChangeProposed(position);
      }
    }
    return refusal(result);
  }

  private static @Nullable ErrorCode refusal(ProposeResult result) {
    return switch (result) {
      case ProposeResult.Accepted _ -> null;
      case ProposeResult.NotLeader _ -> ErrorCode.NOT_LEADER;
      case ProposeResult.Overloaded _, ProposeResult.Refused _ -> ErrorCode.TOO_MANY_REQUESTS;
    };
  }
}
