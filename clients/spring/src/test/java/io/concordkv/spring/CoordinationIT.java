package io.concordkv.spring;

import static io.concordkv.spring.TestApplication.eventually;
import static io.concordkv.spring.TestApplication.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.junit.ConcordTest;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.spring.coordination.ConcordLeaders;
import io.concordkv.spring.coordination.ConcordLockRegistry;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.integration.leader.AbstractCandidate;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;

@ConcordTest
@Timeout(180)
class CoordinationIT {
  private static boolean writes(ConcordClient client, Compare guard) {
    return client.kv().txn(new KvBatch().ifTrue(guard).put("guarded", "1")).getSucceeded();
  }

  @Test
  void a_lock_ends_with_its_key(ConcordClient client) {
    var lock = new ConcordLockRegistry(client, "locks", Duration.ofHours(1)).obtain("a");
    assertThat(lock.tryLock()).isTrue();
    assertThat(writes(client, lock.guard())).isTrue();
    client.kv().deletePrefix("locks/");
    assertThat(writes(client, lock.guard())).isFalse();
    Awaitility.await().forever().pollInSameThread().until(() -> !lock.held());
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);

    assertThat(lock.tryLock()).isTrue();
    client.kv().deletePrefix("locks/");
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
  }

  @Test
  void a_failed_try_writes_no_key(ConcordClient client) {
    var lock = new ConcordLockRegistry(client, "locks", Duration.ofHours(1)).obtain("a");
    assertThat(lock.tryLock()).isTrue();
    long revision = client.kv().scanPrefix("locks/").revision();
    assertThat(CompletableFuture.supplyAsync(lock::tryLock).join()).isFalse();
    assertThat(client.kv().scanPrefix("locks/").revision()).isEqualTo(revision);
    lock.unlock();
  }

  @Test
  void a_leadership_ends_with_its_key(ClientOptions options, ConcordClient client)
      throws InterruptedException {
    String[] properties = {"concord.leader.roles=boss", "concord.leader.ttl=1h"};
    try (var first = start(options, properties)) {
      var events = first.getBean(TestApplication.class).leaderEvents;
      var term = events.take().getContext();
      var leaders = first.getBean(ConcordLeaders.class);
      assertThat(writes(client, leaders.guard("boss").orElseThrow())).isTrue();
      var key = client.kv().scanPrefix("leaders/").iterator().next().getKey();
      try (var second = start(options, properties)) {
        eventually(() -> assertThat(client.kv().scanPrefix("leaders/")).hasSize(2));
        client.kv().delete(key);
        assertThat(writes(client, ConcordLeaders.guard(term))).isFalse();
        assertThat(events.take()).isInstanceOf(OnRevokedEvent.class);
        assertThat(second.getBean(TestApplication.class).leaderEvents.take())
            .isInstanceOf(OnGrantedEvent.class);
        assertThat(leaders.isLeader("boss")).isFalse();
        assertThat(leaders.guard("boss")).isEmpty();
      }
    }
  }

  @Test
  @ConcordTest(shards = 2)
  void a_refused_election_makes_the_application_unhealthy(ClientOptions options) {
    try (var application = start(options, "concord.leader.roles=boss")) {
      var indicator = application.getBean("concordHealthIndicator", HealthIndicator.class);
      eventually(() -> {
        var health = Objects.requireNonNull(indicator.health());
        assertThat(health.getStatus()).isEqualTo(Status.DOWN);
        assertThat(String.valueOf(health.getDetails().get("refused")))
            .contains("election of boss", "several shards");
      });
    }
  }

  /// Both callbacks fail in the first leadership.
  static final class BrokenCandidate extends AbstractCandidate {
    final BlockingQueue<String> calls = new LinkedBlockingQueue<>();
    private final AtomicInteger failures = new AtomicInteger(2);

    @Override
    public void onGranted(Context context) {
      call("granted");
    }

    @Override
    public void onRevoked(Context context) {
      call("revoked");
    }

    private void call(String name) {
      calls.add(name);
      if (failures.getAndDecrement() > 0) {
        throw new NoClassDefFoundError("planted in a test");
      }
    }
  }

  @Test
  void a_leader_resigns_after_an_error_and_campaigns_again(ClientOptions options)
      throws InterruptedException {
    try (var application =
        start(options, "spring.main.sources=" + BrokenCandidate.class.getName())) {
      var calls = application.getBean(BrokenCandidate.class).calls;
      assertThat(calls.take() + " " + calls.take() + " " + calls.take())
          .isEqualTo("granted revoked granted");
    }
  }
}
