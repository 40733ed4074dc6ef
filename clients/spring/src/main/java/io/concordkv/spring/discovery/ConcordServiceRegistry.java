package io.concordkv.spring.discovery;

import com.google.protobuf.ByteString;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.spring.support.KeyNames;
import io.concordkv.spring.support.RepeatedTask;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;

/// Keeps a key with a lease for each instance, and writes it again after its loss. This happens in
/// the background, so an application also starts during an outage.

public final class ConcordServiceRegistry implements ServiceRegistry<Registration> {
  private static final Duration LEASE_CHECK = Duration.ofSeconds(1);

  private final ConcordClient client;
  private final String prefix;
  private final Duration timeToLive;
  private final Map<String, RepeatedTask> keepers = new HashMap<>();

  /// Creates a registry that stores each instance as `service/host:port` under `prefix`.
  ///
  /// @param timeToLive the time after which a crashed instance is removed
  public ConcordServiceRegistry(ConcordClient client, String prefix, Duration timeToLive) {
    this.client = client;
    this.prefix = KeyNames.folder(prefix);
    this.timeToLive = timeToLive;
  }

  @Override
  public synchronized void register(@Nullable Registration instance) {
    var key = key(Objects.requireNonNull(instance));
    var value = StoredInstance.encode(instance);
    deregister(instance);
    keepers.put(key, new RepeatedTask("registration of " + key, () -> keep(key, value)));
  }

  private void keep(String key, ByteString value) throws InterruptedException {
    var lease = client.lease().open(timeToLive);
    try (var watcher = client.watch().key(key)) {
      client.kv().txn(new KvBatch().put(ByteString.copyFromUtf8(key), value, lease.id()));
      while (lease.alive()) {
        var changes = watcher.poll(LEASE_CHECK);
        if (changes != null
            && changes.getEventsList().stream()
                .anyMatch(event -> event.getType() == Event.EventType.DELETE)) {
          return;
        }
      }
    } finally {
      RepeatedTask.release(lease::close);
    }
  }

  @Override
  public synchronized void deregister(@Nullable Registration instance) {
    var keeper = instance == null ? null : keepers.remove(key(instance));
    if (keeper != null) {
      keeper.close();
    }
  }

  /// `UP` registers the instance, and each other status removes it.
  @Override
  public synchronized void setStatus(Registration instance, String status) {
    if (!status.equalsIgnoreCase("UP")) {
      deregister(instance);
    } else if (!keepers.containsKey(key(instance))) {
      register(instance);
    }
  }

  @Override
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // the signature is Spring's
  public synchronized <T> T getStatus(Registration instance) {
    return (T) (keepers.containsKey(key(instance)) ? "UP" : "OUT_OF_SERVICE");
  }

  @Override
  public synchronized void close() {
    keepers.values().forEach(RepeatedTask::close);
    keepers.clear();
  }

  private String key(Registration of) {
    return prefix + KeyNames.escape(of.getServiceId()) + "/" + of.getHost() + ":" + of.getPort();
  }
}
