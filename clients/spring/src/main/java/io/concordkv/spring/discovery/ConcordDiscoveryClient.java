package io.concordkv.spring.discovery;

import io.concordkv.client.ConcordClient;
import io.concordkv.client.LocalCopy;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.spring.support.FollowedKeys;
import io.concordkv.spring.support.KeyNames;
import io.concordkv.spring.support.RepeatedTask;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/// Responses from a local copy. During an outage, its instances stay as they are.

final class ConcordDiscoveryClient implements DiscoveryClient, FollowedKeys, AutoCloseable {
  private final ConcordClient client;
  private final String prefix;
  private final RepeatedTask opening;

  /// Null until the first read.
  private volatile @Nullable LocalCopy copy;

  /// The pairs of the copy in their order. Each one is decoded once.
  private volatile Map<KeyValue, Optional<ServiceInstance>> decoded = Map.of();

  private boolean closed;

  ConcordDiscoveryClient(ConcordClient client, String prefix) {
    this.client = client;
    this.prefix = KeyNames.folder(prefix);
    this.opening =
        new RepeatedTask(
            "discovery",
            () -> {
              open();
              new CountDownLatch(1).await();
            });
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
    open();
    return decoded.values().stream().flatMap(Optional::stream);
  }

  /// Concurrent callers may each open a copy. With a lock, their timeouts in an outage would add
  /// up.
  private void open() {
    if (copy == null) {
      var opened = client.watch().copy(prefix);
      if (!adopt(opened)) {
        opened.close();
      }
    }
  }

  /// The first copy stays: callers have seen it, and it may be the newer one.
  private synchronized boolean adopt(LocalCopy opened) {
    if (copy != null || closed) {
      return false;
    }
    opened.onChange(() -> decode(opened));
    decode(opened);
    copy = opened;
    return true;
  }

  private synchronized void decode(LocalCopy from) {
    var next = new LinkedHashMap<KeyValue, Optional<ServiceInstance>>();
    for (var pair : from.pairs()) {
      next.put(
          pair,
          decoded.containsKey(pair)
              ? decoded.get(pair)
              : Optional.ofNullable(
                  pair.getValue().isEmpty() ? null : StoredInstance.decode(pair)));
    }
    decoded = next;
  }

  /// Before the first read, lookups fail instead.
  @Override
  public Map<String, RuntimeException> staleCopies() {
    return Optional.ofNullable(copy)
        .flatMap(LocalCopy::staleness)
        .map(reason -> Map.of("discovery", reason))
        .orElse(Map.of());
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    opening.close();
    Optional.ofNullable(copy).ifPresent(LocalCopy::close);
  }
}
