package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/// Many small stores with three replicas each: the keyspaces of one cluster, or one cluster for
/// each store.
final class SmallStores implements AutoCloseable {
  private static final long CALL_SECONDS = 60;

  private final int count;
  private final int clients;
  private final boolean keyspaces;
  private final List<BenchCluster> clusters = new ArrayList<>();
  private List<ClientChannels> channels = List.of();

  /// @param clients the number of stores that are called at a time
  /// @param keyspaces whether the stores are the keyspaces of one cluster
  SmallStores(int count, int clients, boolean keyspaces) {
    this.count = count;
    this.clients = clients;
    this.keyspaces = keyspaces;
  }

  /// Starts all processes with new data, and returns when they serve. Keyspaces do not exist yet.
  void start(Path binary) {
    var system = keyspaces ? "concordkv" : "etcd";
    for (int i = 0; i < (keyspaces ? 1 : count); i++) {
      var directory = BenchCluster.directory("stores").resolve(system + "-" + i);
      clusters.add(
          BenchCluster.launch(system, binary, directory, BenchCluster.NODES, ClusterAccess.OPEN));
    }
    connect();
  }

  private void connect() {
    clusters.forEach(BenchCluster::awaitHealthy);
    channels = clusters.stream().map(cluster -> cluster.connect(1)).toList();
  }

  List<Long> processIds() {
    return clusters.stream().flatMap(cluster -> cluster.processIds().stream()).toList();
  }

  void createKeyspaces() {
    forEach(number -> {
      var _ =
          KeyspacesGrpc.newBlockingStub(channels.getFirst().get(number))
              .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
              .create(CreateKeyspaceRequest.newBuilder().setName(name(number)).build());
    });
  }

  /// Puts `keys` keys into each store.
  void fill(int keys) {
    forEach(number ->
        IntStream.range(0, keys)
            .mapToObj(key -> ByteString.copyFromUtf8("key-" + key))
            .map(pair -> PutRequest.newBuilder().setKey(pair).setValue(pair).build())
            .forEach(put -> {
              var _ = store(number).put(put);
            }));
  }

  /// Returns when each store has responded to a linearizable read with its `keys` keys.
  void awaitAll(int keys) {
    forEach(number -> {
      long found = countKeys(number);
      if (found != keys) {
        throw new IllegalStateException(name(number) + " has " + found + " keys, not " + keys);
      }
    });
  }

  /// SIGKILL for all processes. Returns when new ones serve with the same data.
  void crash() {
    channels.forEach(ClientChannels::close);
    channels = List.of();
    clusters.forEach(BenchCluster::killAll);
    clusters.forEach(BenchCluster::restartAll);
    connect();
  }

  private long countKeys(int number) {
    var all =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("key-"))
            .setRangeEnd(ByteString.copyFromUtf8("key."))
            .setCountOnly(true)
            .build();
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(CALL_SECONDS);
    while (true) {
      try {
        return store(number).range(all).getCount();
      } catch (StatusRuntimeException notYet) {
        if (System.nanoTime() - deadline > 0) {
          throw notYet;
        }
        BenchCluster.pause(50);
      }
    }
  }

  private KVGrpc.KVBlockingStub store(int number) {
    var channel =
        keyspaces ? channels.getFirst().in(name(number), number) : channels.get(number).get(number);
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  private static String name(int number) {
    return "store-" + number;
  }

  private void forEach(IntConsumer task) {
    ParallelTasks.run(count, clients, task);
  }

  @Override
  public void close() {
    channels.forEach(ClientChannels::close);
    clusters.forEach(BenchCluster::killAll);
  }
}
