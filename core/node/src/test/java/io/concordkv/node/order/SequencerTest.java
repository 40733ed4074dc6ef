package io.concordkv.node.order;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.SplitPlans;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.transaction.CommitOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// The revisions of single shards in a keyspace with a sequencer.
final class SequencerTest {
  @Test
  void writes_of_all_shards_have_one_order_and_each_revision_is_valid_in_all() {
    var cluster = new OrderedNodes(NodeConfig.DEFAULT);

    var revisions =
        List.of(cluster.put(0, "a"), cluster.put(1, "a"), cluster.put(0, "b"), cluster.put(2, "a"));

    assertThat(revisions).containsExactly(2L, 3L, 4L, 5L);
    assertThat(cluster.read(1, OrderedNodes.ALL.at(5), true).count()).isOne();
    assertThat(cluster.read(0, OrderedNodes.ALL.at(3), true).count()).isOne();
    assertThat(cluster.read(0, OrderedNodes.ALL, false).revision()).isEqualTo(5);
    assertThatThrownBy(() -> cluster.read(0, OrderedNodes.ALL.at(6), true))
        .hasMessage(ErrorCode.FUTURE_REVISION.message());
  }

  @Test
  void an_idle_shard_can_be_compacted_at_the_revision_of_another_one() {
    var cluster = new OrderedNodes(NodeConfig.DEFAULT);
    long revision = cluster.put(0, "a");

    assertThatThrownBy(() -> cluster.write(1, new Mutation.Compact(revision + 1)))
        .hasMessage(ErrorCode.FUTURE_REVISION.message());
    var _ = cluster.write(1, new Mutation.Compact(revision));

    assertThat(cluster.shard(1).stateMachine().store().compactRevision()).isEqualTo(revision);
  }

  @Test
  void concurrent_writes_share_their_calls_and_need_one_entry_each() {
    var cluster = new OrderedNodes(NodeConfig.DEFAULT);
    var _ = cluster.put(0, "first");
    var calls = new AtomicInteger();
    cluster
        .running()
        .forEach(name ->
            cluster.nodes.one(name).delays =
                (_, frame) -> {
                  calls.addAndGet(FrameKind.SEQUENCER_CALL.matches(frame) ? 1 : 0);
                  return Duration.ofMillis(1);
                });
    long entries = cluster.entries();
    var revisions = new ArrayList<Long>();

    for (int i = 0; i < 300; i++) {
      Reply<Answer<Result>> reply =
          Reply.from(answer -> revisions.add(answer.header().revision()), _ -> {});
      cluster.shard(i % 3).write(cluster.putOf(i % 3, i + "/"), reply);
    }
    cluster.nodes.until("all writes end", () -> revisions.size() == 300);

    assertThat(revisions).doesNotHaveDuplicates().allMatch(revision -> revision <= 302);
    assertThat(cluster.entries() - entries).isEqualTo(300);
    assertThat(calls.get()).isLessThan(30);
  }

  @Test
  void reads_of_idle_shards_add_no_log_entry() {
    var cluster = new OrderedNodes(NodeConfig.DEFAULT);
    long revision = cluster.put(0, "a");
    cluster.run(Duration.ofSeconds(1));
    long entries = cluster.entries();

    for (int i = 0; i < 9; i++) {
      assertThat(cluster.read(i % 3, OrderedNodes.ALL, false).revision()).isEqualTo(revision);
      cluster.run(Duration.ofSeconds(10));
    }

    assertThat(cluster.entries()).isEqualTo(entries);
  }

  @Test
  void a_new_sequencer_continues_above_the_old_one() {
    var cluster = new OrderedNodes(NodeConfig.DEFAULT);
    long before = cluster.put(0, "a");

    cluster.nodes.kill(cluster.leader(cluster.sequencer));

    long seen = cluster.read(1, OrderedNodes.ALL, false).revision();
    assertThat(seen).isGreaterThan(before + 1_000_000);
    assertThat(cluster.put(2, "a")).isGreaterThan(seen);
    assertThat(cluster.read(0, OrderedNodes.ALL.at(seen), true).count()).isOne();
  }

  @Test
  void without_the_sequencer_only_serializable_reads_work() {
    var cluster = new OrderedNodes(NodeConfig.DEFAULT);
    var _ = cluster.put(0, "a");
    cluster.running().forEach(name -> cluster.nodes.deafen(name, cluster.sequencer));

    assertThat(cluster.read(0, OrderedNodes.ALL, true).count()).isOne();
    assertThatThrownBy(() -> cluster.read(0, OrderedNodes.ALL, false))
        .hasMessage(ErrorCode.TIMEOUT.message());
    assertThatThrownBy(() -> cluster.put(0, "b")).hasMessage(ErrorCode.TIMEOUT.message());
    assertThatThrownBy(() ->
            cluster.<Long>call(
                reply -> cluster.node().order().newest(cluster.router.keyspace(), reply)))
        .hasMessage(ErrorCode.TIMEOUT.message());
    assertThat(cluster.read(0, OrderedNodes.ALL, true).count()).isOne();
  }

  @Test
  void a_retention_by_count_ignores_the_revisions_that_a_new_sequencer_skips() {
    var background =
        NodeConfig.DEFAULT.background().toBuilder()
            .retention(new HistoryRetention.Revisions(5, Duration.ofSeconds(1)))
            .build();
    var cluster = new OrderedNodes(NodeConfig.DEFAULT.toBuilder().background(background).build());
    var revisions = new ArrayList<Long>();

    for (int i = 0; i < 10; i++) {
      if (i == 8) {
        cluster.nodes.kill(cluster.leader(cluster.sequencer));
      }
      revisions.add(cluster.put(0, "a"));
      cluster.run(Duration.ofSeconds(10));
    }

    assertThat(cluster.shard(0).stateMachine().store().compactRevision())
        .isEqualTo(revisions.get(4));
  }

  @Test
  void the_group_of_the_sequencer_moves_and_ends_with_its_keyspace() {
    var cluster = new OrderedNodes(NodeConfig.DEFAULT);
    long before = cluster.put(0, "a");
    var node = cluster.node();

    cluster.<ShardMap>call(
        reply -> node.keyspaces().place(OrderedNodes.NAME, List.of(node.id()), reply));
    cluster.nodes.until("it has moved", () -> cluster.nodes.one("n1").node().hosted().size() == 1);
    assertThat(cluster.put(1, "a")).isGreaterThan(before);

    cluster.<ShardMap>call(reply -> node.keyspaces().drop(OrderedNodes.NAME, reply));
    cluster.nodes.until("it has ended", () -> node.hosted().size() == 1);
  }

  @Test
  void splits_and_commits_with_other_keyspaces_are_refused() {
    var cluster = new OrderedNodes(NodeConfig.DEFAULT);
    ShardMap map =
        cluster.call(reply ->
            cluster
                .node()
                .keyspaces()
                .alter("default", each -> each.withTransactions(true), reply));
    var put = cluster.putOf(0, "a");
    var both = cluster.commit(cluster.part(1, put), cluster.part(cluster.router.keyspace(), put));

    assertThatThrownBy(() -> SplitPlans.begin(map, cluster.id(0)))
        .hasMessageContaining("sequencer");
    assertThatThrownBy(() ->
            cluster.<CommitOutcome>call(reply -> cluster.node().transactions().commit(both, reply)))
        .hasMessageContaining("sequencer");
  }
}
