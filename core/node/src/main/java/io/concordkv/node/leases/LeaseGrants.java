package io.concordkv.node.leases;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.env.Env;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Command;
import io.concordkv.node.requests.ChangeGuard;
import io.concordkv.node.requests.PendingWrites;

/// Chooses the id of a new lease, if the client did not, and raises its TTL to the minimum.
public final class LeaseGrants {
  /// The longest TTL.
  public static final long MAX_SECONDS = 9_000_000_000L;

  private final Env env;
  private final NodeConfig config;
  private final MvccStore store;
  private final PendingWrites writes;
  private final ChangeGuard guard;

  public LeaseGrants(
      Env env, NodeConfig config, MvccStore store, PendingWrites writes, ChangeGuard guard) {
    this.env = env;
    this.config = config;
    this.store = store;
    this.writes = writes;
    this.guard = guard;
  }

  /// Grants a lease. If `id` is 0, a free one is chosen.
  public void grant(long id, long ttlSeconds, Reply<Result> reply) {
    if (!guard.admits(new Mutation.GrantLease(id, ttlSeconds), reply)) {
      return;
    }
    if (ttlSeconds > MAX_SECONDS) {
      reply.failed(new ConcordException(ErrorCode.LEASE_TTL_TOO_LARGE));
      return;
    }
    long ttl = Math.max(ttlSeconds, config.minLeaseSeconds());
    var grant = new Mutation.GrantLease(id == 0 ? freshId() : id, ttl);
    writes.submit(new Command.Change(grant), reply);
  }

  private long freshId() {
    long id = 0;
    while (id == 0 || store.lease(id) != null) {
      id = new ByteReader(Bytes.wrap(env.entropy(8))).u64() & Long.MAX_VALUE;
    }
    return id;
  }
}
