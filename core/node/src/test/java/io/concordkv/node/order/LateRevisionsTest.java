package io.concordkv.node.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Result;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.Command;
import io.concordkv.node.order.SequencerFrames.Granted;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/// Responses of the sequencer that are late, lost or outdated. `n0` leads the shards, and `n2` the
/// sequencer.
final class LateRevisionsTest {
  private final OrderedNodes cluster = new OrderedNodes(NodeConfig.DEFAULT);
  private final List<Object> results = new ArrayList<>();

  LateRevisionsTest() {
    cluster.lead(cluster.sequencer, "n2");
    cluster.router.all().forEach(shard -> cluster.lead(shard.id(), "n0"));
  }

  private void delayResponses(Duration delay) {
    cluster.nodes.one("n2").delays =
        (_, frame) -> FrameKind.SEQUENCER_RESPONSE.matches(frame) ? delay : Duration.ZERO;
  }

  /// The next response gives the revision 2.
  private void outdateNextResponse() {
    var first = new AtomicBoolean(true);
    cluster.nodes.one("n2").rewrites =
        frame ->
            FrameKind.SEQUENCER_RESPONSE.matches(frame)
                    && SequencerFrames.readResponse(frame)
                        instanceof Granted(var number, _, var table)
                    && first.getAndSet(false)
                ? SequencerFrames.encode(frame.group(), new Granted(number, 2, table))
                : frame;
  }

  private <T> Reply<T> recorded() {
    return Reply.from(results::add, error -> results.add(error.code()));
  }

  private List<KeyValue> pairs(int shard) {
    return cluster.read(shard, OrderedNodes.ALL, false).pairs();
  }

  @Test
  void a_change_at_an_outdated_revision_is_repeated() {
    var _ = cluster.put(0, "a");
    long seen = cluster.put(1, "a");
    outdateNextResponse();

    assertThat(cluster.put(0, "b")).isGreaterThan(seen);
    assertThat(pairs(0)).extracting(KeyValue::version).containsExactly(1L, 1L);
  }

  @Test
  void no_response_has_a_revision_above_the_stored_ceiling() {
    var tables = cluster.replica("n2", cluster.sequencer).stateMachine().tables();
    var margins = new ArrayList<Long>();
    cluster.nodes.one("n2").rewrites =
        frame -> {
          if (FrameKind.SEQUENCER_RESPONSE.matches(frame)
              && SequencerFrames.readResponse(frame) instanceof Granted granted) {
            margins.add(tables.ceiling() - granted.table().revision());
          }
          return frame;
        };

    var _ = cluster.put(0, "a");

    assertThat(margins).isNotEmpty().allMatch(margin -> margin >= 0);
  }

  @Test
  void a_decision_at_an_outdated_revision_is_repeated() {
    long seen = cluster.put(0, "a");
    outdateNextResponse();

    var request = cluster.commit(cluster.part(cluster.router.keyspace(), cluster.putOf(0, "b")));
    cluster.<CommitOutcome>call(reply -> cluster.node().transactions().commit(request, reply));

    assertThat(pairs(0).getLast().modRevision()).isGreaterThan(seen);
  }

  @Test
  void a_command_that_waits_through_two_elections_is_applied_once() {
    delayResponses(Duration.ofMillis(800));

    cluster.shard(0).write(cluster.putOf(0, "a"), recorded());
    cluster.run(Duration.ofMillis(10));
    cluster.lead(cluster.id(0), "n1");
    cluster.lead(cluster.id(0), "n0");
    cluster.run(Duration.ofSeconds(5));

    assertThat(results).singleElement().isInstanceOf(Answer.class);
    assertThat(pairs(0)).extracting(KeyValue::version).containsExactly(1L);
  }

  @Test
  void the_end_of_a_transaction_keeps_its_place_until_the_call_fails() {
    delayResponses(Duration.ofMinutes(1));
    cluster.shard(0).write(cluster.putOf(0, "a"), recorded());
    cluster.run(Duration.ofMillis(10));

    var abort = new Command.Resolve(new TransactionId(cluster.id(1), 1, 1), false);
    assertThat(cluster.shard(0).steps().propose(abort, Principal.CLUSTER, results::add)).isNull();

    cluster.run(Duration.ofMillis(500));
    assertThat(results).isEmpty();
    cluster.run(Duration.ofSeconds(1));
    assertThat(results).singleElement().isInstanceOf(StepResult.Done.class);
  }

  @Test
  void a_read_passes_a_lost_revision_despite_an_alarm() {
    var alarm = new Alarm(cluster.node().id(), Alarm.CORRUPT);
    TestNodes.submitWithoutGate(cluster.shard(0), new Command.SetAlarm(true, alarm));
    cluster.node().order().source(cluster.router.keyspace(), cluster.id(0)).allocate(results::add);
    cluster.nodes.until("a revision is allocated", () -> !results.isEmpty());

    var found = cluster.read(0, OrderedNodes.ALL, false);

    assertThat(found.revision()).isGreaterThan((Long) results.getFirst());
  }

  @Test
  void a_lagging_replica_serves_no_read() {
    cluster.nodes.deafen("n1", cluster.id(0));
    var _ = cluster.put(0, "a");

    cluster
        .replica("n1", cluster.id(0))
        .range(OrderedNodes.ALL, false, this.<Answer<Result.Ranged>>recorded());
    cluster.run(Duration.ofSeconds(1));

    assertThat(results).isEmpty();
  }

  @Test
  void a_replaced_sequencer_responds_to_no_call() {
    var old = cluster.nodes.one("n2").node();
    cluster.<Long>call(reply -> old.order().newest(cluster.router.keyspace(), reply));
    cluster.nodes.deafen("n2", cluster.sequencer);
    cluster.nodes.pause("n2", Duration.ofSeconds(6));
    cluster.run(Duration.ofSeconds(4));
    var _ = cluster.put(0, "a");

    old.order().newest(cluster.router.keyspace(), recorded());
    cluster.run(Duration.ofSeconds(4));

    assertThat(results).isEmpty();
  }
}
