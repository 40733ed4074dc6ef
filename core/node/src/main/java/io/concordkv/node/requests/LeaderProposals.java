package io.concordkv.node.requests;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.RequestDelay;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.raft.ProposeResult;
import io.concordkv.replica.Replica;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Proposes commands on the leader.
public final class LeaderProposals {
  private final NodeConfig config;
  private final Replica replica;
  private final Function<Bytes, @Nullable ErrorCode> memberChanges;
  private final DepartureFence fence;

  /// The term of the last accepted proposal.
  private long acceptedTerm;

  /// @param memberChanges proposes a command about members; returns the reason of a refusal, or
  ///   null
  public LeaderProposals(
      NodeConfig config,
      Replica replica,
      Function<Bytes, @Nullable ErrorCode> memberChanges,
      DepartureFence fence) {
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

  /// Returns the reason of a refusal, or null if the command was proposed. It is not committed yet.
  @Nullable ErrorCode propose(Bytes command) {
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
    return switch (replica.propose(command)) {
      case ProposeResult.Accepted(var position) -> {
        acceptedTerm = position.term();
        if (update != null) {
          fence.mapChangeProposed(position);
        }
        yield null;
      }
      case ProposeResult.NotLeader _ -> ErrorCode.NOT_LEADER;
      case ProposeResult.Overloaded _, ProposeResult.Refused _ -> ErrorCode.TOO_MANY_REQUESTS;
    };
  }
}
