package io.concordkv.cli.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.cli.print.GoText;
import io.concordkv.cli.source.ConcurrentCalls;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.RevisionQueue;
import io.concordkv.client.ClientException;
import io.concordkv.shadow.ShadowDirection;
import io.concordkv.shadow.ShadowObstacle;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/// Gives an etcd that follows the keyspace the same leases.
final class EtcdLeases {
  /// The time for a lease that has ended in the keyspace before its keys were copied.
  private static final long ENDED_TTL_SECONDS = 60;

  private final ShadowParts parts;
  private final EtcdCluster etcd;
  private final EtcdKeepAlive renewal;

  /// Held while keys are written, so that no lease is revoked that just gets a key.
  private final ReentrantLock writing;

  EtcdLeases(ShadowParts parts, EtcdKeepAlive renewal, ReentrantLock writing) {
    this.renewal = renewal;
    this.parts = parts;
    this.writing = writing;
    etcd = parts.etcd();
  }

  /// Grants the leases that `change` needs. The caller holds `writing`.
  void prepare(RevisionQueue.Change change) {
    for (var event : change.events()) {
      long id = event.getKv().getLease();
      if (id != 0 && !renewal.knows(id)) {
        long ttl = parts.keyspace().leaseTtl(id);
        grant(id, ttl == 0 ? ENDED_TTL_SECONDS : ttl);
      }
    }
  }

  private void grant(long id, long ttlSeconds) {
    parts.term().requireCurrent();
    try {
      var _ = etcd.client().lease().grant(ttlSeconds, id);
    } catch (ClientException.Rejected rejected) {
      if (!rejected.errorName().equals("LEASE_EXISTS")) {
        throw rejected;
      }
    }
    renewal.add(id);
  }

  /// Revokes a lease with its keys, and returns the revision. The caller holds `writing`.
  long revoke(long id) {
    parts.term().requireCurrent();
    renewal.remove(id);
    return etcd.client().lease().revoke(id).getHeader().getRevision();
  }

  List<ByteString> keys(long id) {
    return etcd.client().lease().timeToLive(id, true).getKeysList();
  }

  void align(ShadowDirection.Care care) throws InterruptedException {
    var there = etcd.leases();
    var here = parts.keyspace().leases();
    there.forEach(renewal::add);
    var times = care == ShadowDirection.Care.USUAL ? Map.<Long, Long>of() : etcd.leaseTtls(there);
    for (long id : there) {
      long wanted = here.getOrDefault(id, 0L);
      // etcd raises a time to its own minimum, which is a few seconds.
      long found = times.getOrDefault(id, wanted);
      if (wanted == 0 || (found != wanted && (found < wanted || found > ENDED_TTL_SECONDS / 4))) {
        if (revokeIfUnused(id)) {
          if (wanted != 0) {
            grant(id, wanted);
          }
        } else if (care == ShadowDirection.Care.FINAL) {
          throw new ShadowObstacle(
              "the lease %s has a different TTL in etcd. Repeat the switch when it has ended"
                  .formatted(GoText.leaseId(id)));
        }
      }
    }
    var missing = here.keySet().stream().filter(id -> !there.contains(id)).toList();
    ConcurrentCalls.forEach(missing, id -> grant(id, here.getOrDefault(id, ENDED_TTL_SECONDS)));
    if (care == ShadowDirection.Care.FINAL) {
      renewal.renewAll();
    }
  }

  private boolean revokeIfUnused(long id) throws InterruptedException {
    writing.lockInterruptibly();
    try {
      var state = etcd.client().lease().timeToLive(id, true);
      if (state.getKeysCount() == 0 && state.getGrantedTTL() > 0) {
        var _ = revoke(id);
      }
      return state.getKeysCount() == 0;
    } finally {
      writing.unlock();
    }
  }
}
