package io.concordkv.node.keyed;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.intent.WriteResult;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A copy of a random write changes nothing, and gets the first response at another member, after
/// later writes.
final class RepeatedAnswerProperty {
  private static final int KEYS = 8;
  private static final int WRITES = 150;

  private static Bytes key(int number) {
    return Bytes.of("k" + number);
  }

  private static Span span(Gen gen, int from, int to) {
    int first = gen.between(from, to - 1);
    return gen.flag() ? Span.of(key(first)) : new Span(key(first), key(gen.between(first + 1, to)));
  }

  /// No two puts have one key, and no deletion has that of a put.
  private static Operation operation(Gen gen, List<Integer> unwritten, int depth) {
    return switch (gen.below(depth < 2 ? 5 : 4)) {
      case 0 -> new Operation.Range(RangeQuery.of(span(gen, 0, KEYS)).limit(gen.below(3)));
      case 1 -> new Operation.DeleteRange(span(gen, KEYS / 2, KEYS), gen.flag());
      case 2, 3 ->
          unwritten.isEmpty()
              ? new Operation.Range(RangeQuery.of(span(gen, 0, KEYS)))
              : put(gen, unwritten.remove(/* index */ gen.below(unwritten.size())));
      default -> commit(gen, unwritten, depth + 1);
    };
  }

  private static Operation.Put put(Gen gen, int key) {
    return new Operation.Put(key(key), gen.smallBytes(3), 0, gen.flag(), false, false);
  }

  private static Operation.GuardedCommit commit(Gen gen, List<Integer> unwritten, int depth) {
    var compare =
        new Compare(
            Span.of(key(gen.below(KEYS))),
            Compare.Target.VERSION,
            Compare.Result.GREATER,
            gen.below(4),
            Bytes.EMPTY);
    return new Operation.GuardedCommit(
        List.of(compare),
        gen.list(4, each -> operation(each, unwritten, depth)),
        gen.list(4, each -> operation(each, unwritten, depth)));
  }

  private static Mutation write(Gen gen) {
    if (gen.flag()) {
      return put(gen, gen.below(KEYS));
    } else if (gen.oneIn(4)) {
      return new Operation.DeleteRange(span(gen, 0, KEYS), gen.flag());
    }
    // The nested commit sends it through the log, whatever its branches.
    var inner = commit(gen, new ArrayList<>(List.of(0, 1, 2, 3)), 0);
    return new Operation.GuardedCommit(List.of(), List.of(inner), List.of());
  }

  /// A scan of all steps for each step would exceed the limit of a test by hours.
  @ParameterizedTest
  @ValueSource(strings = {"ranges", "puts", "deletions"})
  void a_copy_of_a_huge_write_takes_no_quadratic_time(String kind) {
    int count = 300_000;
    var operations = new ArrayList<Operation>();
    var details = new ByteWriter().flag(true);
    for (int i = 0; i < count; i++) {
      operations.add(
          switch (kind) {
            case "ranges" -> new Operation.Range(RangeQuery.of(Span.of(key(i))));
            case "puts" -> new Operation.Put(key(i), Bytes.EMPTY, 0, true, false, false);
            default -> {
              details.varint(1);
              yield new Operation.DeleteRange(new Span(key(i), key(i).successor()), true);
            }
          });
    }
    operations.add(new Operation.Put(Bytes.of("last"), Bytes.EMPTY, 0, false, false, false));
    var answer =
        new RepeatedAnswer(
            new Operation.GuardedCommit(List.of(), operations, List.of()),
            new WriteResult(1, false, 0, 2, 9, details.finish()));

    var reads = answer.reads();
    var built = answer.build(Collections.nCopies(count, new Result.Ranged(8, List.of(), false, 0)));

    assertThat(reads)
        .hasSize(count)
        .allMatch(read -> ((Operation.Range) read).query().revision() == 8);
    assertThat(((Result.Committed) built).results()).hasSize(count + 1);
  }

  @Test
  void a_copy_gets_the_first_response() {
    Gen.check(
        4,
        gen -> {
          var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
          var first = nodes.one("n0").node().defaultShard();
          var other = nodes.one("n1").node().defaultShard();
          var writes = new ArrayList<Mutation>();
          var responses = new ArrayList<>();
          for (int i = 0; i < WRITES; i++) {
            writes.add(write(gen));
            responses.add(KeyedCaller.first("w" + i).send(first, writes.getLast()).await(nodes));
          }
          long revision = first.stateMachine().store().revision();
          int lost = 0;
          for (int i = 0; i < WRITES; i++) {
            var again = KeyedCaller.first("w" + i).send(other, writes.get(i)).await(nodes);
            if (again == ErrorCode.RESPONSE_LOST) {
              assertThat(writes.get(i)).isInstanceOf(Operation.GuardedCommit.class);
              lost++;
            } else {
              assertThat(again).as("%s", writes.get(i)).isEqualTo(responses.get(i));
            }
          }
          assertThat(lost).isLessThan(WRITES / 10);
          assertThat(other.stateMachine().store().revision()).isEqualTo(revision);
        });
  }
}
