package io.concordkv.edge.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.node.transaction.LockKeysRequest;
import io.concordkv.node.transaction.Transactions;
import io.concordkv.proto.v1.LockRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;

/// The keys that a transaction locks before its commit, by keyspace.
final class LockParts {
  private final LockRequest request;
  private final Map<String, List<Span>> spans = new LinkedHashMap<>();

  /// @param names replaces an empty name by that of the selected keyspace
  /// @throws ConcordException if the request is invalid or exceeds a limit
  LockParts(LockRequest request, UnaryOperator<String> names) {
    this.request = request;
    for (var range : request.getRangesList()) {
      if (range.getKey().isEmpty()) {
        throw new ConcordException(ErrorCode.KEY_EMPTY);
      }
      var part = spans.computeIfAbsent(names.apply(range.getKeyspace()), _ -> new ArrayList<>());
      part.add(new Span(ByteStrings.of(range.getKey()), ByteStrings.of(range.getRangeEnd())));
      if (spans.size() > Transactions.MAX_PARTS || part.size() > CommitParts.MAX_OPERATIONS) {
        throw new ConcordException(
            ErrorCode.TRANSACTION_LIMIT,
            "%s: at most %d keyspaces, and %d locks in each"
                .formatted(
                    ErrorCode.TRANSACTION_LIMIT.message(),
                    Transactions.MAX_PARTS,
                    CommitParts.MAX_OPERATIONS));
      }
    }
  }

  List<String> keyspaces() {
    return List.copyOf(spans.keySet());
  }

  /// Returns the request for the node.
  LockKeysRequest toNode(
      ToIntFunction<String> ids, Map<String, Principal> users, long timeoutMillis) {
    var parts = new ArrayList<CommitRequest.Part>();
    spans.forEach((keyspace, locked) ->
        parts.add(
            new CommitRequest.Part(
                ids.applyAsInt(keyspace),
                users.getOrDefault(keyspace, Principal.NOBODY),
                List.of(),
                request.getExclusive()
                    ? List.of()
                    : locked.stream().map(LockParts::shared).toList(),
                request.getExclusive()
                    ? locked.stream().map(LockParts::exclusive).toList()
                    : List.of())));
    return new LockKeysRequest(
        parts,
        RankMessages.priority(request.getPriority()),
        request.hasRank() ? RankMessages.rank(request.getRank()) : null,
        timeoutMillis);
  }

  private static Compare shared(Span span) {
    return new Compare(span, Compare.Target.COUNT, Compare.Result.ANY, 0, Bytes.EMPTY);
  }

  private static Operation exclusive(Span span) {
    return new Operation.DeleteRange(span, false);
  }
}
