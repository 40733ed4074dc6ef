package io.concordkv.cli.top;

import io.concordkv.client.inspection.InspectionClient;
import io.concordkv.member.print.JsonText;
import io.concordkv.proto.v1.EventsRequest;
import io.concordkv.proto.v1.EventsResponse;
import io.concordkv.proto.v1.HotKeysRequest;
import io.concordkv.proto.v1.HotKeysResponse;
import io.concordkv.proto.v1.MetricsRequest;
import io.concordkv.proto.v1.MetricsResponse;
import io.concordkv.proto.v1.SlowRequestsRequest;
import io.concordkv.proto.v1.SlowRequestsResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/// The responses for one screen.
///
/// @param metrics empty for another keyspace than the default one, as are `events`
record TopReading(
    String keyspace,
    MetricsResponse metrics,
    HotKeysResponse hot,
    SlowRequestsResponse slow,
    EventsResponse events) {
  static final HotKeysRequest HOT_KEYS = HotKeysRequest.newBuilder().setLimit(10).build();

  private static final int WINDOW_SECONDS = 3;
  private static final int ROWS = 5;

  /// Makes all calls at once: each takes a second while a member is silent.
  static TopReading of(InspectionClient client, String keyspace)
      throws InterruptedException, ExecutionException {
    boolean cluster = keyspace.equals("default");
    var load =
        MetricsRequest.newBuilder().setWindowSeconds(WINDOW_SECONDS).setMethods(true).build();
    var recent = EventsRequest.newBuilder().setLimit(ROWS).build();
    var metrics =
        start(() -> cluster ? client.metrics(load) : MetricsResponse.getDefaultInstance());
    var events = start(() -> cluster ? client.events(recent) : EventsResponse.getDefaultInstance());
    var hot = start(() -> client.hotKeys(HOT_KEYS));
    var slow =
        start(() -> client.slowRequests(SlowRequestsRequest.newBuilder().setLimit(ROWS).build()));
    return new TopReading(keyspace, metrics.get(), hot.get(), slow.get(), events.get());
  }

  private static <T> CompletableFuture<T> start(Supplier<T> call) {
    return CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
  }

  String json() {
    var json = new JsonText().open('{').name("keyspace").string(keyspace);
    json.name("metrics").message(metrics).name("hot_keys").message(hot);
    json.name("slow_requests").message(slow).name("events").message(events);
    return json.close('}').toString();
  }
}
