package io.concordkv.cli.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.cli.source.RevisionQueue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.Compare.CompareResult;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/// Builds the transaction that repeats one revision of the keyspace in etcd.
final class EtcdTransaction {
  /// etcd's `--max-txn-ops` (128 by default) limits the sum of the list lengths along each path of
  /// nested transactions. Five levels of this length stay below it.
  private static final int MAX_OPERATIONS = 24;

  private EtcdTransaction() {}

  /// The conditions fail if etcd has `change` already, or lacks `previous`.
  ///
  /// @param previous the preceding revision, or null if etcd has confirmed it
  static TxnRequest of(
      RevisionQueue.Change change, Mutation writes, RevisionQueue.@Nullable Change previous) {
    var request = nest(ShadowCommand.operations(writes)).toBuilder();
    var first = change.events().getFirst();
    var key = first.getKv().getKey();
    request.addCompare(modRevision(key, CompareResult.LESS, change.revision()));
    request.addCompare(
        RevisionWrites.isDeletion(first)
            ? version(key, CompareResult.GREATER, 0)
            : version(key, CompareResult.EQUAL, first.getKv().getVersion() - 1));
    if (previous != null) {
      request.addCompare(lastEvent(previous, CompareResult.EQUAL, previous.revision()));
    }
    return request.build();
  }

  /// A condition that holds from `change` on, among revisions that do not both put and delete a
  /// key.
  static Compare hasApplied(RevisionQueue.Change change) {
    return lastEvent(change, CompareResult.GREATER, change.revision() - 1);
  }

  private static Compare lastEvent(
      RevisionQueue.Change change, CompareResult result, long revision) {
    var last = change.events().getLast();
    return RevisionWrites.isDeletion(last)
        ? version(last.getKv().getKey(), CompareResult.EQUAL, 0)
        : modRevision(last.getKv().getKey(), result, revision);
  }

  /// Splits long lists into nested transactions. A deletion that covers an earlier put also starts
  /// a new one, because etcd rejects both in one list.
  private static TxnRequest nest(List<Operation> operations) {
    List<TxnRequest> level = new ArrayList<>();
    var open = TxnRequest.newBuilder();
    var puts = new ArrayList<Bytes>();
    for (var operation : operations) {
      if (open.getSuccessCount() == MAX_OPERATIONS
          || (operation instanceof Operation.DeleteRange(var span, _)
              && puts.stream().anyMatch(span::contains))) {
        level.add(open.build());
        open.clear();
        puts.clear();
      }
      if (operation instanceof Operation.Put put) {
        puts.add(put.key());
        open.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(bytes(put.key()))
            .setValue(bytes(put.value()))
            .setIgnoreValue(put.ignoreValue())
            .setLease(put.lease());
      } else if (operation instanceof Operation.DeleteRange(var span, _)) {
        open.addSuccessBuilder()
            .getRequestDeleteRangeBuilder()
            .setKey(bytes(span.key()))
            .setRangeEnd(bytes(span.end()));
      }
    }
    level.add(open.build());
    while (level.size() > 1) {
      level =
          level.stream()
              .gather(Gatherers.windowFixed(MAX_OPERATIONS))
              .map(EtcdTransaction::parent)
              .toList();
    }
    return level.getFirst();
  }

  private static TxnRequest parent(List<TxnRequest> children) {
    var parent = TxnRequest.newBuilder();
    children.forEach(child -> parent.addSuccessBuilder().setRequestTxn(child));
    return parent.build();
  }

  private static Compare modRevision(ByteString key, CompareResult result, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.MOD)
        .setResult(result)
        .setModRevision(revision)
        .build();
  }

  private static Compare version(ByteString key, CompareResult result, long version) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.VERSION)
        .setResult(result)
        .setVersion(version)
        .build();
  }

  private static ByteString bytes(Bytes bytes) {
    return ByteString.copyFrom(bytes.toByteBuffer());
  }
}
