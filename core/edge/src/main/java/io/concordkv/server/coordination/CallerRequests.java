package io.concordkv.server.coordination;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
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
import io.concordkv.server.local.CallGroup;
import io.concordkv.server.local.LocalMethods;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;

/// Sends requests to the services of this server in the name of a caller: with the metadata and the
/// connection of its call, so that its permissions and limits hold. The methods block, so use them
/// on a virtual thread.
public final class CallerRequests {
  /// Time that etcd's client library gives a lease by default.
  private static final int LEASE_SECONDS = 60;

  private final LocalMethods methods;
  private final Metadata headers;
  private final Attributes attributes;

  /// Without the deadline of the caller: the requests of [#afterEnd] run after it.
  private final CallGroup calls = new CallGroup(Context.ROOT);

  public CallerRequests(LocalMethods methods, Metadata headers, Attributes attributes) {
    this.methods = methods;
    this.headers = headers;
    this.attributes = attributes;
  }

  /// Ends the pending request, and lets all further ones fail with `why`. Any thread may call it.
  public void end(Status why) {
    calls.end(why);
  }

  /// Returns requests of the same caller that [#end] does not affect. They clean up after it.
  CallerRequests afterEnd() {
    return new CallerRequests(methods, headers, attributes);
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
    return call(KVGrpc.getDeleteRangeMethod(), DeleteRangeRequest.newBuilder().setKey(key).build());
  }

  /// Opens a watch stream. Close it before the next request.
  WatchedEvents watch(WatchCreateRequest request) throws StatusException {
    return new WatchedEvents(
        calls.open(methods, WatchGrpc.getWatchMethod(), headers, attributes, null), request);
  }

  private <Q extends MessageLite, A> A call(MethodDescriptor<Q, A> method, Q request)
      throws StatusException {
    try (var answers = calls.open(methods, method, headers, attributes, request)) {
      return answers.next(method);
    }
  }
}
