package io.concordkv.node.requests;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.requests.NodeFrames.ForwardedInTerm;
import io.concordkv.node.requests.NodeFrames.Refused;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.util.function.Consumer;

/// Sends commands to a leader on another node, and proposes the commands of other nodes.
///
/// A frame can wait in a connection until its receiver leads again, in a later term. So each
/// command is for one term, and the leader refuses it in any other. Its sender can then tell from
/// the log that it was lost.
///
/// A member of release 1.2 sends its first commands without a term, until it learns that the leader
/// checks terms.
final class LeaderForwarding {
  /// Nothing was sent.
  static final long NOT_SENT = -1;

  /// The term of a command that its receiver may propose in any term.
  private static final long ANY_TERM = 0;

  private final long group;
  private final Transport transport;
  private final LeaderProposals proposals;

  LeaderForwarding(long group, Transport transport, LeaderProposals proposals) {
    this.group = group;
    this.transport = transport;
    this.proposals = proposals;
  }

  /// Returns the only term in which `leader` may propose `command`, or [#NOT_SENT] if there is no
  /// connection.
  long send(KnownLeader leader, Bytes command) {
    if (!transport.connected(leader.leader())) {
      return NOT_SENT;
    }
    transport.send(
        leader.leader(), NodeFrames.forward(group, new ForwardedInTerm(leader.term(), command)));
    return leader.term();
  }

  /// Handles a frame with a command of another node. The sender of a refused command gets the
  /// reason.
  void receive(long from, Frame frame) {
    switch (FrameKind.of(frame)) {
      case FORWARD -> {
        transport.send(from, NodeFrames.checksTerms(group));
        propose(from, frame.payload(), ANY_TERM);
      }
      case FORWARD_IN_TERM -> {
        var forwarded = NodeFrames.readForwardedInTerm(frame.payload());
        propose(from, forwarded.command(), forwarded.term());
      }
      case null, default -> {}
    }
  }

  private void propose(long from, Bytes command, long term) {
    boolean late = term != ANY_TERM && term != proposals.term();
    Consumer<ErrorCode> refuse =
        why -> {
          long sequence = EnvelopeCodec.request(command).sequence();
          transport.send(from, NodeFrames.refused(group, new Refused(sequence, why, term)));
        };
    var why = late ? ErrorCode.NOT_LEADER : proposals.propose(command, refuse);
    if (why != null) {
      refuse.accept(why);
    }
  }
}
