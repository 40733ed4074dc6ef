package io.concordkv.node.requests;

import io.concordkv.base.Check;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.transport.Frame;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;

/// The components of a shard. Each call reaches them in the order of their addition. On the loop.
public final class ShardComponents {
  private final List<ShardComponent> all = new ArrayList<>();
  private final EnumMap<FrameKind, ShardComponent> receivers = new EnumMap<>(FrameKind.class);

  public void add(List<ShardComponent> components) {
    for (var component : components) {
      all.add(component);
      for (var kind : component.frameKinds()) {
        Check.that(receivers.put(kind, component) == null, "a kind of frame has one receiver");
      }
    }
  }

  public void sweep() {
    all.forEach(ShardComponent::sweep);
  }

  public void lead(KnownLeader now) {
    all.forEach(component -> component.lead(now));
  }

  public boolean isAwaited() {
    for (var component : all) {
      if (component.isAwaited()) {
        return true;
      }
    }
    return false;
  }

  /// Passes `frame` to the component that has its kind. Ignores other frames.
  public void receive(long from, Frame frame) {
    var kind = FrameKind.of(frame);
    var receiver = kind == null ? null : receivers.get(kind);
    if (receiver != null) {
      receiver.receive(from, frame);
    }
  }

  public void stop() {
    all.forEach(ShardComponent::stop);
  }
}
