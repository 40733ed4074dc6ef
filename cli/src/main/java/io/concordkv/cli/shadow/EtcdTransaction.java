package io.concordkv.cli.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.cli.source.RevisionQueue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.mvccpb.Event;
import org.jspecify.annotations.Nullable;

/// The transaction that repeats one revision of the keyspace in etcd. Its conditions fail if etcd
/// has that revision already, or lacks the previous one.
final class EtcdTransaction {
  private EtcdTransaction() {}

  /// @param afterKey a key that the previous revision has put; null: etcd has that revision
  static TxnRequest of(
      RevisionQueue.Change change, Mutation writes, @Nullable ByteString afterKey) {
    var request = TxnRequest.newBuilder();
    var first = change.events().getFirst();
    var key = first.getKv().getKey();
    request.addCompare(modRevision(key, Compare.CompareResult.LESS, change.revision()));
    var version = Compare.newBuilder().setKey(key).setTarget(Compare.CompareTarget.VERSION);
    request.addCompare(
        RevisionWrites.isDeletion(first)
            ? version.setResult(Compare.CompareResult.GREATER).setVersion(0)
            : version.setVersion(first.getKv().getVersion() - 1));
    if (afterKey != null) {
      request.addCompare(modRevision(afterKey, Compare.CompareResult.EQUAL, change.revision() - 1));
    }
    for (var operation : ShadowCommand.operations(writes)) {
      if (operation instanceof Operation.Put put) {
        request
            .addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(bytes(put.key()))
            .setValue(bytes(put.value()))
            .setLease(put.lease());
      } else if (operation instanceof Operation.DeleteRange(var span, _)) {
        request
            .addSuccessBuilder()
            .getRequestDeleteRangeBuilder()
            .setKey(bytes(span.key()))
            .setRangeEnd(bytes(span.end()));
      }
    }
    return request.build();
  }

  /// The key by which the next transaction can wait for `change`; null: it has no put at its end.
  static @Nullable ByteString witness(RevisionQueue.Change change) {
    Event last = change.events().getLast();
    return RevisionWrites.isDeletion(last) ? null : last.getKv().getKey();
  }

  private static Compare modRevision(ByteString key, Compare.CompareResult result, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.MOD)
        .setResult(result)
        .setModRevision(revision)
        .build();
  }

  private static ByteString bytes(Bytes bytes) {
    return ByteString.copyFrom(bytes.toByteBuffer());
  }
}
