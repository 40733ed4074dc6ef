package io.concordkv.edge.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.Status;
import io.grpc.StatusException;
import org.jspecify.annotations.Nullable;

/// One call that waits until its key is the oldest of a lock or election.
///
/// 1. It reads its key. This request passes the admission of the keyspace, and has no effect.
/// 2. It writes the key, and waits for the result even if the caller leaves.
/// 3. It waits until all older keys are deleted, and checks that its own is unchanged.
/// 4. If it fails, it deletes the key, unless the key had won before the call.
///
/// A client may repeat a failed call with the same lease at another member, long before step 4
/// succeeds. So step 2 also writes an existing key, which keeps its place, and step 4 deletes only
/// the version that its own call has written.
///
/// Invariant: no failed call deletes a key with which another call has succeeded.
final class CandidateWait {
  /// @param entered the header of the request that found the key's place
  /// @param confirmed the header of the request that saw the key win
  record Won(KeyValue own, ResponseHeader entered, ResponseHeader confirmed) {}

  private record Place(KeyValue own, ResponseHeader header, boolean first) {}

  private final CallerRequests requests;
  private final CandidateRegistry registry;
  private final CandidateKeys candidates;
  private final long lease;
  private final ByteString key;

  /// The revision of the version that a failure must delete, or 0 if there is none.
  private long written;

  /// Whether a write may have been applied although it failed.
  private boolean inDoubt;

  /// @param lease the lease of the key, or 0 for a new lease
  CandidateWait(CallerRequests requests, ByteString name, long lease) throws StatusException {
    this.requests = requests;
    registry = requests.registry();
    registry.keyspace.checkName(name);
    candidates = new CandidateKeys(requests, name);
    this.lease = requests.leaseOrNew(lease);
    key = candidates.key(this.lease);
  }

  /// @param value the value of the key, or null if an existing key keeps its value
  /// @param expired the error if the key is deleted during the wait
  Won await(@Nullable ByteString value, Status expired) throws StatusException {
    try {
      var won = win(value, expired);
      requests.checkOpen();
      registry.won(won.own);
      return won;
    } catch (StatusException e) {
      if (written != 0 || inDoubt) {
        registry.remove(lease, requests.headerBytes() + 3L * key.size(), this::leave);
      }
      throw e;
    }
  }

  private Won win(@Nullable ByteString value, Status expired) throws StatusException {
    while (true) {
      var place = requests.repeat(() -> enter(value));
      if (place.first) {
        return new Won(place.own, place.header, place.header);
      }
      candidates.awaitOlder(place.own.getCreateRevision());
      var now = requests.repeat(this::readOwn);
      if (now.getKvsCount() == 0) {
        written = 0;
        throw expired.asException();
      } else if (now.getKvs(0).getModRevision() == written) {
        return new Won(place.own, place.header, now.getHeader());
      }
    }
  }

  private RangeResponse readOwn() throws StatusException {
    return requests.rangeOnce(RangeRequest.newBuilder().setKey(key).build());
  }

  private Place enter(@Nullable ByteString value) throws StatusException {
    while (true) {
      var read = readOwn();
      boolean exists = read.getKvsCount() > 0;
      var before = exists ? read.getKvs(0) : KeyValue.getDefaultInstance();
      var next = value == null ? before.getValue() : value;
      var request =
          TxnRequest.newBuilder()
              .addCompare(CandidateKeys.modifiedAt(key, before.getModRevision()))
              .addSuccess(CandidateKeys.put(key, next, lease))
              .addSuccess(CandidateKeys.get(candidates.winner().setKeysOnly(true)));
      // As in etcd, the repeated call of a winner adds no revision. It needs the same permissions.
      boolean repeated = exists && next.equals(before.getValue()) && registry.hasWon(before);
      if (repeated) {
        request.setCompare(0, CandidateKeys.modifiedAt(key, -1)).addFailure(CandidateKeys.get(key));
      }
      var response = write(request.build());
      var header = response.getHeader();
      if (response.getSucceeded()) {
        long created = exists ? before.getCreateRevision() : header.getRevision();
        boolean first =
            response.getResponses(1).getResponseRange().getKvs(0).getCreateRevision() == created;
        written = exists && first ? 0 : header.getRevision();
        inDoubt = false;
        var own = KeyValue.newBuilder().setKey(key).setCreateRevision(created).setLease(lease);
        return new Place(own.build(), exists ? read.getHeader() : header, first);
      } else if (repeated
          && response.getResponses(0).getResponseRange().getKvsList().contains(before)) {
        return new Place(before, header, true);
      }
    }
  }

  private TxnResponse write(TxnRequest request) throws StatusException {
    requests.checkOpen();
    try {
      return requests.afterEnd().txnOnce(request);
    } catch (StatusException e) {
      inDoubt |=
          switch (e.getStatus().getCode()) {
            case UNAVAILABLE, UNKNOWN, CANCELLED, DEADLINE_EXCEEDED, INTERNAL -> true;
            default -> false;
          };
      throw e;
    }
  }

  private void leave() throws StatusException {
    var cleanup = requests.afterEnd();
    if (written != 0) {
      try {
        var _ = cleanup.txnOnce(deletion(written).build());
      } catch (StatusException e) {
        switch (e.getStatus().getCode()) {
          // The caller's login or permission has ended since it wrote this version.
          case UNAUTHENTICATED, PERMISSION_DENIED, INVALID_ARGUMENT, FAILED_PRECONDITION ->
              registry.keyspace.deleteAsCluster(key, written);
          default -> throw e;
        }
      }
      written = 0;
    }
    if (inDoubt) {
      leaveIfWaiting(cleanup);
    }
  }

  /// The key may be that of a later call, so it is deleted only while an older key exists.
  private void leaveIfWaiting(CallerRequests cleanup) throws StatusException {
    // The first request deletes nothing. Unlike a read, it follows the failed write in the log.
    var request = deletion(-1);
    while (true) {
      request
          .addFailure(CandidateKeys.get(key))
          .addFailure(CandidateKeys.get(candidates.winner().setKeysOnly(true)));
      var response = cleanup.txnOnce(request.build());
      if (response.getSucceeded()
          || response.getResponses(0).getResponseRange().getKvsCount() == 0) {
        return;
      }
      var own = response.getResponses(0).getResponseRange().getKvs(0);
      var winner = response.getResponses(1).getResponseRange().getKvs(0);
      if (winner.getKey().equals(key)) {
        CandidateRegistry.abandon(lease, "another call may have won with it");
        return;
      }
      request =
          deletion(own.getModRevision())
              .addCompare(CandidateKeys.createdAt(winner.getKey(), winner.getCreateRevision()));
    }
  }

  private TxnRequest.Builder deletion(long modified) {
    return CandidateKeys.deletion(CandidateKeys.modifiedAt(key, modified));
  }
}
