package io.concordkv.spring.discovery;

import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.spring.support.KeyNames;
import io.concordkv.spring.support.RepeatedTask;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/// Answers from a local list that a watch updates. During an outage, the list stays as it is.

final class ConcordDiscoveryClient implements DiscoveryClient, AutoCloseable {
  private final ConcordClient client;
  private final String prefix;
  private final RepeatedTask follower;

  /// By their keys; null until the first read.
  private final AtomicReference<@Nullable Map<String, ServiceInstance>> known =
      new AtomicReference<>();

  ConcordDiscoveryClient(ConcordClient client, String prefix) {
    this.client = client;
    this.prefix = KeyNames.folder(prefix);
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
    if (now == null) {
      now = read(client.kv().scanPrefix(prefix));
      known.compareAndSet(null, now);
    }
    return now.values().stream();
  }

  private void follow() throws InterruptedException {
    var scan = client.kv().scanPrefix(prefix);
    var instances = read(scan);
    known.set(instances);
    try (var watcher = client.watch().after(scan)) {
      while (true) {
        watcher.next().getEventsList().forEach(event -> apply(instances, event.getKv()));
      }
    }
  }

  private static Map<String, ServiceInstance> read(KeyScan scan) {
    var instances = new ConcurrentSkipListMap<String, ServiceInstance>();
    scan.forEach(pair -> apply(instances, pair));
    return instances;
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
