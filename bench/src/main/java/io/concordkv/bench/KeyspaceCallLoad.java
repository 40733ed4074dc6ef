package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Puts and gets of random keys in one keyspace. A failed call ends the benchmark.
///
/// @param members the number of members with replicas, which are also the client's endpoints
record KeyspaceCallLoad(
    String client,
    int members,
    int shards,
    Consumer<PutRequest> puts,
    Consumer<RangeRequest> gets) {
  private static final int KEYS = 2000;
  private static final int CALLS_PER_MEMBER = 64;
  private static final long CALL_SECONDS = 30;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

  /// With the Java client, which routes by shard.
  static KeyspaceCallLoad routed(ConcordClient client, int members, int shards) {
    return new KeyspaceCallLoad("Java", members, shards, client.kv()::put, client.kv()::range);
  }

  /// As etcd's client, which calls all endpoints in turn.
  static KeyspaceCallLoad unrouted(
      ClientChannels channels, String keyspace, int members, int shards) {
    var stubs =
        IntStream.range(0, members)
            .mapToObj(i -> KVGrpc.newBlockingStub(channels.in(keyspace, i)))
            .toList();
    var turn = new AtomicInteger();
    Supplier<KVGrpc.KVBlockingStub> next =
        () ->
            stubs
                .get(turn.getAndIncrement() % members)
                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
    return new KeyspaceCallLoad(
        "etcd",
        members,
        shards,
        request -> next.get().put(request),
        request -> next.get().range(request));
  }

  /// Returns the number of calls.
  long run(boolean writes, double seconds) {
    return ClosedLoop.runOrFail(
            CALLS_PER_MEMBER * members,
            seconds,
            _ -> {
              var key = ByteString.copyFromUtf8("key-" + ThreadLocalRandom.current().nextInt(KEYS));
              if (writes) {
                puts.accept(PutRequest.newBuilder().setKey(key).setValue(VALUE).build());
              } else {
                gets.accept(RangeRequest.newBuilder().setKey(key).build());
              }
            })
        .nanos()
        .size();
  }
}
