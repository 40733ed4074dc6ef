package io.concordkv.index.service;

import io.concordkv.base.Bytes;
import io.concordkv.edge.local.NodeAnswers;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.requests.NodeLoop;
import io.concordkv.proto.v1.IndexDeclaration;

/// The keys of an index in one replica. The methods block, and throw the errors of the node.
record IndexedKeys(NodeLoop loop, int keyspace, HostedShard replica, Span span) {
  private static final int PAGE_KEYS = 2048;
  private static final int PAGE_BYTES = 1 << 20;

  /// A state of the keys.
  ///
  /// @param era grows when the state of the replica is replaced. Its revisions may then have
  ///   another content
  record Mark(long era, long revision, long keys) {}

  /// Unless it is serializable, it has all acknowledged writes, also those of transactions.
  Mark mark(NodeAnswers answers, boolean serializable) {
    var count = query(span, true, true);
    return answers
        .asCluster()
        .await(reply ->
            replica.range(
                count,
                serializable,
                RequestStep.of(reply, read -> reply.done(markOf(read.value())))));
  }

  /// On the loop.
  private Mark markOf(Result.Ranged read) {
    return new Mark(replica.stateMachine().store().era(), read.revision(), read.count());
  }

  /// The next pairs of the local state.
  Result.Ranged page(NodeAnswers answers, Bytes from) {
    var query = answers.<RangeQuery>await(reply -> loop.inspect(() -> fittingPage(from), reply));
    return answers.<Answer<Result.Ranged>>await(reply -> replica.range(query, true, reply)).value();
  }

  private RangeQuery fittingPage(Bytes from) {
    var query = RangeQuery.of(new Span(from, span.end())).limit(PAGE_KEYS);
    while (query.limit() > 1
        && replica.stateMachine().store().footprint(query).answerBytes() > PAGE_BYTES) {
      query = query.limit(query.limit() / 2);
    }
    return query;
  }

  static RangeQuery query(Span span, boolean keysOnly, boolean countOnly) {
    return new RangeQuery(
        span,
        0,
        0,
        RangeQuery.SortOrder.NONE,
        RangeQuery.SortTarget.KEY,
        keysOnly,
        countOnly,
        0,
        0,
        0,
        0,
        0);
  }

  static Span spanOf(IndexDeclaration index) {
    return Span.prefix(ByteStrings.of(index.getPrefix()));
  }
}
