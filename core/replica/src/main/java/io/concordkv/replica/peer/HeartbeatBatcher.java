package io.concordkv.replica.peer;

import io.concordkv.replica.wire.HeartbeatBatchCodec;
import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/// A transport that combines the control frames of one loop iteration to the same node into one
/// frame. The heartbeats of many groups thus cost one message, as in the multi-Raft of CockroachDB
/// and TiKV. Frames of other lanes pass unchanged.
public final class HeartbeatBatcher implements Transport {
  private static final int MAX_FRAMES = 4096;

  private final Transport transport;
  private final TreeMap<Long, List<Frame>> waiting = new TreeMap<>();

  public HeartbeatBatcher(Transport transport) {
    this.transport = transport;
  }

  @Override
  public void send(long toNode, Frame frame) {
    if (frame.lane() != Lane.CONTROL) {
      transport.send(toNode, frame);
      return;
    }
    var frames = waiting.computeIfAbsent(toNode, _ -> new ArrayList<>());
    if (frame.kind() == MessageCodec.HEARTBEAT
        && !frames.isEmpty()
        && frames.getLast().equals(frame)) {
      return; // ticks that were counted together
    }
    frames.add(frame);
    if (frames.size() == MAX_FRAMES) {
      flush(toNode, frames);
    }
  }

  /// Sends the collected frames.
  public void flush() {
    waiting.forEach(this::flush);
    waiting.clear();
  }

  private void flush(long toNode, List<Frame> frames) {
    if (frames.size() == 1) {
      transport.send(toNode, frames.getFirst());
    } else if (!frames.isEmpty()) {
      transport.send(toNode, HeartbeatBatchCodec.encode(frames));
    }
    frames.clear();
  }

  @Override
  public void onFrame(Receiver receiver) {
    transport.onFrame(receiver);
  }

  @Override
  public boolean connected(long node) {
    return transport.connected(node);
  }

  @Override
  public void close() {
    transport.close();
  }
}
