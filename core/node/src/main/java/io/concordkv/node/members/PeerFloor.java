package io.concordkv.node.members;

import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.requests.NodeFrames;
import io.concordkv.transport.Frame;
import io.concordkv.transport.InboundPeer;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.Transport;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Cuts off the members below [ClusterFeature#OLDEST_PEER], which would misread the frames of this
/// release. Only the questions about levels and their responses pass, so such a member is admitted
/// again after its upgrade.
///
/// [FeatureLevels] asks all members for their levels until the finalization. After it, an older
/// release refuses the data by itself. On the loop.
public final class PeerFloor implements Transport {
  private final Transport transport;

  /// The members whose last frame with a level was below the floor.
  private final Set<Long> refused = new TreeSet<>();

  public PeerFloor(Transport transport) {
    this.transport = transport;
  }

  private boolean refuses(long node) {
    return !refused.isEmpty() && refused.contains(node);
  }

  @Override
  public void send(long toNode, Frame frame) {
    if (!refuses(toNode) || FrameKind.LEVEL.matches(frame)) {
      transport.send(toNode, frame);
    }
  }

  @Override
  public void onFrame(Receiver receiver) {
    transport.onFrame((from, frame) -> {
      if (FrameKind.LEVEL.matches(frame)) {
        note(from, NodeFrames.readFeatureLevel(frame.payload()).level());
      } else if (refuses(from)) {
        // It may have restarted with another release.
        transport.send(from, NodeFrames.featureLevel(false, false));
        return;
      }
      receiver.receive(from, frame);
    });
  }

  private void note(long node, int level) {
    if (level < ClusterFeature.OLDEST_PEER.level()) {
      refused.add(node);
    } else {
      refused.remove(node);
    }
  }

  @Override
  public void onDisconnect(LongConsumer listener) {
    transport.onDisconnect(listener);
  }

  @Override
  public boolean connected(long node) {
    return !refuses(node) && transport.connected(node);
  }

  @Override
  public @Nullable InboundPeer inboundOnly(long node) {
    return transport.inboundOnly(node);
  }

  @Override
  public void close() {
    transport.close();
  }
}
