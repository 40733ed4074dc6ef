package io.concordkv.node.keyed;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.intent.WriteResult;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/// Builds the response of an executed write again, from its [WriteResult] and the history.
///
/// All changes of a write have one revision. So each of its reads has seen the state before or
/// after that revision, unless it lies between two changes of its keys. Such a response is lost.
final class RepeatedAnswer {
  private final WriteResult stored;
  private final ByteReader details;

  /// The executed puts, deletions and ranges, in their order.
  private final List<Step> steps = new ArrayList<>();

  private final Shape shape;

  /// The place of the first step that has changed a key, or -1 if none has.
  private final int firstChange;

  /// @param changed the number of keys that it has changed
  private record Step(Operation operation, long changed) {
    void addChanges(SpanUnion changes) {
      if (changed > 0) {
        changes.add(span(operation));
      }
    }
  }

  /// Builds a result from those of the next steps.
  private interface Shape extends Function<Iterator<Result>, Result> {}

  RepeatedAnswer(Operation write, WriteResult stored) {
    this.stored = stored;
    details = new ByteReader(stored.details());
    shape = visit(write);
    firstChange =
        IntStream.range(0, steps.size())
            .filter(i -> steps.get(i).changed > 0)
            .findFirst()
            .orElse(-1);
  }

  private Shape visit(Operation operation) {
    if (operation instanceof Operation.GuardedCommit commit) {
      boolean succeeded = details.flag();
      var inner = new ArrayList<Shape>();
      (succeeded ? commit.success() : commit.failure()).forEach(each -> inner.add(visit(each)));
      int end = steps.size();
      return next -> {
        var results = new ArrayList<Result>();
        inner.forEach(each -> results.add(each.apply(next)));
        return new Result.Committed(revisionAt(end), succeeded, results);
      };
    }
    long changed = operation instanceof Operation.Put ? 1 : 0;
    steps.add(
        new Step(
            operation, operation instanceof Operation.DeleteRange ? details.varint() : changed));
    return Iterator::next;
  }

  /// The revision of the keyspace before the step at `place`.
  private long revisionAt(int place) {
    return place <= firstChange ? stored.revision() - 1 : stored.revision();
  }

  private static Span span(Operation operation) {
    return switch (operation) {
      case Operation.Put put -> Span.of(put.key());
      case Operation.DeleteRange delete -> delete.span();
      case Operation.Range(var query) -> query.span();
      case Operation.GuardedCommit _ -> throw new IllegalArgumentException("a branch is no step");
    };
  }

  /// After a split, each half counts its own keys.
  private boolean needsRead(Step step) {
    return switch (step.operation) {
      case Operation.Put put -> put.previous();
      case Operation.DeleteRange delete ->
          step.changed > 0
              && (delete.previous()
                  || (stored.inherited() && steps.size() == 1 && !delete.span().single()));
      case Operation.Range _, Operation.GuardedCommit _ -> true;
    };
  }

  /// The reads for [#build], each at a revision.
  ///
  /// @throws ConcordException if the history cannot give the response
  List<Operation> reads() {
    var changedLater = new BitSet(steps.size());
    var later = new SpanUnion();
    for (int place = steps.size() - 1; place >= 0; place--) {
      var step = steps.get(place);
      step.addChanges(later);
      changedLater.set(place, later.overlaps(span(step.operation)));
    }
    var reads = new ArrayList<Operation>();
    var earlier = new SpanUnion();
    for (int place = 0; place < steps.size(); place++) {
      var step = steps.get(place);
      if (needsRead(step)) {
        boolean changedEarlier = earlier.overlaps(span(step.operation));
        reads.add(
            new Operation.Range(query(step.operation, changedEarlier, changedLater.get(place))));
      }
      step.addChanges(earlier);
    }
    return reads;
  }

  /// @param changedEarlier whether an earlier step has changed keys of the operation
  /// @param changedLater whether the operation itself or a later step has
  private RangeQuery query(Operation operation, boolean changedEarlier, boolean changedLater) {
    var query =
        switch (operation) {
          case Operation.Range(var asked) -> asked;
          case Operation.DeleteRange(var span, var previous) when !previous -> count(span);
          default -> RangeQuery.of(span(operation));
        };
    if (query.revision() > 0) {
      return query;
    } else if (!changedEarlier) {
      return query.at(revisionAt(0));
    } else if (!changedLater) {
      return query.at(stored.revision());
    }
    throw lost("it has read keys between two changes");
  }

  private static RangeQuery count(Span span) {
    var order = RangeQuery.SortOrder.NONE;
    return new RangeQuery(span, 0, 0, order, RangeQuery.SortTarget.KEY, true, true, 0, 0, 0, 0, 0);
  }

  /// @param read the results of the [#reads]
  Result build(List<Result> read) {
    var ranges = read.stream().map(Result.Ranged.class::cast).iterator();
    var results = new ArrayList<Result>();
    for (int place = 0; place < steps.size(); place++) {
      var step = steps.get(place);
      long revision = revisionAt(place + 1);
      var range =
          needsRead(step) ? ranges.next() : new Result.Ranged(0, List.of(), false, step.changed);
      List<KeyValue> pairs = range.pairs();
      results.add(
          switch (step.operation) {
            case Operation.Put _ ->
                new Result.PutDone(revision, pairs.isEmpty() ? null : pairs.getFirst());
            case Operation.DeleteRange _ -> new Result.Deleted(revision, range.count(), pairs);
            case Operation.Range _, Operation.GuardedCommit _ ->
                new Result.Ranged(revision, pairs, range.more(), range.count());
          });
    }
    return shape.apply(results.iterator());
  }

  /// The error for a write whose response cannot be built.
  ConcordException lost(String reason) {
    var code = ErrorCode.RESPONSE_LOST;
    return new ConcordException(
        code,
        "%s: its revision is %d, and %s".formatted(code.message(), stored.revision(), reason));
  }
}
