package io.concordkv.node.transaction;

import static io.concordkv.node.transaction.TestKeyspaces.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.transaction.TestKeyspaces.Store;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Reads of a range in which a stream of transactions always locks some key.
@Tag("heavy")
final class ReadBarrierTest {
  private static final int KEYS = 500;
  private static final Duration PERIOD = Duration.ofNanos(200_000);
  private static final Span ALL = new Span(Bytes.of("k"), Bytes.of("l"));

  private final TestKeyspaces keyspaces = new TestKeyspaces(NodeConfig.DEFAULT);
  private final Store a = keyspaces.create("a");
  private final Store b = keyspaces.create("b");
  private int started;
  private int commits;

  @BeforeEach
  void start_the_stream() {
    next();
    keyspaces.nodes.until("the stream flows", () -> commits > KEYS);
  }

  /// Starts commits at a constant rate, each before the last one has ended.
  private void next() {
    var key = "k" + started++ % KEYS;
    var gateway = keyspaces.members().toList().get(started % 3);
    gateway
        .node()
        .transactions()
        .commit(
            keyspaces.request(put(a, key, "1"), put(b, key, "1")),
            Reply.from(_ -> commits++, _ -> {}));
    keyspaces.nodes.simulation.world().after(PERIOD, this::next);
  }

  private <T extends Result> T read(Consumer<Reply<Answer<T>>> request) {
    var simulation = keyspaces.nodes.simulation;
    long start = simulation.nanos();
    T answer = keyspaces.nodes.ask(request);
    assertThat(Duration.ofNanos(simulation.nanos() - start)).isLessThan(Duration.ofMillis(500));
    return answer;
  }

  @Test
  void every_member_reads_a_large_range_soon() {
    for (var member : keyspaces.members().toList()) {
      var shard = Objects.requireNonNull(member.node().hosted(a.shard()));
      assertThat(this.<Result.Ranged>read(to -> shard.range(RangeQuery.of(ALL), false, to)).count())
          .isEqualTo(KEYS);
    }
    int before = commits;
    keyspaces.nodes.until("the stream continues", () -> commits > before + KEYS);
  }

  @Test
  void every_member_reads_it_in_a_transaction_soon() {
    var exists = new Compare(ALL, Compare.Target.VERSION, Compare.Result.GREATER, 0, Bytes.EMPTY);
    var range = new Operation.Range(RangeQuery.of(ALL));
    var commit = new Operation.GuardedCommit(List.of(exists), List.of(range), List.of());
    for (var member : keyspaces.members().toList()) {
      var shard = Objects.requireNonNull(member.node().hosted(a.shard()));
      var answer = this.<Result>read(to -> shard.write(commit, to));
      assertThat(answer)
          .isInstanceOfSatisfying(
              Result.Committed.class, read -> assertThat(read.succeeded()).isTrue());
    }
  }
}
