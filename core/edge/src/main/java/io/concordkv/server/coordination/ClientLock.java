package io.concordkv.server.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.v3lockpb.LockResponse;
import io.grpc.Status;
import io.grpc.StatusException;

/// A lock that one client holds at a time.
public final class ClientLock {
  private static final Status EXPIRED = Status.UNKNOWN.withDescription("mutex: session is expired");

  private final CallerRequests requests;
  private final CandidateKeys candidates;

  public ClientLock(CallerRequests requests, ByteString name) {
    this.requests = requests;
    candidates = new CandidateKeys(requests, name);
  }

  /// Waits until `lease` holds the lock, which then stays locked until its key is deleted or the
  /// lease ends. A lease that holds it already gets the same answer again. If the wait fails, the
  /// key is deleted.
  ///
  /// @param lease 0: a new lease of 60 seconds
  public LockResponse lock(long lease) throws StatusException {
    long owner = requests.leaseOrNew(lease);
    var key = candidates.key(owner);
    var entered =
        requests.txn(
            TxnRequest.newBuilder()
                .addCompare(CandidateKeys.createdAt(key, 0))
                .addSuccess(CandidateKeys.put(key, ByteString.EMPTY, owner))
                .addSuccess(CandidateKeys.get(candidates.winner()))
                .addFailure(CandidateKeys.get(key))
                .addFailure(CandidateKeys.get(candidates.winner()))
                .build());
    long created =
        entered.getSucceeded()
            ? entered.getHeader().getRevision()
            : entered.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
    var winner = entered.getResponses(1).getResponseRange();
    var answer = LockResponse.newBuilder().setKey(key);
    if (winner.getKvsCount() == 0 || winner.getKvs(0).getCreateRevision() == created) {
      return answer.setHeader(entered.getHeader()).build();
    }
    try {
      candidates.awaitOlder(created);
      var own = requests.range(CandidateKeys.get(key).getRequestRange());
      if (own.getKvsCount() == 0) {
        throw EXPIRED.asException();
      }
      return answer.setHeader(own.getHeader()).build();
    } catch (StatusException e) {
      candidates.leave(key, created, e);
      throw e;
    }
  }

  /// Deletes the key of a lock. No key: nothing happens.
  public static ResponseHeader unlock(CallerRequests requests, ByteString key)
      throws StatusException {
    return requests.delete(key).getHeader();
  }
}
