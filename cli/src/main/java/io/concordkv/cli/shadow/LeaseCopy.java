package io.concordkv.cli.shadow;

import io.concordkv.cli.source.RevisionQueue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.shadow.ShadowDirection;
import io.concordkv.shadow.ShadowObstacle;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Gatherers;

/// Keeps the leases of a shadow equal to those of etcd. They have no events.
final class LeaseCopy {
  private static final int BATCH = 10_000;

  /// Under the fence, the times of at most this number of known leases are read again.
  private static final int MAX_FINAL_CHECKS = 1000;

  private final ShadowParts parts;

  /// Leases that the keyspace probably has. It creates a missing one by itself, without its time.
  private final Set<Long> known = ConcurrentHashMap.newKeySet();

  LeaseCopy(ShadowParts parts) {
    this.parts = parts;
  }

  /// The grants of the leases that `changes` name for the first time.
  List<Mutation> grants(List<RevisionQueue.Change> changes) throws InterruptedException {
    var wanted = new HashSet<Long>();
    for (var change : changes) {
      for (var event : change.events()) {
        long lease = event.getKv().getLease();
        if (lease != 0 && known.add(lease)) {
          wanted.add(lease);
        }
      }
    }
    var grants = new ArrayList<Mutation>();
    if (!wanted.isEmpty()) {
      parts
          .etcd()
          .leaseTtls(wanted)
          .forEach((id, ttl) -> grants.add(new Mutation.GrantLease(id, ttl)));
    }
    return grants;
  }

  /// A lease that has ended in etcd stays until the deletion of its keys has arrived.
  void align(ShadowDirection.Care care) throws InterruptedException {
    long owner = parts.epoch().owner();
    var here = parts.keyspace().leases();
    var there = parts.etcd().leases();
    // A client may grant an id again with another time.
    boolean all =
        care == ShadowDirection.Care.FULL
            || (care == ShadowDirection.Care.FINAL && there.size() <= MAX_FINAL_CHECKS);
    long unknown = ShadowCommand.UNKNOWN_TTL_SECONDS;
    var unsure = there.stream().filter(id -> all || here.getOrDefault(id, unknown) == unknown);
    var changed = new ArrayList<StoredLease>();
    parts
        .etcd()
        .leaseTtls(unsure.toList())
        .forEach((id, ttl) -> {
          if (!ttl.equals(here.get(id))) {
            changed.add(new StoredLease(id, ttl));
          }
        });
    var ended = here.keySet().stream().filter(id -> !there.contains(id)).toList();
    known.retainAll(there);
    for (var command : commands(owner, changed, ended)) {
      var _ = parts.keyspace().apply(command);
    }
    known.addAll(there);
    if (care == ShadowDirection.Care.FINAL && !parts.keyspace().leases().keySet().equals(there)) {
      throw new ShadowObstacle("the leases differ: etcd has keys whose lease does not exist");
    }
  }

  static List<ShadowCommand> commands(long owner, List<StoredLease> existing, List<Long> ended) {
    var commands = new ArrayList<ShadowCommand>();
    for (var part : existing.stream().gather(Gatherers.windowFixed(BATCH)).toList()) {
      commands.add(new ShadowCommand.SetLeases(owner, part, List.of()));
    }
    for (var part : ended.stream().gather(Gatherers.windowFixed(BATCH)).toList()) {
      commands.add(new ShadowCommand.SetLeases(owner, List.of(), part));
    }
    return commands;
  }
}
