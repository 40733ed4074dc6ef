package io.concordkv.spring.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.concordkv.client.ConcordClient;
import io.concordkv.junit.ConcordTest;
import java.time.Duration;
import java.util.concurrent.Phaser;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@ConcordTest
@Timeout(180)
class ConcordDiscoveryClientIT {
  @Test
  void a_slow_scan_of_the_follower_does_not_replace_a_newer_list(ConcordClient client) {
    var caller = Thread.currentThread();
    var steps = new Phaser(2);
    Runnable holdFollower =
        () -> {
          if (!Thread.currentThread().equals(caller)) {
            steps.arriveAndAwaitAdvance();
            steps.arriveAndAwaitAdvance();
          }
        };
    try (var discovery =
        new ConcordDiscoveryClient(
            () -> {
              var scan = client.kv().scanPrefix("services/");
              holdFollower.run();
              return scan;
            },
            scan -> {
              holdFollower.run();
              return client.watch().after(scan);
            })) {
      try {
        steps.arriveAndAwaitAdvance(); // the follower has an empty scan
        client.kv().put("services/shop/a", "{\"service\":\"shop\",\"host\":\"a\",\"port\":1}");
        assertThat(discovery.getServices()).containsExactly("shop");
        steps.arriveAndAwaitAdvance();
        steps.arriveAndAwaitAdvance(); // the follower has no watch yet
        assertThat(discovery.getServices()).containsExactly("shop");
      } finally {
        steps.forceTermination();
      }
      client.kv().delete("services/shop/a");
      await().atMost(Duration.ofMinutes(1)).until(() -> discovery.getServices().isEmpty());
    }
  }
}
