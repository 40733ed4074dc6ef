package io.concordkv.node.cut;

import io.concordkv.base.env.Scheduler;
import io.concordkv.transport.Transport;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Sends the messages of cuts, also to this node. Any message may be lost.
///
/// @param peers returns the other members
/// @param local gets the messages to this node
record CutLinks(
    Scheduler loop,
    long self,
    Transport transport,
    Supplier<List<Long>> peers,
    Consumer<CutMessage> local) {
  void send(long node, CutMessage message) {
    if (node == self) {
      loop.post(() -> local.accept(message));
    } else {
      transport.send(node, message.encode());
    }
  }

  void broadcast(CutMessage message) {
    send(self, message);
    var frame = message.encode();
    peers.get().stream().filter(transport::connected).forEach(node -> transport.send(node, frame));
  }
}
