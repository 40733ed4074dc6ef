package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.LockResponse;
import io.concordkv.proto.v1.Priority;
import io.concordkv.proto.v1.ReadVersion;
import io.concordkv.proto.v1.ReleaseRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.TransactionRank;
import io.concordkv.proto.v1.Write;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The calls of clients that change two keyspaces. They are those of the Java client.
final class TransactionCalls {
  static final List<String> KEYSPACES = List.of("orders", "shipping");

  private static final long CALL_SECONDS = 30;
  private static final List<KeyRange> HOT = List.of(key("orders", "hot"), key("shipping", "hot"));

  private final ClientChannels channels;

  TransactionCalls(ClientChannels channels) {
    this.channels = channels;
  }

  static KeyRange key(String keyspace, String key) {
    return KeyRange.newBuilder().setKeyspace(keyspace).setKey(ByteString.copyFromUtf8(key)).build();
  }

  void createKeyspaces() {
    for (var name : KEYSPACES) {
      var settings = KeyspaceSettings.newBuilder().setTransactions(true);
      var _ =
          KeyspacesGrpc.newBlockingStub(channels.get(0))
              .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
              .create(
                  CreateKeyspaceRequest.newBuilder().setName(name).setSettings(settings).build());
    }
  }

  private StoreGrpc.StoreBlockingStub store(int client) {
    return StoreGrpc.newBlockingStub(channels.get(client))
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  void put(int client) {
    var pair = ByteString.copyFromUtf8("key-" + client);
    var _ =
        KVGrpc.newBlockingStub(channels.get(client))
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
            .put(PutRequest.newBuilder().setKey(pair).setValue(pair).build());
  }

  /// Writes two keys that no other client uses.
  void commit(int client, Priority priority, String... keyspaces) {
    var request = CommitRequest.newBuilder().setPriority(priority);
    for (int i = 0; i < keyspaces.length; i++) {
      request.addWrites(write(key(keyspaces[i], "key-" + client + "-" + i), i));
    }
    if (!commit(client, request, null)) {
      throw new IllegalStateException("a commit without conditions failed");
    }
  }

  private boolean commit(
      int client, CommitRequest.Builder request, @Nullable TransactionRank rank) {
    var key = new byte[16];
    ThreadLocalRandom.current().nextBytes(key);
    request.setIdempotencyKey(ByteString.copyFrom(key));
    if (rank != null) {
      request.setRank(rank);
    }
    return store(client).commit(request.build()).getCommitted();
  }

  private static Write write(KeyRange key, long value) {
    var put = PutRequest.newBuilder().setKey(key.getKey());
    return Write.newBuilder()
        .setKeyspace(key.getKeyspace())
        .setPut(put.setValue(ByteString.copyFromUtf8(Long.toString(value))))
        .build();
  }

  /// Adds 1 to two numbers that all clients change, as the Java client does after a conflict.
  void increment(int client) {
    TransactionRank rank = null;
    while (true) {
      LockResponse locked;
      try {
        locked = lock(client, rank, HOT, HOT);
      } catch (StatusRuntimeException refused) {
        if (refused.getStatus().getCode() != Status.Code.ABORTED) {
          throw refused;
        }
        continue;
      }
      rank = locked.getRank();
      var request = CommitRequest.newBuilder();
      for (int i = 0; i < HOT.size(); i++) {
        var pairs = locked.getResults(i).getPairsList();
        var version = ReadVersion.newBuilder().setRange(HOT.get(i)).setCount(pairs.size());
        long value = 0;
        if (!pairs.isEmpty()) {
          version.setRevision(pairs.getFirst().getModRevision());
          value = Long.parseLong(pairs.getFirst().getValue().toStringUtf8());
        }
        request.addValidate(version).addWrites(write(HOT.get(i), value + 1));
      }
      if (commit(client, request, rank)) {
        return;
      }
    }
  }

  /// Locks keys exclusively, and returns the values of `reads`.
  LockResponse lock(
      int client, @Nullable TransactionRank rank, List<KeyRange> keys, List<KeyRange> reads) {
    var request = LockRequest.newBuilder().addAllRanges(keys).setExclusive(true).addAllReads(reads);
    if (rank != null) {
      request.setRank(rank);
    }
    return store(client).lock(request.build());
  }

  void release(int client, TransactionRank... ranks) {
    Arrays.stream(ranks)
        .forEach(rank -> {
          var _ = store(client).release(ReleaseRequest.newBuilder().setRank(rank).build());
        });
  }
}
