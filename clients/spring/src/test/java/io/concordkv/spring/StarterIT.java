package io.concordkv.spring;

import static io.concordkv.spring.TestApplication.eventually;
import static io.concordkv.spring.TestApplication.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.junit.ConcordTest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.spring.coordination.ConcordLeaders;
import io.concordkv.spring.coordination.ConcordLockRegistry;
import java.math.BigDecimal;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.cache.support.SimpleValueWrapper;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;

@ConcordTest
@Timeout(180)
class StarterIT {
  record Price(long cents, Instant since, Map<Long, String> shops) {}

  @Test
  void a_lock_is_reentrant_and_reports_its_loss(ConcordClient client) throws Exception {
    var registry = new ConcordLockRegistry(client, "locks", Duration.ofSeconds(6));
    var below = registry.obtain("a/b");
    var lock = registry.obtain("a");
    assertThat(below.tryLock() && lock.tryLock()).isTrue();
    assertThat(registry.executeLocked("a", lock::fencingToken)).isGreaterThan(below.fencingToken());
    assertThat(CompletableFuture.supplyAsync(lock::tryLock).join()).isFalse();
    Thread.currentThread().interrupt();
    below.unlock();
    assertThatThrownBy(below::lockInterruptibly).isInstanceOf(InterruptedException.class);
    assertThatThrownBy(below::unlock).isInstanceOf(IllegalMonitorStateException.class);

    revoke(client, "locks/");
    Awaitility.await().forever().pollInSameThread().until(() -> !lock.held());
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThat(registry.executeLocked("a", lock::held)).isTrue();
  }

  @Test
  void a_leader_is_revoked_before_the_next_one_leads(ClientOptions options, ConcordClient client)
      throws Exception {
    String[] properties = {"concord.leader.roles=jobs", "concord.leader.ttl=1m"};
    try (var first = start(options, properties)) {
      var events = first.getBean(TestApplication.class).leaderEvents;
      var term = events.take().getContext();
      try (var second = start(options, properties)) {
        eventually(() -> assertThat(client.kv().scanPrefix("leaders/jobs/")).hasSize(2));
        assertThat(second.getBean(ConcordLeaders.class).isLeader("jobs")).isFalse();
        term.yield();
        assertThat(second.getBean(TestApplication.class).leaderEvents.take())
            .isInstanceOf(OnGrantedEvent.class);
        assertThat(events.poll()).isInstanceOf(OnRevokedEvent.class);
      }
      assertThat(events.take()).isInstanceOf(OnGrantedEvent.class);
      assertThat(first.getBean(ConcordLeaders.class).isLeader("jobs")).isTrue();
      assertThat(term.isLeader()).isFalse();
    }
    assertThat(client.kv().scanPrefix("leaders/")).isEmpty();
  }

  @Test
  @ConcordTest(shards = 2)
  void an_instance_is_registered_while_it_is_ready(ClientOptions options, ConcordClient client) {
    client.lease().open(Duration.ofMinutes(1)).close(); // before the client knows of shards
    client.kv().put("services/broken", "{}");
    try (var application =
        start(
            options,
            "spring.application.name=shop",
            "concord.discovery.port=81",
            "concord.discovery.metadata.zone=a")) {
      var discovery = application.getBean(DiscoveryClient.class);
      eventually(() -> assertThat(discovery.getServices()).containsExactly("shop"));
      assertThat(discovery.getInstances("shop"))
          .singleElement()
          .returns(URI.create("http://127.0.0.1:81"), ServiceInstance::getUri)
          .returns(Map.of("zone", "a"), ServiceInstance::getMetadata);
      assertThat(application.getBean(ReactiveDiscoveryClient.class).getServices().blockFirst())
          .isEqualTo("shop");
      revoke(client, "services/shop/");
      eventually(() -> assertThat(client.kv().scanPrefix("services/shop/")).hasSize(1));
      AvailabilityChangeEvent.publish(application, ReadinessState.REFUSING_TRAFFIC);
      assertThat(client.kv().scanPrefix("services/shop/")).isEmpty();
      eventually(() -> assertThat(discovery.getServices()).isEmpty());
    }
  }

  @Test
  void a_cache_returns_values_with_their_types(ClientOptions options, ConcordClient client) {
    try (var application =
        start(options, "concord.cache.enabled=true", "concord.cache.ttls.prices=1h")) {
      var cache =
          Objects.requireNonNull(application.getBean(CacheManager.class).getCache("prices"));
      var price = new Price(5, Instant.ofEpochMilli(7), Map.of(1L, "a"));
      var values =
          Arrays.asList(
              null,
              5L,
              "x",
              price,
              price.shops(),
              List.of(price),
              Stream.of(1L).toList(),
              Set.of(UUID.randomUUID()),
              Map.of("a", price),
              new byte[] {1},
              new String[] {"a"},
              new Price[] {price},
              new BigDecimal("1.50"),
              ZonedDateTime.parse("2024-01-05T10:00+01:00[Europe/Paris]"));
      for (int key = 0; key < values.size(); key++) {
        assertThat(cache.putIfAbsent(key, values.get(key))).isNull();
        assertThat(cache.<Object>get(key, () -> "miss")).isEqualTo(values.get(key));
      }
      assertThat(cache.putIfAbsent(1, 6L)).isEqualTo(new SimpleValueWrapper(5L));
      assertThat(Objects.requireNonNull(cache.retrieve(1)).join())
          .isEqualTo(new SimpleValueWrapper(5L));
      assertThat(revoke(client, "cache/prices/")).isEqualTo(3600);
      assertThat(cache.get(new SimpleKey("a, b", "c"), () -> 1)).isEqualTo(1);
      assertThat(cache.get(new SimpleKey("a", "b, c"), () -> 2)).isEqualTo(2);
      assertThat(cache.evictIfPresent(new SimpleKey("a", "b, c"))).isTrue();

      for (var pair : client.kv().scanPrefix("cache/prices/#")) {
        var header = pair.getValue().toStringUtf8().lines().findFirst().orElseThrow();
        client.kv().put(pair.getKey().toStringUtf8(), header + "\n[\"java.io.File\", \"a\"]");
      }
      assertThat(cache.get(new SimpleKey("a, b", "c"))).isNull();
      assertThatThrownBy(() -> cache.put(1, Path.of("a").toFile()))
          .hasMessageContaining("trusted-packages");
      cache.clear();
      assertThat(client.kv().scanPrefix("cache/")).isEmpty();
    }
  }

  /// Revokes the only lease below a prefix, and returns its time to live.
  private static long revoke(ConcordClient client, String prefix) {
    var leases =
        client.kv().scanPrefix(prefix).stream().map(KeyValue::getLease).distinct().toList();
    assertThat(leases).hasSize(1);
    long seconds = client.lease().timeToLive(leases.getFirst(), false).getGrantedTTL();
    client.lease().revoke(leases.getFirst());
    return seconds;
  }
}
