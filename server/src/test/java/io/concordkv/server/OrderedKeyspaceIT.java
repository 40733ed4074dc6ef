package io.concordkv.server;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.concordkv.server.OrderedKeyspace.ALL;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.mvcc.watch.WatchOptions;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.WatchCancelRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchProgressRequest;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The etcd API on a keyspace with one order of revisions, through all of three members.
final class OrderedKeyspaceIT {
  /// Keys in several shards.
  private static final List<String> KEYS = IntStream.range(0, 12).mapToObj(i -> "k" + i).toList();

  private static final WatchRequest PROGRESS =
      WatchRequest.newBuilder()
          .setProgressRequest(WatchProgressRequest.getDefaultInstance())
          .build();

  @TempDir private static Path directory;
  private static List<LiveServer> servers;
  private static List<ManagedChannel> channels;
  private static int keyspaces;

  private OrderedKeyspace first;
  private OrderedKeyspace second;
  private OrderedKeyspace third;

  @BeforeAll
  static void start() {
    servers = LiveServer.three(directory, (_, _) -> false);
    servers.forEach(LiveServer::awaitFounding);
    channels =
        servers.stream()
            .map(each ->
                NettyChannelBuilder.forAddress("127.0.0.1", each.port())
                    .maxInboundMessageSize(16 << 20)
                    .usePlaintext()
                    .build())
            .toList();
  }

