package io.concordkv.cli.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Watcher;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Writers, readers and watchers of a sharded keyspace: the Java client, and a plain client of etcd
/// that repeats no call. Any failed call fails [#check].
final class SplitLoad implements AutoCloseable {
  private static final PrefixRange WRITTEN = PrefixRange.of("app/w/");
  private static final int ACCOUNTS = 8;
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final ConcordClient client;
  private final String keyspace;
  private final Watcher watcher;
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final BlockingQueue<Object> etcdAnswers = new LinkedBlockingQueue<>();
  private final List<CompletableFuture<Void>> tasks = new ArrayList<>();
  private final AtomicInteger transfers = new AtomicInteger();
  private final AtomicLong slowestPutNanos = new AtomicLong();
  private volatile boolean stopped;

  SplitLoad(ConcordClient client, Channel etcd, String keyspace) throws InterruptedException {
    this.client = client;
    this.keyspace = keyspace;
    watcher = client.watch().after(client.kv().scanPrefix("app/w/"));
    watchAsEtcd(etcd);
    var kv = KVGrpc.newBlockingStub(etcd);
    repeat(i -> put("app/w/java" + i, key -> client.kv().put(key, "v")));
    repeat(i ->
        put(
            "app/w/etcd" + i,
            key ->
                assertThat(
                        kv.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build())
                            .hasHeader())
                    .isTrue()));
    repeat(this::transfer);
    repeat(_ -> {
      int least = acknowledged.size();
      assertThat(
              kv.range(
                      RangeRequest.newBuilder()
                          .setKey(WRITTEN.key())
                          .setRangeEnd(WRITTEN.end())
                          .setLimit(50)
                          .build())
                  .getCount())
          .isGreaterThanOrEqualTo(least);
      IntStream.range(0, 4).forEach(key -> client.kv().put("app/d/" + key, "v"));
      assertThat(client.kv().scanPrefix("app/d/")).hasSize(4);
      assertThat(client.kv().deletePrefix("app/d/").getDeleted()).isEqualTo(4);
    });
  }

  private void watchAsEtcd(Channel etcd) throws InterruptedException {
    var requests =
        WatchGrpc.newStub(etcd)
            .watch(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WatchResponse answer) {
                    etcdAnswers.add(answer);
                  }

                  @Override
                  public void onError(Throwable why) {
                    etcdAnswers.add(why);
                  }

                  @Override
                  public void onCompleted() {
                    etcdAnswers.add("the end");
                  }
                });
    requests.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder().setKey(WRITTEN.key()).setRangeEnd(WRITTEN.end()))
            .build());
    assertThat(((WatchResponse) etcdAnswers.take()).getCancelReason()).isEmpty();
  }

  private void repeat(IntConsumer step) {
    tasks.add(
        CompletableFuture.runAsync(
            () -> {
              for (int i = 0; !stopped; i++) {
                step.accept(i);
              }
            },
            Thread::startVirtualThread));
  }

  private void put(String key, Consumer<String> call) {
    long start = System.nanoTime();
    call.accept(key);
    slowestPutNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
    acknowledged.add(key);
  }

  /// Increments two accounts.
  private void transfer(int number) {
    client.transact(each -> {
      for (var key : List.of("app/a/" + number % ACCOUNTS, "app/a/" + (number + 3) % ACCOUNTS)) {
        each.in(keyspace)
            .put(key, String.valueOf(Long.parseLong(each.in(keyspace).get(key).orElse("0")) + 1));
      }
      return true;
    });
    transfers.incrementAndGet();
  }

  void awaitProgress() {
    int before = transfers.get();
    Eventually.holds(
        "the clients go on",
        PATIENCE,
        () -> transfers.get() > before + 1 || tasks.stream().anyMatch(CompletableFuture::isDone));
  }

  /// Ends the load, and checks all writes and events. Returns a summary.
  String check() throws Exception {
    stopped = true;
    tasks.forEach(CompletableFuture::join);
    var expected = acknowledged.stream().sorted().toList();
    assertThat(
            client.kv().scanPrefix("app/w/").stream()
                .map(pair -> pair.getKey().toStringUtf8())
                .toList())
        .isEqualTo(expected);
    assertThat(
            client.kv().scanPrefix("app/a/").stream()
                .map(KeyValue::getValue)
                .mapToLong(value -> Long.parseLong(value.toStringUtf8()))
                .sum())
        .isEqualTo(2L * transfers.get());
    assertThat(events(expected.size(), () -> watcher.poll(PATIENCE))).isEqualTo(expected);
    assertThat(
            events(expected.size(), () -> etcdAnswers.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS)))
        .isEqualTo(expected);
    return "%d puts, the slowest in %d ms; %d transactions"
        .formatted(expected.size(), slowestPutNanos.get() / 1_000_000, transfers.get());
  }

  /// The sorted keys of the next `count` events.
  static List<String> events(int count, Callable<@Nullable Object> answers) throws Exception {
    var keys = new ArrayList<String>();
    while (keys.size() < count) {
      var answer = answers.call();
      if (!(answer instanceof WatchResponse events) || events.getCanceled()) {
        throw new AssertionError("after " + keys.size() + " of " + count + " events: " + answer);
      }
      events.getEventsList().forEach(event -> keys.add(event.getKv().getKey().toStringUtf8()));
    }
    return keys.stream().sorted().toList();
  }

  @Override
  public void close() {
    stopped = true;
    watcher.close();
  }
}
