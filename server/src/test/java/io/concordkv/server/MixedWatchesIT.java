package io.concordkv.server;

import static io.concordkv.server.TenantCalls.channelTo;
import static io.concordkv.server.TenantCalls.with;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.watch.WatchOptions;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.etcdserverpb.WatchCancelRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.testkit.Gen;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Different watches of the same keys on two gRPC streams, while batches of writes are in flight
/// and other watches end. They share the encoding of events, yet each must get exactly its own.
final class MixedWatchesIT {
  /// Most previous values come from the disk, and larger responses are fragmented.
  private static final NodeConfig CONFIG =
      NodeConfig.builder()
          .mvcc(MvccOptions.DEFAULT.withRecentPairs(4))
          .watch(WatchOptions.DEFAULT.withMaxResponseBytes(2000))
          .build();

  private static final int KEYS = 8;

  @TempDir private static Path directory;
  private static LiveServer server;
  private static ManagedChannel channel;

  @BeforeAll
  static void start() {
    server = LiveServer.open(directory, CONFIG, UnaryOperator.identity());
    channel = channelTo(server.port()).maxInboundMessageSize(64 << 20).build();
    var _ =
        KeyspacesGrpc.newBlockingStub(channel)
            .create(CreateKeyspaceRequest.newBuilder().setName("sharded").setShards(2).build());
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    server.close();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static ByteString key(int number) {
    return bytes("k" + number);
  }

  /// The events that a watch has yet to receive, by key: shards have no common order.
  private record Expected(WatchCreateRequest request, Map<ByteString, ArrayDeque<Event>> events) {
    void add(Event event) {
      var key = event.getKv().getKey();
      var order = ByteString.unsignedLexicographicalComparator();
      boolean inRange =
          key.equals(request.getKey())
              || (order.compare(key, request.getKey()) > 0
                  && order.compare(key, request.getRangeEnd()) < 0);
      var filter =
          event.getType() == Event.EventType.PUT
              ? WatchCreateRequest.FilterType.NOPUT
              : WatchCreateRequest.FilterType.NODELETE;
      if (inRange && !request.getFiltersList().contains(filter)) {
        events
            .computeIfAbsent(key, _ -> new ArrayDeque<>())
            .add(request.getPrevKv() ? event : event.toBuilder().clearPrevKv().build());
      }
    }

    void receive(Event event) {
      var seen = event.toBuilder().setKv(content(event.getKv()));
      if (event.hasPrevKv()) {
        seen.setPrevKv(content(event.getPrevKv()));
      }
      assertThat(seen.build())
          .as("%s", request)
          .isEqualTo(events.getOrDefault(event.getKv().getKey(), new ArrayDeque<>()).poll());
      events.values().removeIf(ArrayDeque::isEmpty);
    }

    private static KeyValue content(KeyValue pair) {
      return KeyValue.newBuilder().setKey(pair.getKey()).setValue(pair.getValue()).build();
    }
  }

  private static final class Client {
    private final StreamResponses<WatchResponse> responses = new StreamResponses<>();
    private final StreamObserver<WatchRequest> requests;
    private final Map<Long, Expected> watches = new TreeMap<>();
    private int unconfirmed;

    Client(Channel to) {
      requests = WatchGrpc.newStub(to).watch(responses);
    }

    /// Creates the watch with this id if there is none, so the ids of cancelled watches are reused.
    void create(Gen gen, long id) {
      var request =
          WatchCreateRequest.newBuilder()
              .setWatchId(id)
              .setKey(key(gen.oneOf(0, 0, 2)))
              .setRangeEnd(gen.oneOf(key(KEYS), key(KEYS), key(5), ByteString.EMPTY))
              .setPrevKv(gen.flag())
              .setFragment(gen.flag());
      if (gen.oneIn(3)) {
        request.addFiltersValue(gen.below(2));
      }
      if (watches.putIfAbsent(id, new Expected(request.build(), new HashMap<>())) == null) {
        send(WatchRequest.newBuilder().setCreateRequest(request));
      }
    }

    void send(WatchRequest.Builder request) {
      unconfirmed++;
      requests.onNext(request.build());
    }

    void receiveAll() {
      while (unconfirmed > 0
          || watches.values().stream().anyMatch(each -> !each.events.isEmpty())) {
        var response = responses.next();
        var watch = Objects.requireNonNull(watches.get(response.getWatchId()), "the watch is open");
        assertThat(response.getCancelReason()).isEmpty();
        assertThat(!response.getFragment() || watch.request.getFragment()).isTrue();
        response.getEventsList().forEach(watch::receive);
        unconfirmed -= response.getCreated() || response.getCanceled() ? 1 : 0;
        if (response.getCanceled()) {
          watches.remove(response.getWatchId());
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "sharded"})
  void each_watch_gets_its_own_events(String keyspace) {
    var gen = new Gen(1);
    var to = with("concord-keyspace", keyspace, channel);
    var clients = List.of(new Client(to), new Client(to));
    var stored = new HashMap<ByteString, KeyValue>();
    for (int round = 0; round < 12; round++) {
      for (var client : clients) {
        LongStream.rangeClosed(1, 4).forEach(id -> client.create(gen, id));
        client.receiveAll();
      }
      var pending = new ArrayList<StreamResponses<TxnResponse>>();
      for (int i = 0; i < KEYS; i++) {
        var write = TxnRequest.newBuilder();
        var event = change(gen, key(i), stored, write.addSuccessBuilder());
        clients.forEach(client -> client.watches.values().forEach(watch -> watch.add(event)));
        pending.add(new StreamResponses<>());
        KVGrpc.newStub(to).txn(write.build(), pending.getLast());
      }
      pending.getFirst().next();
      clients.forEach(client ->
          client.send(
              WatchRequest.newBuilder()
                  .setCancelRequest(
                      WatchCancelRequest.newBuilder().setWatchId(gen.between(1, 4)))));
      pending.subList(1, KEYS).forEach(StreamResponses::next);
      clients.forEach(Client::receiveAll);
    }
  }

  /// Fills in a put or a deletion, applies it to the model, and returns its event.
  private static Event change(
      Gen gen, ByteString key, Map<ByteString, KeyValue> stored, RequestOp.Builder write) {
    var event = Event.newBuilder();
    var pair = event.getKvBuilder().setKey(key);
    Optional.ofNullable(stored.remove(key)).ifPresent(event::setPrevKv);
    if (event.hasPrevKv() && gen.oneIn(4)) {
      event.setType(Event.EventType.DELETE);
      write.getRequestDeleteRangeBuilder().setKey(key);
    } else {
      stored.put(
          key, pair.setValue(bytes(gen.below(1000) + "v".repeat(gen.oneOf(0, 900, 9000)))).build());
      write.getRequestPutBuilder().setKey(key).setValue(pair.getValue());
    }
    return event.build();
  }
}
