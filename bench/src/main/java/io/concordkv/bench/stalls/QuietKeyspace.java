package io.concordkv.bench.stalls;

import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/// A keyspace for the steady client, apart from the one with the load. An etcd refuses to create
/// one; its clients then share the store.
final class QuietKeyspace {
  private static final String NAME = "quiet";
  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("concord-keyspace", Metadata.ASCII_STRING_MARSHALLER);

  private QuietKeyspace() {}

  static void create(MeasuredStore store) {
    try {
      var request = CreateKeyspaceRequest.newBuilder().setName(NAME).build();
      var _ = KeyspacesGrpc.newBlockingStub(store.channels().get(0)).create(request);
    } catch (StatusRuntimeException refused) {
      if (refused.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        throw refused;
      }
    }
  }

  /// The header is unknown to etcd, which ignores it.
  static Metadata headers() {
    var headers = new Metadata();
    headers.put(HEADER, NAME);
    return headers;
  }
}
