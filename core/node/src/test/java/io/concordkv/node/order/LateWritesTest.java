package io.concordkv.node.order;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.transport.Frame;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/// Shard 0 applies a put before it learns the outcome of a transaction with a lower revision.
final class LateWritesTest {
  private static final Set<FrameKind> OUTCOMES = Set.of(FrameKind.RESOLVE, FrameKind.STATUS_REPLY);

  private final OrderedNodes cluster = new OrderedNodes(NodeConfig.DEFAULT);
  private final List<Long> watched = new ArrayList<>();
  private final long first;
  private final long committed;
  private final long later;

  LateWritesTest() {
    cluster.lead(cluster.id(0), "n1");
    cluster.lead(cluster.id(2), "n2");
    first = cluster.put(0, "first");
    watch(0);
    rewrite(frame ->
        OUTCOMES.stream().anyMatch(kind -> kind.matches(frame))
            ? new Frame(frame.lane(), frame.group(), 255, frame.payload())
            : frame);
    var both =
        cluster.part(cluster.router.keyspace(), cluster.putOf(0, "late"), cluster.putOf(2, "late"));
    cluster.<CommitOutcome>call(
        reply -> cluster.node().transactions().commit(cluster.commit(both), reply));
    committed = cluster.read(2, OrderedNodes.ALL, false).pairs().getFirst().modRevision();
    later = cluster.put(0, "later");
  }

  private void rewrite(UnaryOperator<Frame> change) {
    cluster.running().forEach(name -> cluster.nodes.one(name).rewrites = change);
  }

  private void deliverOutcome() {
    rewrite(UnaryOperator.identity());
    cluster.run(Duration.ofSeconds(3));
  }

  private void watch(long start) {
    var sink =
        new WatchSink() {
          @Override
          public boolean ready() {
            return true;
          }

          @Override
          public void send(WatchAnswer answer) {
            answer.events().forEach(event -> watched.add(event.pair().modRevision()));
          }
        };
    var request =
        new WatchRequest(OrderedNodes.ALL.span(), start, 0, false, false, false, false, false);
    cluster.shard(0).watch(sink, Caller.CLUSTER).create(request);
  }

  @Test
  void a_watch_gets_both_in_the_order_of_their_revisions() {
    assertThat(watched).isEmpty();

    deliverOutcome();

    assertThat(watched).containsExactly(committed, later);
  }

  @Test
  void a_watch_of_the_history_waits_at_the_intent() {
    watch(first);
    cluster.run(Duration.ofMillis(100));
    assertThat(watched).containsExactly(first);

    deliverOutcome();

    assertThat(watched).containsExactlyInAnyOrder(first, committed, later, committed, later);
  }

  @Test
  void a_restarted_replica_finds_the_unresolved_events_in_its_history() {
    cluster.shard(0).stateMachine().flushAlone();
    cluster.run(Duration.ofMillis(200));
    cluster.nodes.stop("n0");
    cluster.nodes.start("n0").rewrites = cluster.nodes.one("n1").rewrites;
    cluster.nodes.until("it has started", () -> cluster.node().hosted(cluster.id(0)) != null);
    watched.clear();
    watch(first + 1);

    deliverOutcome();

    assertThat(watched).containsExactly(committed, later);
  }

  @Test
  void a_read_at_the_revision_of_the_transaction_waits_for_it() {
    var found = new ArrayList<KeyValue>();
    cluster
        .shard(0)
        .range(
            OrderedNodes.ALL.at(committed),
            true,
            Reply.from(answer -> found.addAll(answer.value().pairs()), _ -> {}));
    cluster.run(Duration.ofMillis(100));
    assertThat(found).isEmpty();

    deliverOutcome();

    assertThat(found).extracting(KeyValue::modRevision).containsExactly(first, committed);
  }

  @Test
  void reads_of_earlier_revisions_and_of_other_keys_do_not_wait() {
    assertThat(cluster.read(0, OrderedNodes.ALL.at(first), false).count()).isOne();
    assertThat(cluster.read(0, RangeQuery.of(Span.of(cluster.key(0, "later"))), false).revision())
        .isEqualTo(later);
  }

  @Test
  void a_serializable_read_shows_the_state_before_the_intent() {
    var found = cluster.read(0, OrderedNodes.ALL, true);

    assertThat(found.revision()).isEqualTo(first);
    assertThat(found.count()).isOne();
  }

  @Test
  void a_compaction_above_the_intent_waits_for_it() {
    var results = new ArrayList<Answer<Result>>();
    cluster.shard(0).write(new Mutation.Compact(later), Reply.from(results::add, _ -> {}));
    cluster.run(Duration.ofMillis(100));
    assertThat(results).isEmpty();

    deliverOutcome();

    assertThat(results).hasSize(1);
    assertThat(watched).containsExactly(committed, later);
  }

  @Test
  void a_hash_covers_only_the_final_history() {
    var store = cluster.shard(0).stateMachine().store();
    var before = store.hash(0).get();
    assertThatThrownBy(() -> store.hash(later)).hasMessage(ErrorCode.FUTURE_REVISION.message());

    deliverOutcome();

    assertThat(store.hash(before.revision()).get()).isEqualTo(before);
    assertThat(store.hash(0).get().revision()).isEqualTo(later);
  }
}
