package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.transaction.TransactionFrames.Envelope;
import io.concordkv.node.transaction.TransactionFrames.ForShard;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.Transport;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The routes of a node without a replica, to a shard that has moved to another node.
final class ShardRoutesTest {
  private static final long SELF = 1;
  private static final long SENDER = 2;
  private static final long HOLDER = 3;

  private final List<Long> receivers = new ArrayList<>();

  private final Transport transport =
      new Transport() {
        @Override
        public void send(long toNode, Frame frame) {
          receivers.add(toNode);
        }

        @Override
        public void onFrame(Receiver receiver) {}

        @Override
        public boolean connected(long node) {
          return true;
        }

        @Override
        public void close() {}
      };

  @ParameterizedTest
  @ValueSource(longs = {SELF, SENDER})
  void a_forwarded_message_does_not_follow_an_outdated_leader(long outdated) {
    var map =
        ShardMap.EMPTY.with(
            ShardMap.EMPTY.create("moved", KeyspaceSettings.DEFAULT, List.of(HOLDER)));
    long shard = List.copyOf(map.shards()).getLast().id();
    var loop = new Simulation(1).env("n").loop();
    var routes =
        new ShardRoutes(loop, SELF, () -> map, _ -> null, transport, 0, () -> true, (_, _) -> {});
    routes.learn(shard, outdated);
    var query = new TransactionMessage.StatusQuery(new TransactionId(shard, 1, 1), 1);

    routes.forward(shard, new Envelope(SENDER, false, new ForShard(query, 0)));

    assertThat(receivers).containsExactly(HOLDER);
  }
}
