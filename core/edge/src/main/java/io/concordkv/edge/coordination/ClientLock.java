package io.concordkv.edge.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v3lockpb.LockResponse;
import io.grpc.Status;
import io.grpc.StatusException;

/// A lock that one client holds at a time.
public final class ClientLock {
  private static final Status EXPIRED = Status.UNKNOWN.withDescription("mutex: session is expired");

  private final CallerRequests requests;
  private final ByteString name;

  public ClientLock(CallerRequests requests, ByteString name) {
    this.requests = requests;
    this.name = name;
  }

  /// Waits until `lease` holds the lock, which then stays locked until its key is deleted or the
  /// lease ends. A lease that holds it already gets the same response again. If the wait fails, the
  /// key is deleted.
  ///
  /// @param lease the lease of the lock, or 0 for a new lease of 60 seconds
  public LockResponse lock(long lease) throws StatusException {
    var won = new CandidateWait(requests, name, lease).await(null, EXPIRED);
    return LockResponse.newBuilder().setKey(won.own().getKey()).setHeader(won.confirmed()).build();
  }

  /// Deletes the key of a lock. No key: nothing happens.
  public static ResponseHeader unlock(CallerRequests requests, ByteString key)
      throws StatusException {
    return requests.delete(key).getHeader();
  }
}
