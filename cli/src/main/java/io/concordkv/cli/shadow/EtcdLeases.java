package io.concordkv.cli.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.cli.source.ConcurrentCalls;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.RevisionQueue;
import io.concordkv.client.ClientException;
import io.concordkv.client.Endpoint;
import io.concordkv.member.print.GoText;
import io.concordkv.shadow.ShadowDirection;
import io.concordkv.shadow.ShadowObstacle;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Gives an etcd that follows the keyspace the same leases.
final class EtcdLeases {
  /// The time for a lease that has ended in the keyspace before its keys were copied.
  private static final long ENDED_TTL_SECONDS = 60;

  /// Limit of the leases that are granted or revoked after one check of etcd.
  private static final int BATCH = 64;

  private final ShadowParts parts;
  private final EtcdCluster etcd;
  private final EtcdKeepAlive renewal;

  /// It also prevents the revocation of a lease that is just getting a key.
  private final EtcdWriteGuard guard;

  /// The leases in etcd. A wrong entry fails a transaction, which leads to a [#refresh].
  private final Set<Long> granted = ConcurrentHashMap.newKeySet();

  /// etcd's leader before a rollback, or null. Other members forward each renewal separately.
  private volatile @Nullable Endpoint leader;

  EtcdLeases(ShadowParts parts, EtcdKeepAlive renewal, EtcdWriteGuard guard) {
    this.renewal = renewal;
    this.parts = parts;
    this.guard = guard;
    etcd = parts.etcd();
  }

  /// Reads which leases etcd has. The caller holds the guard.
  void refresh() {
    granted.clear();
    granted.addAll(etcd.leases());
  }

  /// Grants the leases that `changes` need, and returns whether any was missing. The caller holds
  /// the guard.
  boolean prepare(List<RevisionQueue.Change> changes) throws InterruptedException {
    var missing =
        changes.stream()
            .flatMap(change -> change.events().stream())
            .map(event -> event.getKv().getLease())
            .filter(id -> id != 0 && !granted.contains(id))
            .distinct()
            .toList();
    ConcurrentCalls.forEach(
        missing,
        id -> {
          long ttl = parts.keyspace().leaseTtl(id);
          grant(id, ttl == 0 ? ENDED_TTL_SECONDS : ttl);
        });
    return !missing.isEmpty();
  }

  private void grant(long id, long ttlSeconds) {
    parts.epoch().requireCurrent();
    try {
      var _ = etcd.client().lease().grant(ttlSeconds, id);
    } catch (ClientException.Rejected rejected) {
      if (!rejected.errorName().equals("LEASE_EXISTS")) {
        throw rejected;
      }
    }
    granted.add(id);
    renewal.reschedule(id);
  }

  /// Revokes a lease with its keys, and returns the revision. The caller holds the guard.
  long revoke(long id) {
    parts.epoch().requireCurrent();
    granted.remove(id);
    return etcd.client().lease().revoke(id).getHeader().getRevision();
  }

  List<ByteString> keys(long id) {
    return etcd.client().lease().timeToLive(id, true).getKeysList();
  }

  /// Before a rollback, it also renews all leases, which tells their TTLs. The last renewal follows
  /// the closing of the keyspace, so no lease expires earlier than its client was promised.
  void align(ShadowDirection.Care care) throws InterruptedException {
    if (care == ShadowDirection.Care.FULL) {
      leader =
          etcd.statuses().entrySet().stream()
              .filter(
                  each -> each.getValue().getLeader() == each.getValue().getHeader().getMemberId())
              .map(Map.Entry::getKey)
              .findAny()
              .orElse(null);
    }
    boolean usual = care == ShadowDirection.Care.USUAL;
    if (!usual) {
      guard.run(parts.epoch()::requireCurrent);
    }
    var times = usual ? Map.<Long, Long>of() : renewal.renewAll(leader);
    var there = usual ? etcd.leases() : times.keySet();
    var here = parts.keyspace().leases();
    var wrong =
        there.stream()
            .filter(id -> {
              long wanted = here.getOrDefault(id, 0L);
              // etcd raises a time to its own minimum, which is a few seconds.
              long found = times.getOrDefault(id, wanted);
              return wanted == 0
                  || (found != wanted && (found < wanted || found > ENDED_TTL_SECONDS / 4));
            });
    change(wrong, id -> replace(id, here.getOrDefault(id, 0L), care));
    change(
        here.keySet().stream().filter(id -> !there.contains(id)),
        id -> grant(id, here.getOrDefault(id, ENDED_TTL_SECONDS)));
  }

  private void change(Stream<Long> ids, ConcurrentCalls.Call<Long> call)
      throws InterruptedException {
    for (var batch : ids.gather(Gatherers.windowFixed(BATCH)).toList()) {
      guard.run(() -> ConcurrentCalls.forEach(batch, call));
    }
  }

  /// Revokes a lease that has no keys, and grants it again unless `ttlSeconds` is 0.
  private void replace(long id, long ttlSeconds, ShadowDirection.Care care) {
    var state = etcd.client().lease().timeToLive(id, true);
    if (state.getKeysCount() == 0) {
      if (state.getGrantedTTL() > 0) {
        var _ = revoke(id);
      }
      if (ttlSeconds != 0) {
        grant(id, ttlSeconds);
      }
    } else if (care == ShadowDirection.Care.FINAL) {
      throw new ShadowObstacle(
          "the lease %s has a different TTL in etcd. Repeat the rollback when that lease has ended"
              .formatted(GoText.leaseId(id)));
    }
  }
}
