package io.concordkv.sim.workload;

import io.concordkv.mvcc.Mutation;
import io.concordkv.sim.cluster.SimNode;
import java.util.Objects;

/// A lease without keys that its owner renews on request.
public final class RenewedLease {
  /// No other client uses the ten ids up to this one.
  private static final long LAST_ID = 999;

  private final long id;
  private final SimClients clients;
  private boolean answered;
  private boolean granted;

  /// Requests the lease at `member`, which runs. A full keyspace refuses it.
  public RenewedLease(SimClients clients, SimNode member, long ttlSeconds) {
    this(clients, member, ttlSeconds, 0);
  }

  /// @param number tells the leases of one run apart, from 0 to 9
  public RenewedLease(SimClients clients, SimNode member, long ttlSeconds, int number) {
    id = LAST_ID - number;
    this.clients = clients;
    var ask = clients.writes().ask(new Mutation.GrantLease(id, ttlSeconds), member.id());
    Objects.requireNonNull(member.up())
        .defaultShard()
        .grantLease(
            id,
            ttlSeconds,
            clients.answers(
                ask,
                _ -> {
                  answered = true;
                  granted = true;
                },
                _ -> answered = true));
  }

  public boolean isAnswered() {
    return answered;
  }

  public boolean isGranted() {
    return granted;
  }

  public void renew(SimNode member) {
    var node = member.up();
    if (node != null) {
      node.defaultShard().keepAlive(id, AsUser.root(_ -> {}, _ -> {}));
    }
  }

  /// Whether the lease was granted, and its revocation is committed.
  public boolean hasEnded() {
    return granted && !clients.model().leases().containsKey(id);
  }
}
