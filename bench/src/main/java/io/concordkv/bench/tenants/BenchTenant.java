package io.concordkv.bench.tenants;

import com.google.protobuf.ByteString;
import io.concordkv.bench.ClientChannels;
import io.concordkv.bench.ClientWatches;
import io.concordkv.bench.RawMethods;
import io.concordkv.client.internal.transaction.StoreTransactions;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.v1.AlterKeyspaceRequest;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.Write;
import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Collections;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/// A tenant: a keyspace and a prefix. An etcd ignores the keyspace, so its tenants share the store.
record BenchTenant(String name) {
  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("concord-keyspace", Metadata.ASCII_STRING_MARSHALLER);

  private static final int BATCH = 100;

  static BenchTenant create(ClientChannels channels, String name) {
    try {
      var request = CreateKeyspaceRequest.newBuilder().setName(name).build();
      var _ = KeyspacesGrpc.newBlockingStub(channels.get(0)).create(request);
    } catch (StatusRuntimeException refused) {
      if (refused.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        throw refused;
      }
    }
    return new BenchTenant(name);
  }

  Metadata headers() {
    var headers = new Metadata();
    headers.put(HEADER, name);
    return headers;
  }

  ByteString key(String folder, int number) {
    return ByteString.copyFromUtf8(name + "/" + folder + "/" + number);
  }

  PutRequest put(String folder, int number, int valueBytes) {
    var value = new byte[valueBytes];
    ThreadLocalRandom.current().nextBytes(value);
    return PutRequest.newBuilder()
        .setKey(key(folder, number))
        .setValue(ByteString.copyFrom(value))
        .build();
  }

  /// A transaction that puts the keys from `first` on.
  TxnRequest puts(String folder, int first, int count, int valueBytes) {
    var puts = TxnRequest.newBuilder();
    for (int i = first; i < first + count; i++) {
      puts.addSuccess(RequestOp.newBuilder().setRequestPut(put(folder, i, valueBytes)));
    }
    return puts.build();
  }

  void allowTransactions(ClientChannels channels) {
    var request = AlterKeyspaceRequest.newBuilder().setName(name);
    request.getSettingsBuilder().setTransactions(true);
    var _ = KeyspacesGrpc.newBlockingStub(channels.get(0)).alter(request.build());
  }

  /// A new commit that puts two keys.
  CommitRequest commit(String folder, int number) {
    return CommitRequest.newBuilder()
        .setIdempotencyKey(StoreTransactions.newKey())
        .addWrites(Write.newBuilder().setPut(put(folder, 2 * number, 16)))
        .addWrites(Write.newBuilder().setPut(put(folder, 2 * number + 1, 16)))
        .build();
  }

  RangeRequest list(String folder) {
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(name + "/" + folder + "/"))
        .setRangeEnd(ByteString.copyFromUtf8(name + "/" + folder + "0"))
        .build();
  }

  void fill(ClientChannels channels, String folder, int count, int valueBytes) {
    var keys = KVGrpc.newBlockingStub(channels.in(name, 0));
    for (int first = 0; first < count; first += BATCH) {
      var _ = keys.txn(puts(folder, first, Math.min(BATCH, count - first), valueBytes));
    }
  }

  /// Opens a stream that watches `folder` several times, and discards the events. It ends with its
  /// connection.
  void watch(ClientChannels channels, int connection, String folder, int watches) {
    var range = list(folder);
    var create =
        WatchCreateRequest.newBuilder().setKey(range.getKey()).setRangeEnd(range.getRangeEnd());
    ClientWatches.undecoded(() -> {}, _ -> {})
        .open(channels.in(name, connection), Collections.nCopies(watches, create.build()))
        .awaitCreated();
  }

  /// Sends one request, and passes its status to `ended`.
  void call(
      ClientChannels channels,
      int connection,
      MethodDescriptor<byte[], byte[]> method,
      byte[] request,
      Consumer<Status> ended) {
    var call = channels.get(connection).newCall(method, CallOptions.DEFAULT);
    RawMethods.send(call, headers(), request, ended);
  }
}
