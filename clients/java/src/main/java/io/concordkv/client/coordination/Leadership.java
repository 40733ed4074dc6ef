package io.concordkv.client.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.Guarded;
import io.concordkv.client.kv.LockLostException;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.util.concurrent.CompletableFuture;

/// The leadership of this client, until it resigns or loses its lease or its key.
public final class Leadership implements Guarded, AutoCloseable {
  private final ConcordClient client;
  private final QueuedCandidacy candidacy;
  private final KeyOwnership ownership;

  Leadership(ConcordClient client, KeyOwnership ownership) {
    this.client = client;
    this.candidacy = ownership.candidacy();
    this.ownership = ownership;
  }

  /// The key that holds the value of this leader.
  public String key() {
    return candidacy.key().toStringUtf8();
  }

  /// The fencing token: it is greater than that of each earlier leader.
  public long fencingToken() {
    return candidacy.createRevision();
  }

  /// A condition for `KvBatch.ifTrue`, which holds only while this client is the leader.
  @Override
  public Compare guard() {
    return candidacy.isMine();
  }

  /// Whether this client is the leader. It becomes false before the lease can expire, and a moment
  /// after another program has deleted the key. Once false, it stays false.
  public boolean held() {
    return ownership.held();
  }

  /// Completes with the reason when the leadership is lost; never if the leader resigns before.
  public CompletableFuture<Throwable> lost() {
    return ownership.lost();
  }

  /// Replaces the value that observers see.
  ///
  /// @throws IllegalStateException if this client is no longer the leader
  public void proclaim(ByteString value) {
    var put =
        PutRequest.newBuilder()
            .setKey(candidacy.key())
            .setValue(value)
            .setLease(ownership.leaseId());
    var answer =
        client
            .kv()
            .txn(
                TxnRequest.newBuilder()
                    .addCompare(candidacy.isMine())
                    .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                    .build());
    if (!answer.getSucceeded()) {
      throw new IllegalStateException("another client leads " + key());
    }
  }

  /// Resigns. If no member is reachable, this fails, and the leadership ends when its lease
  /// expires.
  ///
  /// @throws LockLostException if the leadership was lost before. Only the first call reports that
  @Override
  public void close() {
    ownership.close();
  }
}
