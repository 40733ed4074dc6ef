package io.concordkv.spring;

import io.concordkv.client.ClientOptions;
import java.time.Duration;
import java.util.LinkedHashMap;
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
import org.springframework.core.env.ConfigurableEnvironment;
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
    return SpringApplication.run(TestApplication.class, arguments(options, properties));
  }

  /// Returns the environment of an application without beans.
  static ConfigurableEnvironment configure(ClientOptions options, String... properties) {
    try (var application = SpringApplication.run(Object.class, arguments(options, properties))) {
      return application.getEnvironment();
    }
  }

  /// A property replaces the common one of the same name.
  private static String[] arguments(ClientOptions options, String... properties) {
    var common =
        Stream.of(
            "concord.endpoints=" + options.endpoints().getFirst(),
            "concord.timeout=60",
            "concord.discovery.host=127.0.0.1",
            "spring.main.banner-mode=off",
            "logging.level.root=warn",
            "logging.level.org.springframework.boot.SpringApplication=off");
    var keyspace = Stream.of(options.keyspace()).filter(name -> !name.isEmpty());
    var all = new LinkedHashMap<String, String>();
    Stream.of(common, keyspace.map("concord.keyspace="::concat), Stream.of(properties))
        .flatMap(each -> each)
        .forEach(property -> all.put(property.split("=")[0], "--" + property));
    return all.values().toArray(String[]::new);
  }

  static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().atMost(Duration.ofMinutes(1)).untilAsserted(assertion);
  }
}
