package io.concordkv.edge.sharded;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.wire.ErrorStatuses;
import io.grpc.Metadata;
import io.grpc.ServerCall;

/// Creates the requests to the shards of a keyspace for each client call. Use it on the thread on
/// which the call has arrived.
public record ShardedCalls(KeyspaceMethods methods, String keyspace) {
  /// The requests end when the client ends the call.
  public ShardRequests of(UnaryCall<?> call) {
    var requests = new ShardRequests(methods, keyspace, call.headers(), call.attributes());
    call.whenCancelled(() -> requests.end(ErrorStatuses.of(ErrorCode.CANCELED)));
    return requests;
  }

  /// The stream must end the requests.
  public ShardRequests of(ServerCall<?, ?> call, Metadata headers) {
    return new ShardRequests(methods, keyspace, headers, call.getAttributes());
  }
}
