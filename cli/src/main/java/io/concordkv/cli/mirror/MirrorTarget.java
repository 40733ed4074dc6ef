package io.concordkv.cli.mirror;

import com.google.protobuf.ByteString;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import java.time.Duration;

/// Writes pairs and deletions to the destination, in transactions of limited size.
final class MirrorTarget {
  /// Limit of the keys and values in a transaction, below that of a request to etcd (1.5 MiB).
  private static final int MAX_BYTES = 1 << 20;

  private static final Duration RETRY = Duration.ofMillis(500);

  /// Number of attempts of a transaction: about a minute.
  private static final int MAX_ATTEMPTS = 120;

  private final ConcordClient client;
  private final ByteString prefix;
  private final ByteString newPrefix;
  private final int maxOperations;
  private TxnRequest.Builder pending = TxnRequest.newBuilder();
  private int pendingBytes;
  private long written;

  /// @param prefix of all keys at the source, replaced by `newPrefix`
  MirrorTarget(ConcordClient client, ByteString prefix, ByteString newPrefix, int maxOperations) {
    this.client = client;
    this.prefix = prefix;
    this.newPrefix = newPrefix;
    this.maxOperations = maxOperations;
  }

  private ByteString renamed(ByteString key) {
    return newPrefix.concat(key.substring(prefix.size()));
  }

  void put(KeyValue pair) throws InterruptedException {
    var put = PutRequest.newBuilder().setKey(renamed(pair.getKey())).setValue(pair.getValue());
    add(RequestOp.newBuilder().setRequestPut(put).build());
  }

  void delete(ByteString key) throws InterruptedException {
    var delete = DeleteRangeRequest.newBuilder().setKey(renamed(key));
    add(RequestOp.newBuilder().setRequestDeleteRange(delete).build());
  }

  private void add(RequestOp operation) throws InterruptedException {
    int size = operation.getSerializedSize();
    if (pending.getSuccessCount() == maxOperations || pendingBytes + size > MAX_BYTES) {
      flush();
    }
    pending.addSuccess(operation);
    pendingBytes += size;
  }

  /// Writes all pending operations. They have the same effect when they are repeated, so an unknown
  /// outcome is no problem.
  void flush() throws InterruptedException {
    if (pending.getSuccessCount() == 0) {
      return;
    }
    var request = pending.build();
    for (int attempt = 1; ; attempt++) {
      try {
        var _ = client.kv().txn(request);
        break;
      } catch (ClientException.OutcomeUnknown | ClientException.Unreachable e) {
        if (attempt == MAX_ATTEMPTS) {
          throw e;
        }
        Thread.sleep(RETRY);
      } catch (ClientException.Rejected e) {
        if (e.errorName().equals("KEYSPACE_IS_SHARDED")) {
          throw new CommandFailure(
              ExitCode.ERROR,
              "the keyspace of the destination is sharded: add --max-txn-ops=1. The keys of a transaction then arrive one by one");
        }
        throw e;
      }
    }
    written += request.getSuccessCount();
    pending = TxnRequest.newBuilder();
    pendingBytes = 0;
  }

  /// Asks the destination for a response. It needs no permission.
  void probe() {
    var _ = client.kv().txn(TxnRequest.getDefaultInstance());
  }

  /// Number of written and deleted keys.
  long written() {
    return written;
  }
}
