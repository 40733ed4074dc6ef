package io.concordkv.spring;

import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.spring.support.FollowedKeys;
import io.concordkv.spring.support.RefusedTasks;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/// Up while the cluster serves a linearizable read, no local copy is stale, and no election is
/// refused.
final class ConcordHealthIndicator implements HealthIndicator {
  private final ConcordClient client;
  private final ObjectProvider<FollowedKeys> followers;
  private final ObjectProvider<RefusedTasks> tasks;

  ConcordHealthIndicator(
      ConcordClient client,
      ObjectProvider<FollowedKeys> followers,
      ObjectProvider<RefusedTasks> tasks) {
    this.client = client;
    this.followers = followers;
    this.tasks = tasks;
  }

  @Override
  public Health health() {
    var health = Health.up();
    try {
      var _ = client.kv().get("health");
    } catch (RuntimeException failure) {
      // A member checks the permission against the state that it reads, so it has a quorum.
      if (!(failure instanceof ClientException.Rejected refusal
          && "PERMISSION_DENIED".equals(refusal.errorName()))) {
        health.down(failure);
      }
    }
    report(health, "stale", followers.stream().map(FollowedKeys::staleCopies));
    report(health, "refused", tasks.stream().map(RefusedTasks::refusals));
    return health.build();
  }

  private static void report(
      Health.Builder health, String detail, Stream<Map<String, RuntimeException>> failures) {
    var reasons = new TreeMap<String, String>();
    failures.forEach(each -> each.forEach((name, reason) -> reasons.put(name, reason.toString())));
    if (!reasons.isEmpty()) {
      health.down().withDetail(detail, reasons);
    }
  }
}
