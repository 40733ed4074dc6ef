package io.concordkv.spring.discovery;

import io.concordkv.client.ConcordClient;
import io.concordkv.client.Watcher;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.spring.support.KeyNames;
import io.concordkv.spring.support.RepeatedTask;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/// Answers from a local list that a watch updates. During an outage, the list stays as it is. It
/// never returns to an older state.

final class ConcordDiscoveryClient implements DiscoveryClient, AutoCloseable {
  private final Supplier<KeyScan> scans;
  private final Function<KeyScan, Watcher> watches;
  private final RepeatedTask follower;

  /// Null until the first read.
  private final AtomicReference<@Nullable Listing> known = new AtomicReference<>();

  /// The instances by their keys, and the scan that they began with.
  private record Listing(KeyScan scan, Map<String, ServiceInstance> instances) {}

  ConcordDiscoveryClient(ConcordClient client, String prefix) {
    this(() -> client.kv().scanPrefix(KeyNames.folder(prefix)), client.watch()::after);
  }

  ConcordDiscoveryClient(Supplier<KeyScan> scans, Function<KeyScan, Watcher> watches) {
    this.scans = scans;
    this.watches = watches;
    this.follower = new RepeatedTask("discovery", this::follow);
  }

  @Override
  public String description() {
    return "ConcordKV";
  }

  @Override
  public List<ServiceInstance> getInstances(String service) {
    return instances().filter(each -> each.getServiceId().equalsIgnoreCase(service)).toList();
  }

  @Override
  public List<String> getServices() {
    return instances().map(ServiceInstance::getServiceId).distinct().toList();
  }

  private Stream<ServiceInstance> instances() {
    var now = known.get();
    return (now == null ? renew(null) : now).instances().values().stream();
  }

  private void follow() throws InterruptedException {
    var listing = renew(known.get());
    try (var watcher = watches.apply(listing.scan())) {
      while (true) {
        watcher.next().getEventsList().forEach(event -> apply(listing.instances(), event.getKv()));
      }
    }
  }

  /// Replaces `old` by a new scan. If another thread has replaced it in the meantime, its listing
  /// stays: callers have seen it, and it may be the newer one.
  private Listing renew(@Nullable Listing old) {
    var read = new Listing(scans.get(), new ConcurrentSkipListMap<>());
    read.scan().forEach(pair -> apply(read.instances(), pair));
    return known.compareAndSet(old, read) ? read : Objects.requireNonNull(known.get());
  }

  /// The pair of a deletion has no value.
  private static void apply(Map<String, ServiceInstance> instances, KeyValue pair) {
    instances.compute(
        pair.getKey().toStringUtf8(),
        (key, old) -> pair.getValue().isEmpty() ? null : StoredInstance.decode(pair));
  }

  @Override
  public void close() {
    follower.close();
  }
}
