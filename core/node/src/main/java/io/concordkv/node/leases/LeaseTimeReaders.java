package io.concordkv.node.leases;

import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.requests.NodeFrames;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.util.TreeSet;

/// Asks the other members whether they know the times of leases in the log. A member that runs an
/// older release would stop at such an entry. Older releases ignore the question.
///
/// On the loop.
final class LeaseTimeReaders {
  /// The newest feature of the log that this release can confirm: the times of leases.
  private static final int LEASE_TIMES = 1;

  private final long group;
  private final long self;
  private final ShardStateMachine shard;
  private final Transport transport;
  private final TreeSet<Long> confirmed = new TreeSet<>();

  LeaseTimeReaders(long group, long self, ShardStateMachine shard, Transport transport) {
    this.group = group;
    this.self = self;
    this.shard = shard;
    this.transport = transport;
  }

  /// Whether all members that apply the log have confirmed it. Asks the others again.
  boolean complete() {
    boolean complete = true;
    for (var member : shard.members()) {
      // A witness gets no commands.
      if (member.id() != self && !member.witness() && !confirmed.contains(member.id())) {
        complete = false;
        transport.send(member.id(), NodeFrames.askFeature(group));
      }
    }
    return complete;
  }

  /// Handles a frame from another node if it is about features.
  void receive(long from, Frame frame) {
    if (FrameKind.ASK_FEATURE.matches(frame)) {
      transport.send(from, NodeFrames.feature(group, LEASE_TIMES));
    } else if (FrameKind.FEATURE.matches(frame)
        && NodeFrames.readFeature(frame.payload()) >= LEASE_TIMES
        && shard.member(from) != null) {
      confirmed.add(from);
    }
  }
}
