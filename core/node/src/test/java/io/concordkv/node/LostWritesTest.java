package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.RequestId;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Writes whose leader fails before it commits them.
final class LostWritesTest {
  private static final int FORWARD_IN_TERM = 72;
  private static final Duration OUTAGE = Duration.ofSeconds(3);

  private final TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);
  private final TestNodes.One leader = nodes.leader();
  private final TestNodes.One follower = nodes.follower();

  LostWritesTest() {
    nodes.put(follower, "first");
  }

  @Test
  void a_write_that_the_leader_never_received_goes_to_the_next_leader() {
    leader.deaf = true;
    nodes.put(follower, "a");
    leader.deaf = false;
    assertWrittenOnce("a");
  }

  @Test
  void a_write_in_the_queue_of_a_paused_leader_is_applied_once() {
    nodes.pause(nodes.name(leader), OUTAGE);
    nodes.put(follower, "a");
    // The paused node still takes itself for the leader.
    assertThat(follower.node().defaultShard().replica().status().leader())
        .isNotEqualTo(leader.node().id());
    assertWrittenOnce("a");
  }

  @Test
  void a_write_that_a_leader_could_not_commit_goes_to_its_successor() {
    leader.deaf = true;
    leader.mute = true;
    var _ = nodes.simulation.env("healer").loop().after(OUTAGE, this::reconnect);
    nodes.put(leader, "a");
    assertThat(leader.leads()).isFalse();
    assertWrittenOnce("a");
  }

  private void reconnect() {
    leader.deaf = false;
    leader.mute = false;
  }

  @Test
  void a_command_is_proposed_only_in_the_term_for_which_it_was_sent() {
    long term = leader.node().defaultShard().replica().status().hardState().term();
    forward("late", term - 1);
    forward("early", term + 1);
    forward("now", term);
    nodes.until("it is applied", () -> version("now") == 1);
    assertThat(version("late")).isZero();
    assertThat(version("early")).isZero();
  }

  private void forward(String key, long term) {
    var id = new RequestId(follower.node().id(), 1, term);
    var command =
        EnvelopeCodec.encode(CommandEnvelope.of(Node.GROUP, id, 0, new Command.Change(put(key))));
    var payload = new ByteWriter().varint(term).raw(command).finish();
    nodes.send(
        nodes.name(follower),
        nodes.name(leader),
        new Frame(Lane.DATA, Node.GROUP, FORWARD_IN_TERM, payload));
  }

  private static Mutation put(String key) {
    return new Operation.Put(Bytes.of(key), Bytes.of("v"), 0, false, false, false);
  }

  private void assertWrittenOnce(String key) {
    nodes.simulation.runFor(OUTAGE.multipliedBy(2));
    assertThat(version(key)).isEqualTo(1);
  }

  /// The number of changes of `key`.
  private long version(String key) {
    var query = RangeQuery.of(Span.of(Bytes.of(key)));
    var found =
        nodes
            .<Result.Ranged>ask(reply -> follower.node().defaultShard().range(query, false, reply))
            .pairs();
    return found.isEmpty() ? 0 : found.getFirst().version();
  }
}
