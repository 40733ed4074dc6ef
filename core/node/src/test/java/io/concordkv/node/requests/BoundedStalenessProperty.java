package io.concordkv.node.requests;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.AsUser;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Reads with a bounded staleness at a follower, while all frames of the leader arrive late. Such a
/// read skips the quorum round if an earlier round is recent enough.
final class BoundedStalenessProperty {
  private static final long MILLIS = 1_000_000;

  @Test
  @Tag("scaled")
  void a_read_has_each_write_that_is_older_than_its_bound() {
    var seen = new TreeSet<String>();
    Gen.check(Repetitions.of(2, 30), gen -> run(gen, seen));
    assertThat(seen).containsExactly("current", "stale");
  }

  private static Caller accepting(long stalenessNanos) {
    return new Caller() {
      @Override
      public long maxStalenessNanos() {
        return stalenessNanos;
      }
    };
  }

  private static void run(Gen gen, Set<String> seen) {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    var follower = nodes.follower().node();
    var leader = nodes.leader();
    var delay = Duration.ofMillis(gen.between(40, 120));
    leader.delays = (to, _) -> to == follower.id() ? delay : Duration.ZERO;
    var revisionsByNanos = new TreeMap<>(Map.of(0L, 1L));
    var answers = new ArrayList<Runnable>();
    var put = new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 0, false, false, false);
    int reads = 150;
    for (int i = 0; i < reads; i++) {
      long written =
          nodes.<Result>ask(reply -> leader.node().defaultShard().write(put, reply)).revision();
      revisionsByNanos.put(nodes.simulation.nanos(), written);
      long bound = MILLIS * gen.oneOf(0, 50, 150, 300);
      // The clock of the follower may drift.
      long due = Math.max(0, nodes.simulation.nanos() - bound - bound / 100);
      long least = Objects.requireNonNull(revisionsByNanos.floorEntry(due)).getValue();
      Reply<Answer<Result.Ranged>> reply =
          Reply.from(
              answer ->
                  answers.add(() -> {
                    assertThat(answer.value().revision()).isGreaterThanOrEqualTo(least);
                    seen.add(answer.value().revision() < written ? "stale" : "current");
                  }),
              _ -> {});
      follower
          .defaultShard()
          .range(RangeQuery.of(Span.of(put.key())), false, new AsUser<>(reply, accepting(bound)));
      nodes.simulation.runFor(Duration.ofMillis(gen.oneIn(8) ? 250 : gen.between(1, 60)));
    }
    nodes.until("all reads are answered", () -> answers.size() == reads);
    answers.forEach(Runnable::run);
  }
}
