package io.concordkv.edge.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.mvcc.Span;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.mvccpb.Event.EventType;
import io.grpc.StatusException;

/// The keys of one lock or election: those below its name. The oldest key wins.
final class CandidateKeys {
  private static final ByteString SEPARATOR = ByteString.copyFromUtf8("/");

  private final CallerRequests requests;
  private final ByteString prefix;
  private final ByteString prefixEnd;

  CandidateKeys(CallerRequests requests, ByteString name) {
    this.requests = requests;
    prefix = name.concat(SEPARATOR);
    prefixEnd = ByteStrings.of(Span.prefix(ByteStrings.of(prefix)).end());
  }

  ByteString key(long lease) {
    return prefix.concat(ByteString.copyFromUtf8(Long.toHexString(lease)));
  }

  /// The request for the winner.
  RangeRequest.Builder winner() {
    return RangeRequest.newBuilder()
        .setKey(prefix)
        .setRangeEnd(prefixEnd)
        .setLimit(1)
        .setSortTarget(RangeRequest.SortTarget.CREATE)
        .setSortOrder(RangeRequest.SortOrder.ASCEND);
  }

  /// The request for all changes of candidates from `revision` on.
  WatchCreateRequest changes(long revision) {
    return WatchCreateRequest.newBuilder()
        .setKey(prefix)
        .setRangeEnd(prefixEnd)
        .setStartRevision(revision)
        .build();
  }

  /// Waits until no key is left that was created before `revision`. Only the deletion of the
  /// youngest of them wakes the caller: the others wait for older ones.
  void awaitOlder(long revision) throws StatusException {
    var youngest =
        winner().setSortOrder(RangeRequest.SortOrder.DESCEND).setMaxCreateRevision(revision - 1);
    while (true) {
      var found = requests.range(youngest.build());
      if (found.getKvsCount() == 0) {
        return;
      }
      awaitDeletion(found.getKvs(0).getKey(), found.getHeader().getRevision());
    }
  }

  private void awaitDeletion(ByteString key, long revision) throws StatusException {
    var watched = WatchCreateRequest.newBuilder().setKey(key).setStartRevision(revision).build();
    try (var events = requests.watch(watched)) {
      while (true) {
        var next = events.next();
        if (next.getEventsCount() == 0
            || next.getEventsList().stream()
                .anyMatch(event -> event.getType() == EventType.DELETE)) {
          return;
        }
      }
    }
  }

  static Compare modifiedAt(ByteString key, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.MOD)
        .setResult(Compare.CompareResult.EQUAL)
        .setModRevision(revision)
        .build();
  }

  static Compare createdAt(ByteString key, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.CREATE)
        .setResult(Compare.CompareResult.EQUAL)
        .setCreateRevision(revision)
        .build();
  }

  static RequestOp put(ByteString key, ByteString value, long lease) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease))
        .build();
  }

  /// Deletes the key of `condition` if that is true.
  static TxnRequest.Builder deletion(Compare condition) {
    var delete = DeleteRangeRequest.newBuilder().setKey(condition.getKey());
    return TxnRequest.newBuilder()
        .addCompare(condition)
        .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete));
  }

  static RequestOp get(ByteString key) {
    return get(RangeRequest.newBuilder().setKey(key));
  }

  static RequestOp get(RangeRequest.Builder request) {
    return RequestOp.newBuilder().setRequestRange(request).build();
  }
}
