package io.concordkv.edge.coordination;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.local.AdmittedCalls;
import io.concordkv.edge.local.CallGroup;
import io.concordkv.edge.local.LocalAnswers;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeResponse;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import org.jspecify.annotations.Nullable;

/// Sends requests to the services of this server in the name of a caller: with the metadata and the
/// connection of its call, so that its permissions and limits hold. The methods block, so use them
/// on a virtual thread.
///
/// Overload may refuse the first request and the first watch. Later ones finish an admitted call:
/// they pass the rate limit, and are repeated if another limit refuses them. All requests follow a
/// replica that moves.
public final class CallerRequests {
  /// Time that etcd's client library gives a lease by default.
  private static final int LEASE_SECONDS = 60;

  /// The time for which a request looks for a replica.
  private static final long PATIENCE_MILLIS = 10_000;

  /// Requests that may run again.
  interface Attempt<A> {
    A run() throws StatusException;
  }

  private final CandidateRegistry registry;
  private final Metadata headers;
  private final Attributes attributes;
  private final CallGroup calls;

  // Only the thread of the requests uses these fields.
  private boolean admitted;

  /// Whether a watch of this caller has started at least once.
  private boolean watched;

  /// The pauses between failed watches. A successful start resets them.
  private RetryPauses watchPauses = new RetryPauses();

  /// @param context has the deadline of the caller
  public CallerRequests(
      CandidateRegistry registry, Metadata headers, Attributes attributes, Context context) {
    this.registry = registry;
    this.headers = headers;
    this.attributes = attributes;
    calls = new CallGroup(context);
  }

  CandidateRegistry registry() {
    return registry;
  }

  long headerBytes() {
    return KeyspaceMemory.bytes(headers);
  }

  /// Fails after [#end].
  void checkOpen() throws StatusException {
    if (calls.ended()) {
      throw ErrorStatuses.of(ErrorCode.CANCELED).asException();
    }
  }

  /// Ends the pending request, and lets all further ones fail with `why`. Any thread may call it.
  public void end(Status why) {
    calls.end(why);
  }

  /// Returns requests of the same caller that neither [#end] nor its deadline affects.
  CallerRequests afterEnd() {
    var next = new CallerRequests(registry, headers, attributes, Context.ROOT);
    next.admitted = admitted;
    return next;
  }

  /// Returns `lease`, or a new lease if it is 0.
  long leaseOrNew(long lease) throws StatusException {
    return lease != 0
        ? lease
        : call(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build())
            .getID();
  }

  RangeResponse range(RangeRequest request) throws StatusException {
    return call(KVGrpc.getRangeMethod(), request);
  }

  TxnResponse txn(TxnRequest request) throws StatusException {
    return call(KVGrpc.getTxnMethod(), request);
  }

  DeleteRangeResponse delete(ByteString key) throws StatusException {
    // A late first attempt could delete the key of the caller's next lock.
    return callOnce(
        KVGrpc.getDeleteRangeMethod(), DeleteRangeRequest.newBuilder().setKey(key).build());
  }

  /// Reads a range in a single attempt.
  RangeResponse rangeOnce(RangeRequest request) throws StatusException {
    return callOnce(KVGrpc.getRangeMethod(), request);
  }

  /// Runs a transaction in a single attempt.
  TxnResponse txnOnce(TxnRequest request) throws StatusException {
    return callOnce(KVGrpc.getTxnMethod(), request);
  }

  /// Opens a watch stream. Close it before the next request.
  WatchedEvents watch(WatchCreateRequest request) throws StatusException {
    return new WatchedEvents(this, repeat(() -> open(WatchGrpc.getWatchMethod(), null)), request);
  }

  void watchStarted() {
    watched = true;
    watchPauses = new RetryPauses();
  }

  /// Waits before the next watch, or throws `failure` if there is to be none.
  void watchFailed(StatusException failure) throws StatusException {
    pause(failure, watched, watchPauses);
  }

  /// Runs `attempt` again after the failures that the caller need not see.
  <A> A repeat(Attempt<A> attempt) throws StatusException {
    var pauses = new RetryPauses();
    while (true) {
      try {
        return attempt.run();
      } catch (StatusException e) {
        pause(e, admitted, pauses);
      }
    }
  }

  private void pause(StatusException failure, boolean outlastsOverload, RetryPauses pauses)
      throws StatusException {
    boolean again =
        switch (ErrorStatuses.codeOf(failure.getStatus())) {
          case TOO_MANY_REQUESTS -> outlastsOverload;
          case STOPPED, NO_REPLICA_HERE, LEADER_CHANGED -> pauses.totalMillis() < PATIENCE_MILLIS;
          case null, default -> false;
        };
    if (!again || calls.ended() || registry.keyspace.isStopping()) {
      throw failure;
    }
    pauses.await();
  }

  private <Q extends MessageLite, A> A call(MethodDescriptor<Q, A> method, Q request)
      throws StatusException {
    return repeat(() -> callOnce(method, request));
  }

  private <Q extends MessageLite, A> A callOnce(MethodDescriptor<Q, A> method, Q request)
      throws StatusException {
    try (var answers = open(method, request)) {
      var answer = answers.next(method);
      admitted = true;
      return answer;
    }
  }

  private LocalAnswers open(MethodDescriptor<?, ?> method, @Nullable MessageLite request)
      throws StatusException {
    var sent = new Metadata();
    sent.merge(headers);
    var methods = registry.keyspace.methods(sent);
    return calls.open(
        methods, method, sent, admitted ? AdmittedCalls.mark(attributes) : attributes, request);
  }
}
