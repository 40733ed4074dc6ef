package io.concordkv.spring;

import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.spring.support.FollowedKeys;
import java.util.TreeMap;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/// Up while the cluster serves a linearizable read, and no local copy is stale.
final class ConcordHealthIndicator implements HealthIndicator {
  private final ConcordClient client;
  private final ObjectProvider<FollowedKeys> followers;

  ConcordHealthIndicator(ConcordClient client, ObjectProvider<FollowedKeys> followers) {
    this.client = client;
    this.followers = followers;
  }

  @Override
  public Health health() {
    var health = Health.up();
    try {
      var unused = client.kv().get("health");
    } catch (RuntimeException failure) {
      // A member checks the permission against the state that it reads, so it has a quorum.
      if (!(failure instanceof ClientException.Rejected refusal
          && "PERMISSION_DENIED".equals(refusal.errorName()))) {
        health.down(failure);
      }
    }
    var stale = new TreeMap<String, String>();
    followers.forEach(
        each -> each.staleCopies().forEach((name, reason) -> stale.put(name, reason.toString())));
    return (stale.isEmpty() ? health : health.down().withDetail("stale", stale)).build();
  }
}
