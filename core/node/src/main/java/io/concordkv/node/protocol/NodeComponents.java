package io.concordkv.node.protocol;

import io.concordkv.base.Check;
import io.concordkv.transport.Frame;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;

/// The components of a node. Each call reaches them in the order of their addition. On the loop.
public final class NodeComponents {
  private final List<NodeComponent> all = new ArrayList<>();
  private final EnumMap<FrameKind, NodeComponent> receivers = new EnumMap<>(FrameKind.class);

  public void add(List<NodeComponent> components) {
    for (var component : components) {
      all.add(component);
      for (var kind : component.frameKinds()) {
        Check.that(receivers.put(kind, component) == null, "a kind of frame has one receiver");
      }
    }
  }

  public void sweep() {
    all.forEach(NodeComponent::sweep);
  }

  /// Passes `frame` to the component that has its kind. Returns false if there is none.
  public boolean receive(long from, Frame frame) {
    var kind = FrameKind.of(frame);
    var receiver = kind == null ? null : receivers.get(kind);
    if (receiver != null) {
      receiver.receive(from, frame);
    }
    return receiver != null;
  }

  public void stop() {
    all.forEach(NodeComponent::stop);
  }
}
