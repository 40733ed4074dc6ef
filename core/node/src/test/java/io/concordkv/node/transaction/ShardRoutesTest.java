package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.transaction.TransactionFrames.Envelope;
import io.concordkv.node.transaction.TransactionFrames.ForShard;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.Transport;
import io.concordkv.txn.AttemptResult;
import io.concordkv.txn.CommitAttempt;
import io.concordkv.txn.InteractiveLock;
import io.concordkv.txn.LockAnswer;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionMessage;
import io.concordkv.txn.TransactionPart;
import io.concordkv.txn.TransactionRank;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The routes of a node without a replica, to a shard that has moved to another node.
final class ShardRoutesTest {
  private static final long SELF = 1;
  private static final long SENDER = 2;
  private static final long HOLDER = 3;

  private final List<Long> receivers = new ArrayList<>();
  private final List<TransactionFrames.Content> sent = new ArrayList<>();

  private final Transport transport =
      new Transport() {
        @Override
        public void send(long toNode, Frame frame) {
          receivers.add(toNode);
          sent.add(TransactionFrames.decode(frame).content());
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
    var routes = new ShardRoutes(loop, SELF, () -> map, _ -> null, transport, 0, (_, _) -> {});
    routes.learn(shard, outdated);
    var query = new TransactionMessage.StatusQuery(new TransactionId(shard, 1, 1), 1);

    routes.forward(shard, new Envelope(SENDER, false, new ForShard(query, 0)));

    assertThat(receivers).containsExactly(HOLDER);
  }

  @Test
  void a_request_that_misses_the_leader_twice_returns_to_its_gateway() {
    var world = new GatewayWorld();
    var routes =
        new ShardRoutes(
            world.env.loop(), HOLDER, () -> world.map, _ -> null, transport, 0, (_, _) -> {});

    var rank = new TransactionRank(Priority.NORMAL, 1, SENDER, 1);
    var part =
        new TransactionPart(
            world.shard("a"), new Operation.GuardedCommit(List.of(), List.of(), List.of()), "", 0);
    var lock = new LockMessage.Request(new InteractiveLock(SENDER, 5, rank, false, 100, part));
    var attempt =
        new CommitAttempt(
            rank, Bytes.EMPTY, false, false, List.of(part), CommitAttempt.UNKNOWN_AGE_MILLIS);

    routes.forward(part.shard(), new Envelope(SENDER, true, new TransactionFrames.OfLocks(lock)));
    routes.forward(
        part.shard(), new Envelope(SENDER, true, new TransactionFrames.Attempt(6, attempt)));

    assertThat(receivers).containsExactly(SENDER, SENDER);
    assertThat(sent)
        .containsExactly(
            new TransactionFrames.OfLocks(new LockMessage.Answer(5, new LockAnswer.Moved())),
            new TransactionFrames.Result(6, new AttemptResult.Interrupted()));
  }
}