  @AfterAll
  static void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    servers.forEach(LiveServer::close);
  }

  @BeforeEach
  void createKeyspace() throws Exception {
    var name = "ordered-" + keyspaces++;
    first = OrderedKeyspace.create(servers.getFirst(), channels.getFirst(), name);
    second = OrderedKeyspace.at(channels.get(1), name);
    third = OrderedKeyspace.at(channels.get(2), name);
  }

  private static WatchCreateRequest.Builder from(long revision) {
    return WatchCreateRequest.newBuilder()
        .setKey(ALL.getKey())
        .setRangeEnd(ALL.getRangeEnd())
        .setStartRevision(revision);
  }

  /// A watch stream.
  private record Watches(BlockingClientCall<WatchRequest, WatchResponse> call)
      implements AutoCloseable {
    Watches(OrderedKeyspace keyspace) {
      this(WatchGrpc.newBlockingV2Stub(keyspace.channel()).watch());
    }

    void send(WatchRequest request) throws Exception {
      assertThat(call.write(request)).isTrue();
    }

    WatchResponse next() throws Exception {
      return call.read(30, SECONDS);
    }

    WatchResponse create(WatchCreateRequest.Builder request) throws Exception {
      send(WatchRequest.newBuilder().setCreateRequest(request).build());
      var response = next();
      assertThat(response.getCreated()).isTrue();
      return response;
    }

    /// Reads the events through `revision`, and checks that no response has part of a revision.
    List<KeyValue> through(long revision) throws Exception {
      var pairs = new ArrayList<KeyValue>();
      while (pairs.isEmpty() || pairs.getLast().getModRevision() < revision) {
        var events = next().getEventsList();
        if (!pairs.isEmpty()) {
          assertThat(events.getFirst().getKv().getModRevision())
              .isGreaterThan(pairs.getLast().getModRevision());
        }
        events.forEach(event -> pairs.add(event.getKv()));
      }
      assertThat(pairs).map(KeyValue::getModRevision).isSorted();
      return pairs;
    }

    /// Asks until the server responds: it ignores a request while a shard lags.
    WatchResponse progress() throws Exception {
      for (int attempt = 1; ; attempt++) {
        send(PROGRESS);
        try {
          return call.read(2, SECONDS);
        } catch (TimeoutException e) {
          assertThat(attempt).isLessThan(15);
        }
      }
    }

    @Override
    public void close() {
      call.cancel("done", null);
    }
  }

  /// Commits to all keys, beside puts of further keys through another member.
  private CompletableFuture<Void> write(int rounds) {
    return CompletableFuture.allOf(
        CompletableFuture.runAsync(
            () -> IntStream.range(0, rounds).forEach(i -> first.commit(KEYS, "v" + i)),
            Thread::startVirtualThread),
        CompletableFuture.runAsync(
            () -> IntStream.range(0, 2 * rounds).forEach(i -> second.put("k/" + i % 9, "v" + i)),
            Thread::startVirtualThread));
  }

  @Test
  void a_later_write_has_a_higher_revision_in_any_shard_and_through_any_member() {
    var members = List.of(first, second, third);

    var revisions =
        IntStream.range(0, 36).mapToObj(i -> members.get(i % 3).put("k" + i, "v")).toList();

    assertThat(revisions).isSorted().doesNotHaveDuplicates();
    assertThat(third.all(0).getHeader().getRevision()).isGreaterThanOrEqualTo(revisions.getLast());
    for (int i = 0; i < revisions.size(); i++) {
      assertThat(members.get(i % 3).all(revisions.get(i)).getCount()).isEqualTo(i + 1);
    }
  }

  @Test
  void a_range_sees_whole_transactions_and_its_revision_repeats_it() {
    first.commit(KEYS, "start");
    var writes = write(25);
    var seen = new HashMap<Long, List<KeyValue>>();

    do {
      var found = third.all(0);
      seen.put(found.getHeader().getRevision(), found.getKvsList());
    } while (!writes.isDone());

    writes.join();
    seen.forEach((revision, pairs) -> {
      var committed =
          pairs.stream().filter(pair -> KEYS.contains(pair.getKey().toStringUtf8())).toList();
      assertThat(committed).hasSameSizeAs(KEYS);
      assertThat(committed).map(KeyValue::getValue).containsOnly(committed.getFirst().getValue());
      assertThat(committed)
          .map(KeyValue::getModRevision)
          .containsOnly(committed.getFirst().getModRevision());
      assertThat(first.all(revision).getKvsList()).isEqualTo(pairs);
    });
  }

  @Test
  void filters_and_sorts_by_revision_compare_keys_of_all_shards() {
    var revisions = KEYS.reversed().stream().map(key -> first.put(key, "v")).toList();
    var byAge =
        ALL.toBuilder()
            .setSortTarget(RangeRequest.SortTarget.CREATE)
            .setSortOrder(RangeRequest.SortOrder.ASCEND);

    var found = second.kv().range(byAge.setMinModRevision(revisions.get(3)).setLimit(4).build());

    assertThat(found.getKvsList())
        .map(pair -> pair.getKey().toStringUtf8())
        .isEqualTo(KEYS.reversed().subList(3, 7));
    assertThat(found.getMore()).isTrue();
  }

  @Test
  void a_streamed_range_has_the_keys_of_its_revision() {
    first.commit(KEYS, "old");
    var old = first.all(0);
    first.commit(KEYS, "new");
    var pairs = new ArrayList<KeyValue>();

    second
        .kv()
        .rangeStream(ALL.toBuilder().setRevision(old.getHeader().getRevision()).build())
        .forEachRemaining(chunk -> pairs.addAll(chunk.getRangeResponse().getKvsList()));

    assertThat(pairs).isEqualTo(old.getKvsList());
  }

  @Test
  void a_compaction_holds_in_all_shards() throws Exception {
    var revisions = KEYS.stream().map(key -> first.put(key, "v")).toList();
    long middle = revisions.get(6);
    var compaction = CompactionRequest.newBuilder().setRevision(middle).build();

    var _ = second.kv().compact(compaction);

    assertThat(third.all(middle).getCount()).isEqualTo(7);
    for (var key : KEYS) {
      var past =
          RangeRequest.newBuilder().setKey(copyFromUtf8(key)).setRevision(middle - 1).build();
      assertThatThrownBy(() -> third.kv().range(past)).hasMessageContaining("has been compacted");
    }
    assertThatThrownBy(() -> first.kv().compact(compaction))
        .hasMessageContaining("has been compacted");
    try (var watches = new Watches(third)) {
      long id = watches.create(from(middle - 1)).getWatchId();
      var end = watches.next();
      assertThat(end.getCanceled()).isTrue();
      assertThat(end.getWatchId()).isEqualTo(id);
      assertThat(end.getCompactRevision()).isEqualTo(middle);
    }
  }

  @Test
  void a_revision_of_the_future_is_refused() {
    long future = first.put("k", "v") + 1_000_000;

    assertThatThrownBy(() -> second.all(future)).hasMessageContaining("future revision");
    assertThatThrownBy(
            () -> second.kv().compact(CompactionRequest.newBuilder().setRevision(future).build()))
        .hasMessageContaining("future revision");
    assertThat(second.all(0).getCount()).isEqualTo(1);
  }

  @Test
  void a_watch_continues_a_range_without_a_gap_and_resumes_at_any_revision() throws Exception {
    first.commit(KEYS, "start");
    var writes = write(25);
    var listed = third.all(0);
    List<KeyValue> events;
    long last;

    try (var watches = new Watches(third)) {
      var _ = watches.create(from(listed.getHeader().getRevision() + 1));
      writes.join();
      last = first.put("k0", "last");
      events = watches.through(last);
    }

    Map<Object, KeyValue> state = new HashMap<>();
    listed.getKvsList().forEach(pair -> state.put(pair.getKey(), pair));
    for (var event : events) {
      var before = state.put(event.getKey(), event);
      assertThat(event.getVersion()).isEqualTo(before == null ? 1 : before.getVersion() + 1);
    }
    assertThat(state.values()).containsExactlyInAnyOrderElementsOf(first.all(0).getKvsList());
    long middle = events.get(events.size() / 2).getModRevision();
    try (var watches = new Watches(second)) {
      var _ = watches.create(from(middle));
      assertThat(watches.through(last))
          .isEqualTo(events.stream().filter(event -> event.getModRevision() >= middle).toList());
    }
  }

  @Test
  void an_event_arrives_while_the_other_shards_are_idle() throws Exception {
    try (var watches = new Watches(second)) {
      var _ = watches.create(from(0));

      for (var key : KEYS) {
        long revision = first.put(key, "v");
        assertThat(watches.through(revision))
            .map(KeyValue::getModRevision)
            .containsExactly(revision);
      }
    }
  }

  @Test
  void progress_covers_each_finished_write_and_follows_its_events() throws Exception {
    try (var watches = new Watches(second)) {
      var _ = watches.create(from(0));
      var _ = watches.through(first.put("k1", "v"));
      long unwatched = first.put("other", "v");

      var progress = watches.progress();

      assertThat(progress.getWatchId()).isEqualTo(-1);
      assertThat(progress.getHeader().getRevision()).isGreaterThanOrEqualTo(unwatched);
    }
  }

  @Test
  void no_event_is_on_the_wrong_side_of_a_progress_notification() throws Exception {
    try (var watches = new Watches(third)) {
      var _ = watches.create(from(0));
      var _ = watches.create(from(0).setKey(copyFromUtf8("k1")).clearRangeEnd());
      var last = write(30).thenApply(_ -> first.put("k0", "last"));
      long progress = 0;
      long newestEvent = 0;

      while (!last.isDone() || progress < last.join()) {
        var response = watches.progress();
        for (; response.getEventsCount() > 0; response = watches.progress()) {
          assertThat(response.getEvents(0).getKv().getModRevision()).isGreaterThan(progress);
          newestEvent =
              Math.max(newestEvent, response.getEventsList().getLast().getKv().getModRevision());
        }
        progress = response.getHeader().getRevision();
        assertThat(progress).isGreaterThanOrEqualTo(newestEvent);
      }

      assertThat(newestEvent).isEqualTo(last.join());
    }
  }

  @Test
  void periodic_notifications_follow_the_writes_of_other_keys(@TempDir Path own) throws Exception {
    var watch = WatchOptions.DEFAULT.withProgressInterval(Duration.ofMillis(100));
    try (var server =
        LiveServer.open(own, NodeConfig.DEFAULT.toBuilder().watch(watch).build(), same -> same)) {
      var channel = TenantCalls.channelTo(server.port()).build();
      var keyspace = OrderedKeyspace.create(server, channel, "notified");
      try (var watches = new Watches(keyspace)) {
        long id = watches.create(from(0).setProgressNotify(true).setWatchId(3)).getWatchId();

        for (var key : KEYS.subList(0, 4)) {
          long unwatched = keyspace.put("other/" + key, "v");
          for (long reached = 0, count = 0; reached < unwatched; count++) {
            assertThat(count).isLessThan(200);
            var notification = watches.next();
            assertThat(notification.getWatchId()).isEqualTo(id);
            assertThat(notification.getEventsCount()).isZero();
            reached = notification.getHeader().getRevision();
          }
        }
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void a_history_beyond_the_memory_of_a_watch_arrives_whole() throws Exception {
    var large = "x".repeat(100_000);
    var revisions =
        IntStream.range(0, 90).mapToObj(i -> first.put(KEYS.get(i / 8), large)).toList();

    try (var watches = new Watches(second)) {
      var _ = watches.create(from(1));

      assertThat(watches.through(revisions.getLast()))
          .map(KeyValue::getModRevision)
          .isEqualTo(revisions);
    }
  }

  @Test
  void a_large_revision_comes_in_fragments_if_the_client_allows_it() throws Exception {
    var large = "x".repeat(110_000);
    first.commit(KEYS, large);
    try (var watches = new Watches(second)) {
      var _ = watches.create(from(0).setFragment(true).setPrevKv(true));
      first.commit(KEYS, large);

      var fragments = new ArrayList<>(List.of(watches.next()));
      while (fragments.getLast().getFragment()) {
        fragments.add(watches.next());
      }

      assertThat(fragments.size()).isGreaterThan(1);
      assertThat(fragments.stream().mapToInt(WatchResponse::getEventsCount).sum())
          .isEqualTo(KEYS.size());
    }
  }

  @Test
  void a_cancelled_watch_is_silent_and_frees_its_id() throws Exception {
    try (var watches = new Watches(second)) {
      var _ = watches.create(from(0).setWatchId(7));
      assertThat(watches.create(from(0).setWatchId(7)).getCancelReason()).contains("duplicate");

      watches.send(
          WatchRequest.newBuilder()
              .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(7))
              .build());

      assertThat(watches.next().getCanceled()).isTrue();
      var _ = first.put("k1", "unseen");
      assertThat(watches.create(from(0).setWatchId(7)).getCanceled()).isFalse();
      long revision = first.put("k2", "seen");
      assertThat(watches.through(revision)).map(KeyValue::getModRevision).containsExactly(revision);
    }
  }

  @Test
  void a_watch_of_the_future_starts_there() throws Exception {
    long start = first.put("k", "v") + 10;
    try (var watches = new Watches(second)) {
      var _ = watches.create(from(start));
      watches.send(PROGRESS);
      assertThatThrownBy(() -> watches.call().read(100, MILLISECONDS))
          .isInstanceOf(TimeoutException.class);

      var revisions = KEYS.stream().map(key -> first.put(key, "v")).toList();

      assertThat(watches.through(revisions.getLast()))
          .map(KeyValue::getModRevision)
          .isEqualTo(revisions.stream().filter(each -> each >= start).toList());
    }
  }
}
