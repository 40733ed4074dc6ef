package io.concordkv.spring.discovery;

import java.net.InetAddress;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.EventListener;

/// Registers this instance while it accepts traffic.

final class OwnRegistration {
  private final ApplicationContext context;
  private final ConcordServiceRegistry registry;
  private final ConcordDiscoveryProperties properties;
  private @Nullable Registration own;

  OwnRegistration(
      ApplicationContext context,
      ConcordServiceRegistry registry,
      ConcordDiscoveryProperties properties) {
    this.context = context;
    this.registry = registry;
    this.properties = properties;
  }

  @EventListener
  synchronized void follow(AvailabilityChangeEvent<ReadinessState> event) {
    boolean ready = event.getState() == ReadinessState.ACCEPTING_TRAFFIC;
    var environment = context.getEnvironment();
    int port =
        properties.port() != 0
            ? properties.port()
            : environment.getProperty("local.server.port", Integer.class, 0);
    if (own == null && ready && port > 0) {
      var service = environment.getProperty("spring.application.name", "application");
      own =
          new ConcordRegistration(
              service, host(), port, properties.secure(), properties.metadata());
    }
    if (own != null) {
      registry.setStatus(own, ready ? "UP" : "OUT_OF_SERVICE");
    }
  }

  private String host() {
    if (!properties.host().isBlank()) {
      return properties.host().strip();
    }
    var address = context.getEnvironment().getProperty("server.address", InetAddress.class);
    if (address == null || address.isAnyLocalAddress()) {
      address = context.getBean(InetUtils.class).findFirstNonLoopbackAddress();
    }
    return Objects.requireNonNull(address, "set concord.discovery.host").getHostAddress();
  }
}
