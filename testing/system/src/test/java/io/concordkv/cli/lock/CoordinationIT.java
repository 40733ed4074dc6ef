package io.concordkv.cli.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.coordination.Elections;
import io.concordkv.client.coordination.HeldLock;
import io.concordkv.client.coordination.Locks;
import io.concordkv.client.kv.LockLostException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Locks and elections of the Java client.
final class CoordinationIT {
  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(30);

  @RegisterExtension static final TestCluster NODE = TestCluster.of("coordination", 1);

  private static CompletableFuture<HeldLock> acquire(Locks locks, String name) {
    var lock = new CompletableFuture<HeldLock>();
    Thread.ofVirtual()
        .start(() -> {
          try {
            lock.complete(locks.acquire(name, TIME_TO_LIVE));
          } catch (InterruptedException e) {
            lock.completeExceptionally(e);
          }
        });
    return lock;
  }

  @Test
  void a_lock_has_one_holder_and_goes_to_the_next_in_the_queue() throws Exception {
    var locks = new Locks(NODE.client());
    var first = locks.acquire("jobs", TIME_TO_LIVE);
    assertThat(first.key()).matches("jobs/[0-9a-f]+");
    assertThat(NODE.client().kv().get(first.key())).isPresent();
    assertThat(locks.tryAcquire("jobs", TIME_TO_LIVE, Duration.ZERO)).isEmpty();

    var second = acquire(locks, "jobs");
    first.close();
    assertThat(first.held()).isFalse();
    try (var next = second.get(60, TimeUnit.SECONDS)) {
      assertThat(next.held()).isTrue();
      assertThat(next.fencingToken()).isGreaterThan(first.fencingToken());
    }
    assertThat(locks.tryAcquire("jobs", TIME_TO_LIVE, Duration.ZERO)).isPresent();
  }

  @Test
  void a_lock_is_lost_with_its_lease() throws Exception {
    var locks = new Locks(NODE.client());
    var lock = locks.acquire("lost", Duration.ofSeconds(3));
    NODE.client().lease().revoke(Long.parseLong(lock.key().substring("lost/".length()), 16));
    // The watch of the key or the next renewal notices it first.
    assertThat(lock.lost().get(60, TimeUnit.SECONDS))
        .hasMessageMatching(".*(the key lost/\\w+ was deleted|lease not found).*");
    assertThat(lock.held()).isFalse();
    assertThatThrownBy(lock::close).isInstanceOf(LockLostException.class);
    lock.close();
    locks.acquire("lost", TIME_TO_LIVE).close();
  }

  @Test
  void observers_see_each_leader_and_its_last_value() throws Exception {
    var elections = new Elections(NODE.client());
    assertThat(elections.leader("e")).isEmpty();
    try (var observer = elections.observe("e")) {
      try (var leader = elections.campaign("e", ByteString.copyFromUtf8("one"), TIME_TO_LIVE)) {
        assertThat(observer.next().getKv().getValue().toStringUtf8()).isEqualTo("one");
        leader.proclaim(ByteString.copyFromUtf8("two"));
        assertThat(observer.next().getKv().getValue().toStringUtf8()).isEqualTo("two");
        assertThat(elections.leader("e").orElseThrow().getKv().getKey().toStringUtf8())
            .isEqualTo(leader.key());
      }
      try (var _ = elections.campaign("e", ByteString.copyFromUtf8("three"), TIME_TO_LIVE)) {
        assertThat(observer.next().getKv().getValue().toStringUtf8()).isEqualTo("three");
      }
    }
  }
}
