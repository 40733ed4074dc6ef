package io.concordkv.node.transaction;

import static io.concordkv.node.transaction.TestKeyspaces.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.transaction.TestKeyspaces.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Reads of two keyspaces while every transaction changes both.
final class PointInTimeTest {
  private static final Span ALL = new Span(Bytes.of("k"), Bytes.of("l"));
  private static final Duration PERIOD = Duration.ofMillis(2);

  private final TestKeyspaces keyspaces = new TestKeyspaces(NodeConfig.DEFAULT);
  private final Store a = keyspaces.create("a");
  private final Store b = keyspaces.create("b");
  private int started;
  private int commits;

  /// Writes the same number to both keyspaces.
  private void next() {
    var key = "k" + started % 3;
    var value = Integer.toString(started++);
    keyspaces
        .members()
        .toList()
        .get(started % 3)
        .node()
        .transactions()
        .commit(
            keyspaces.request(put(a, key, value), put(b, key, value)),
            Reply.from(_ -> commits++, _ -> {}));
    keyspaces.nodes.simulation.world().after(PERIOD, this::next);
  }

  private static CommitRequest.Part lock(Store store) {
    var any = new Compare(ALL, Compare.Target.COUNT, Compare.Result.ANY, 0, Bytes.EMPTY);
    return new CommitRequest.Part(
        store.keyspace(), Principal.NOBODY, List.of(), List.of(any), List.of());
  }

  private List<Bytes> values(Store store, long revision) {
    var shard = Objects.requireNonNull(keyspaces.leader(store).node().hosted(store.shard()));
    Result.Ranged read =
        keyspaces.nodes.ask(to -> shard.range(RangeQuery.of(ALL).at(revision), false, to));
    return read.pairs().stream().map(pair -> pair.value()).toList();
  }

  @Test
  void a_commit_without_writes_tells_revisions_that_belong_together() {
    next();
    for (int i = 0; i < 10; i++) {
      int before = commits;
      keyspaces.nodes.until("the stream flows", () -> commits > before + 20);
      var outcomes = new ArrayList<CommitOutcome>();
      var member = keyspaces.members().toList().get(i % 3);
      member
          .node()
          .transactions()
          .commit(keyspaces.request(lock(a), lock(b)), Reply.from(outcomes::add, _ -> {}));
      keyspaces.nodes.until("the locks were held", () -> !outcomes.isEmpty());
      var revisions = ((CommitOutcome.Committed) outcomes.getFirst()).revisions();
      assertThat(revisions).containsOnlyKeys(a.shard(), b.shard());
      var found = values(a, Objects.requireNonNull(revisions.get(a.shard())));
      assertThat(found).hasSize(3);
      assertThat(values(b, Objects.requireNonNull(revisions.get(b.shard())))).isEqualTo(found);
    }
  }
}
