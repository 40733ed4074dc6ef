package io.concordkv.spring;

import io.concordkv.client.ClientOptions;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.event.AbstractLeaderEvent;

/// An application with all features, which keeps its events.
@EnableAutoConfiguration
final class TestApplication {
  final List<Set<String>> refreshes = new CopyOnWriteArrayList<>();
  final BlockingQueue<AbstractLeaderEvent> leaderEvents = new LinkedBlockingQueue<>();

  @EventListener
  void changed(EnvironmentChangeEvent event) {
    refreshes.add(event.getKeys());
  }

  @EventListener
  void led(AbstractLeaderEvent event) {
    leaderEvents.add(event);
  }

  static ConfigurableApplicationContext start(ClientOptions options, String... properties) {
    var common =
        Stream.of(
            "concord.endpoints=" + options.endpoints().getFirst(),
            "concord.keyspace=" + options.keyspace(),
            "concord.timeout=60",
            "concord.discovery.host=127.0.0.1",
            "spring.main.banner-mode=off",
            "logging.level.root=warn",
            "logging.level.org.springframework.boot.SpringApplication=off");
    return SpringApplication.run(
        TestApplication.class,
        Stream.concat(common, Stream.of(properties)).map("--"::concat).toArray(String[]::new));
  }

  static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().atMost(Duration.ofMinutes(1)).untilAsserted(assertion);
  }
}
