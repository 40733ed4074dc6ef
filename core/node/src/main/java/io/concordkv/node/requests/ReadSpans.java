package io.concordkv.node.requests;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// The keys that a guarded commit without writes reads.
final class ReadSpans {
  /// Above this number, one span contains all others.
  static final int MAX_SPANS = 128;

  private static final Bytes ENDLESS = Bytes.wrap(new byte[1]);

  private ReadSpans() {}

  static List<Span> of(Operation.GuardedCommit commit) {
    var spans = new ArrayList<Span>();
    add(commit, spans);
    return spans.size() <= MAX_SPANS ? spans : List.of(hull(spans));
  }

  private static void add(Operation.GuardedCommit commit, List<Span> spans) {
    commit.compares().forEach(compare -> spans.add(compare.span()));
    for (var branch : List.of(commit.success(), commit.failure())) {
      for (var operation : branch) {
        switch (operation) {
          // Pending writes get a later revision than an old one.
          case Operation.Range(var query) when query.revision() > 0 -> {}
          case Operation.Range(var query) -> spans.add(query.span());
          case Operation.GuardedCommit inner -> add(inner, spans);
          case Operation.Put _, Operation.DeleteRange _ -> {}
        }
      }
    }
  }

  private static Span hull(List<Span> spans) {
    var from = spans.getFirst().key();
    var to = spans.getFirst().upper();
    for (var span : spans) {
      var end = span.upper();
      from = span.key().compareTo(from) < 0 ? span.key() : from;
      to = to == null || end == null ? null : end.compareTo(to) > 0 ? end : to;
    }
    return new Span(from, to == null ? ENDLESS : to);
  }

  /// The highest revision that a range of `operation` names, or 0 if none does.
  static long highestRevision(Operation operation) {
    return switch (operation) {
      case Operation.Range(var query) -> query.revision();
      case Operation.GuardedCommit(_, var success, var failure) ->
          Stream.concat(success.stream(), failure.stream())
              .mapToLong(ReadSpans::highestRevision)
              .max()
              .orElse(0);
      case Operation.Put _, Operation.DeleteRange _ -> 0;
    };
  }
}
