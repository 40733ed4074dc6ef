package io.concordkv.server.rpc;

import com.google.protobuf.ByteString;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.LeaderRule;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.secure.PassedClient;
import io.concordkv.edge.sharded.ShardedRules;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Refuses the reads with which clients of 1.0.0 apply the revision of one shard to another. It
/// belongs to one shard. Any thread may call it.
///
/// Go's `Revision` counts the key `\0`, which is in an arbitrary shard. A watch of all keys sends
/// the same request when it reconnects, and ignores the revision. So only its use is refused.
///
/// Java's `transact(block)` reads all keys at the revision of its first read. That is right within
/// one shard, and the request does not show whether it is. So such a read is served if the keys are
/// certainly unchanged since that revision. Otherwise it fails as compacted, and the client runs
/// the block again. If the next run starts in this shard, its revision is known to be right. If
/// none does, the block spans shards, and finally fails with that reason.
///
/// In doubt, a read is served, so that a block within one shard never starves. So a block over
/// shards with similar revisions can still get a wrong result.
final class ForeignRevisions {
  /// The next revision is negative, too, so Go starts no watch from it.
  static final long NO_REVISION = -2;

  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[1]);

  private final String shard;
  private final BooleanSupplier hasSiblings;
  private final BlockReruns reruns;

  /// Executes a transaction that only reads.
  interface Reader {
    void read(TxnRequest request, Consumer<TxnResponse> done, Consumer<ConcordException> failed);
  }

  /// @param hasSiblings whether the keyspace has further shards
  ForeignRevisions(String shard, BooleanSupplier hasSiblings, BlockReruns reruns) {
    this.shard = shard;
    this.reruns = reruns;
    this.hasSiblings = hasSiblings;
  }

  /// Fails if the request reads at the result of Go's `Revision`.
  void check(RangeRequest request, UnaryCall<?> call) {
    if (request.getRevision() == NO_REVISION && isFrom("grpc-go", call)) {
      throw ShardedRules.refusal(
          "each shard has revisions of its own, so the keyspace has none. Use Snapshot, and scan"
              + " and watch from it");
    }
  }

  /// Whether the request may be that of Go's `Revision`. Its response gets [#NO_REVISION].
  boolean asksForRevision(RangeRequest request, UnaryCall<?> call) {
    return request.getCountOnly()
        && request.equals(RangeRequest.newBuilder().setKey(FIRST_KEY).setCountOnly(true).build())
        && isFrom("grpc-go", call);
  }

  /// Whether the request may be a read of Java's `transact(block)`. Later clients name themselves
  /// first in their user agent.
  boolean isBlockRead(TxnRequest request, UnaryCall<?> call) {
    return request.getCompareCount() == 0
        && request.getFailureCount() == 0
        && request.getSuccessCount() > 0
        && request.getSuccess(0).hasRequestRange()
        && request.equals(at(request, revision(request)))
        && isFrom("grpc-java", call);
  }

  /// Unlike etcd's clients, ours require a leader for each read.
  private boolean isFrom(String agent, UnaryCall<?> call) {
    return PassedClient.userAgentOf(call.serverCall()).startsWith(agent)
        && LeaderRule.askedFor(call.headers())
        && hasSiblings.getAsBoolean();
  }

  /// Completes a call for which [#isBlockRead] is true.
  void serve(TxnRequest request, UnaryCall<TxnResponse> call, Reader reader) {
    var client = new BlockReruns.Reader(shard, call.connection());
    long revision = revision(request);
    Consumer<ConcordException> fail = why -> call.fail(ErrorStatuses.of(why));
    if (revision <= 0 || reruns.mayHaveStartedAt(client, revision)) {
      reader.read(
          request,
          response -> {
            reruns.startedAt(client, revision > 0 ? revision : response.getHeader().getRevision());
            call.answer(response);
          },
          fail);
      return;
    }
    reader.read(
        request,
        past ->
            reader.read(
                at(request, 0),
                present -> {
                  if (isUnchanged(request, past, present)) {
                    call.answer(past);
                  } else {
                    fail.accept(miss(client));
                  }
                },
                fail),
        why ->
            fail.accept(
                switch (why.code()) {
                  case FUTURE_REVISION -> spansShards();
                  case COMPACTED -> miss(client);
                  default -> why;
                }));
  }

  private static long revision(TxnRequest request) {
    return request.getSuccess(0).getRequestRange().getRevision();
  }

  /// Returns plain reads of the ranges in `request`.
  private static TxnRequest at(TxnRequest request, long revision) {
    var reads = TxnRequest.newBuilder();
    for (var operation : request.getSuccessList()) {
      var range = operation.getRequestRange();
      reads.addSuccess(
          RequestOp.newBuilder()
              .setRequestRange(
                  RangeRequest.newBuilder()
                      .setKey(range.getKey())
                      .setRangeEnd(range.getRangeEnd())
                      .setRevision(revision)));
    }
    return reads.build();
  }

  /// Equal pairs prove nothing about a missing key, which may have existed in between.
  private static boolean isUnchanged(TxnRequest request, TxnResponse past, TxnResponse present) {
    return present.getHeader().getRevision() == revision(request)
        || (pairs(past).equals(pairs(present))
            && request.getSuccessList().stream()
                .allMatch(each -> each.getRequestRange().getRangeEnd().isEmpty())
            && past.getResponsesList().stream()
                .allMatch(each -> each.getResponseRange().getKvsCount() == 1));
  }

  private static List<?> pairs(TxnResponse response) {
    return response.getResponsesList().stream()
        .map(each -> each.getResponseRange().getKvsList())
        .toList();
  }

  private ConcordException miss(BlockReruns.Reader client) {
    return reruns.missed(client) ? spansShards() : new ConcordException(ErrorCode.COMPACTED);
  }

  private static ConcordException spansShards() {
    return ShardedRules.refusal(
        "this transaction reads one shard at the revision of another. Upgrade the Java client, or"
            + " use client.transact(block)");
  }
}
