package io.concordkv.client.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Lease;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.util.concurrent.CompletableFuture;

/// The leadership of this client, until it resigns or loses its lease.
public final class Leadership implements AutoCloseable {
  private final ConcordClient client;
  private final QueuedCandidacy candidacy;
  private final Lease lease;

  Leadership(ConcordClient client, QueuedCandidacy candidacy, Lease lease) {
    this.client = client;
    this.candidacy = candidacy;
    this.lease = lease;
  }

  /// The key that holds the value of this leader.
  public String key() {
    return candidacy.key().toStringUtf8();
  }

  /// The fencing token: it is greater than that of each earlier leader.
  public long fencingToken() {
    return candidacy.createRevision();
  }

  /// Whether this client is certainly the leader. Once false, it stays false.
  public boolean held() {
    return lease.alive();
  }

  /// Completes with the reason when the leadership is lost; never if the leader resigns before.
  public CompletableFuture<Throwable> lost() {
    return lease.lost();
  }

  /// Replaces the value that observers see.
  ///
  /// @throws IllegalStateException if this client is no longer the leader
  public void proclaim(ByteString value) {
    var put = PutRequest.newBuilder().setKey(candidacy.key()).setValue(value).setLease(lease.id());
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
  @Override
  public void close() {
    lease.close();
  }
}
