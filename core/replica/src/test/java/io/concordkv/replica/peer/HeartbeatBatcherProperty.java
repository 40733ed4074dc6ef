package io.concordkv.replica.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.replica.wire.HeartbeatBatchCodec;
import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.testkit.Gen;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HeartbeatBatcherProperty {
  /// Unpacks the frames for each node.
  private static final class Delivery implements Transport {
    final Map<Long, List<Frame>> frames = new TreeMap<>();

    @Override
    public void send(long toNode, Frame frame) {
      var sent =
          frame.kind() == HeartbeatBatchCodec.BUNDLE
              ? HeartbeatBatchCodec.decode(frame)
              : List.of(frame);
      assertThat(sent).hasSizeBetween(1, 4096);
      frames.computeIfAbsent(toNode, _ -> new ArrayList<>()).addAll(sent);
    }

    @Override
    public void onFrame(Receiver receiver) {}

    @Override
    public boolean connected(long node) {
      return true;
    }

    @Override
    public void close() {}
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 9, 4095, 4096, 4097, 8193})
  void each_control_frame_of_a_turn_reaches_its_node_once_and_in_order(int frames) {
    var gen = new Gen(frames);
    var delivery = new Delivery();
    var batcher = new HeartbeatBatcher(delivery);
    var model = new TreeMap<Long, List<Frame>>();
    for (int turn = 0; turn < 2; turn++) {
      for (int group = 1; group <= frames; group++) {
        int kind = gen.oneOf(MessageCodec.HEARTBEAT, MessageCodec.VOTE);
        var frame = new Frame(Lane.CONTROL, group, kind, gen.smallBytes(2));
        for (long node : gen.oneIn(3) ? List.of(1L, 2L) : List.of(1L)) {
          batcher.send(node, frame);
          model.computeIfAbsent(node, _ -> new ArrayList<>()).add(frame);
        }
      }
      batcher.flush();
      assertThat(delivery.frames).isEqualTo(model);
    }
  }

  @Test
  void only_an_equal_heartbeat_is_left_out() {
    var delivery = new Delivery();
    var batcher = new HeartbeatBatcher(delivery);
    var beat = new Frame(Lane.CONTROL, 1, MessageCodec.HEARTBEAT, Bytes.of("round 1"));
    var next = new Frame(Lane.CONTROL, 1, MessageCodec.HEARTBEAT, Bytes.of("round 2"));

    List.of(beat, beat, next).forEach(frame -> batcher.send(1, frame));
    batcher.flush();

    assertThat(delivery.frames).isEqualTo(Map.of(1L, List.of(beat, next)));
  }
}
