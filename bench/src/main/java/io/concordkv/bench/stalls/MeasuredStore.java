package io.concordkv.bench.stalls;

import com.google.protobuf.ByteString;
import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.ClientChannels;
import io.concordkv.bench.ClientWatches;
import io.concordkv.bench.ParallelTasks;
import io.concordkv.bench.RawMethods;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;

/// The cluster as the client of the long operations uses it: over connections of its own, apart
/// from those of the steady client.
final class MeasuredStore implements AutoCloseable {
  private static final int THREADS = 500;
  private static final int BATCH = 100;
  private static final long CALL_SECONDS = 300;

  /// So that a value is in the store and not only a key.
  private static final ByteString VALUE = ByteString.copyFromUtf8("sixteen bytes...");

  final BenchCluster cluster;

  /// The number of keys, leases or watches of a large operation.
  final int count;

  /// The time between the end of a preparation and the start of its operation.
  final long leadMillis;

  /// The sums of a full scan, as `concord du` prints them in JSON.
  String scannedUsage = "";

  private final ClientChannels channels;
  private long revisionBeforeFill;

  MeasuredStore(BenchCluster cluster, int count, long leadMillis) {
    this.leadMillis = leadMillis;
    this.cluster = cluster;
    this.count = count;
    channels = cluster.connect(1);
  }

  KVGrpc.KVBlockingStub keys() {
    return KVGrpc.newBlockingStub(channels.get(0))
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  LeaseGrpc.LeaseBlockingStub leases() {
    return LeaseGrpc.newBlockingStub(channels.get(0))
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  MaintenanceGrpc.MaintenanceBlockingStub maintenance(int node) {
    return MaintenanceGrpc.newBlockingStub(channels.get(node))
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  ClientChannels channels() {
    return channels;
  }

  /// Calls a method of the first node and drops its responses undecoded.
  void call(MethodDescriptor<?, ?> method, byte[] request) {
    var answers =
        ClientCalls.blockingServerStreamingCall(
            channels.get(0),
            RawMethods.of(method),
            CallOptions.DEFAULT.withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS),
            request);
    while (answers.hasNext()) {
      answers.next();
    }
  }

  static ByteString key(String prefix, int number) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, "%s/%07d", prefix, number));
  }

  /// The end of the range of all keys of [#key].
  static ByteString end(String prefix) {
    return ByteString.copyFromUtf8(prefix + "0");
  }

  static RangeRequest all(String prefix) {
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(prefix + "/"))
        .setRangeEnd(end(prefix))
        .build();
  }

  void fill(String prefix, int size) {
    fill(prefix, size, _ -> 0);
  }

  /// Puts keys in transactions.
  void fill(String prefix, int size, IntToLongFunction lease) {
    revisionBeforeFill = revision();
    forEach(
        (size + BATCH - 1) / BATCH,
        batch -> {
          var puts = TxnRequest.newBuilder();
          for (int i = batch * BATCH; i < Math.min(size, (batch + 1) * BATCH); i++) {
            puts.addSuccess(put(prefix, i, lease.applyAsLong(i)));
          }
          var _ = keys().txn(puts.build());
        });
  }

  static RequestOp put(String prefix, int number, long lease) {
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder().setKey(key(prefix, number)).setValue(VALUE).setLease(lease))
        .build();
  }

  /// Watches all keys with `prefix`, until this store is closed.
  void watchRange(String prefix) {
    var watch =
        WatchCreateRequest.newBuilder().setKey(all(prefix).getKey()).setRangeEnd(end(prefix));
    watch(List.of(watch.build()));
  }

  /// Creates a watch for each of the first `size` keys, from `revision` on, or from now on if that
  /// is 0.
  ClientWatches watchKeys(String prefix, int size, long revision) {
    var watch = WatchCreateRequest.newBuilder().setStartRevision(revision);
    return watch(
        IntStream.range(0, size).mapToObj(i -> watch.setKey(key(prefix, i)).build()).toList());
  }

  private ClientWatches watch(List<WatchCreateRequest> watches) {
    return ClientWatches.decoded(_ -> {}, _ -> {}).open(channels.get(0), watches).awaitCreated();
  }

  long grant(long id, long seconds) {
    return leases()
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(seconds).build())
        .getID();
  }

  long size(String prefix) {
    var counted = all(prefix).toBuilder().setCountOnly(true).setSerializable(true).build();
    return keys().range(counted).getCount();
  }

  /// The revision before the last call of [#fill].
  long revisionBeforeFill() {
    return revisionBeforeFill;
  }

  long revision() {
    return keys().range(RangeRequest.newBuilder().setKey(VALUE).build()).getHeader().getRevision();
  }

  /// Waits until all keys are gone, at most `seconds`.
  void awaitEmpty(String prefix, long seconds) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (size(prefix) > 0 && System.nanoTime() - deadline < 0) {
      BenchCluster.pause(100);
    }
  }

  /// Runs `task` with the numbers below `size` in [#THREADS] threads.
  void forEach(int size, IntConsumer task) {
    ParallelTasks.run(size, THREADS, task);
  }

  @Override
  public void close() {
    channels.close();
  }
}
