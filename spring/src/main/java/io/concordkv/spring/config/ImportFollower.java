package io.concordkv.spring.config;

import io.concordkv.client.ConcordClient;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.spring.support.RepeatedTask;
import java.util.List;
import org.springframework.cloud.endpoint.event.RefreshEvent;
import org.springframework.context.ConfigurableApplicationContext;

/// Refreshes the application when the keys of an import differ from its properties. It compares
/// states, so deletions, compactions and outages need no further care.

final class ImportFollower implements AutoCloseable {
  private final ConfigurableApplicationContext context;
  private final ImportedPrefix origin;
  private final ConcordClient client;
  private final RepeatedTask task;

  ImportFollower(ConfigurableApplicationContext context, ImportedPrefix origin) {
    this.context = context;
    this.origin = origin;
    this.client = origin.connector.open(List.of());
    this.task = new RepeatedTask("refresh of " + origin, this::follow);
  }

  private void follow() throws InterruptedException {
    var before = imported();
    var scan = client.kv().scanPrefix(origin.prefix);
    if (!scan.stream().toList().equals(before)) {
      context.publishEvent(new RefreshEvent(this, origin.prefix, "changed keys in " + origin));
      if (imported().equals(before)) {
        throw new IllegalStateException("the application has not read the new keys");
      }
    }
    try (var watcher = client.watch().after(scan)) {
      var unused = watcher.next();
    }
  }

  private List<KeyValue> imported() {
    var source = context.getEnvironment().getPropertySources().get(origin.toString());
    return source instanceof ImportedProperties properties ? properties.pairs : List.of();
  }

  @Override
  public void close() {
    task.close();
    client.close();
  }
}
