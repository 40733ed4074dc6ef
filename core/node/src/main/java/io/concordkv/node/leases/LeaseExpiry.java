package io.concordkv.node.leases;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.metrics.Measure;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.lease.Lessor;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Command;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.SplitTable;
import java.time.Duration;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Revokes expired leases through the log, on the leader. A lease is proposed again only after a
/// failure.
///
/// 100,000 leases may end in the same second. So the leader revokes them in small batches, and
/// pauses after each one for as long as the batch took. Half of the time remains for requests,
/// however slow the machine is.
public final class LeaseExpiry implements ShardComponent {
  /// The number of leases that are revoked together. All members apply them in about 2 ms.
  static final int BATCH = 100;

  private static final Duration RETRY = Duration.ofSeconds(3);
  private static final Duration LEAST_PAUSE = Duration.ofMillis(1);
  private static final Duration LONGEST_PAUSE = Duration.ofMillis(100);

  private final Env env;
  private final int batchLeases;
  private final ShardStateMachine shard;
  private final Lessor lessor;
  private final MvccStore store;
  private final PendingWrites writes;
  private final SplitTable split;

  /// Follows the leases whose home is another shard, or null outside sharded keyspaces.
  private final @Nullable LeaseCopies copies;

  private final TreeMap<Long, Long> retryNanosByLease = new TreeMap<>();

  /// The unfinished revocations of the current batch.
  private int open;

  /// The number of the last batch. A result of an earlier one is ignored.
  private long batch;

  /// The start of that batch.
  private long batchNanos;

  /// Whether the pause after a batch is running.
  private boolean pausing;

  /// Whether the shard has refused renewals since the last sweep that could revoke.
  private boolean refused;

  public LeaseExpiry(
      Env env, ShardStateMachine shard, PendingWrites writes, @Nullable LeaseHomes homes) {
    batchLeases = env.limit("lease/revocations", BATCH, 3);
    this.env = env;
    this.shard = shard;
    lessor = shard.lessor();
    store = shard.store();
    this.writes = writes;
    split = shard.tables().split();
    copies = homes == null ? null : new LeaseCopies(env, lessor, homes);
  }

  @Override
  public boolean isAwaited() {
    return lessor.primary() && store.hasLeases();
  }

  @Override
  public void sweep() {
    long now = env.clock().nanos();
    boolean refuses = shard.clientRefusal() != null;
    if (refused && !refuses) {
      shard.restartLeases();
    }
    refused = refuses;
    if (refuses || !lessor.primary()) {
      retryNanosByLease.clear();
      open = 0;
      return;
    }
    retryNanosByLease.values().removeIf(retry -> retry - now <= 0);
    if (copies != null && split.serves()) {
      copies.sweep();
    }
    boolean late = now - batchNanos >= RETRY.toNanos();
    if (!pausing && (open == 0 || late)) {
      revokeNext();
    }
  }

  private void revokeNext() {
    // Clients cannot renew their leases now.
    if (!split.serves()) {
      return;
    }
    batch++;
    batchNanos = env.clock().nanos();
    open = 0;
    long retryNanos = batchNanos + RETRY.toNanos();
    for (long lease : lessor.expired(batchLeases + retryNanosByLease.size())) {
      if (open == batchLeases) {
        return;
      }
      if (copies != null && copies.needsHome(lease)) {
        continue;
      }
      if (retryNanosByLease.putIfAbsent(lease, retryNanos) == null) {
        open++;
        writes.submitAsLeader(
            new Command.Change(new Mutation.RevokeLease(lease)), ended(lease, batch));
      }
    }
  }

  private void ended(long from) {
    if (from != batch || open == 0 || --open > 0) {
      return;
    }
    pausing = true;
    var took = Duration.ofNanos(env.clock().nanos() - batchNanos);
    var pause = took.compareTo(LEAST_PAUSE) < 0 ? LEAST_PAUSE : took;
    var _ =
        env.loop()
            .after(
                pause.compareTo(LONGEST_PAUSE) > 0 ? LONGEST_PAUSE : pause,
                () -> {
                  pausing = false;
                  if (lessor.primary()) {
                    revokeNext();
                  }
                });
  }

  private Reply<Result> ended(long lease, long from) {
    return Reply.ofCluster(
        _ -> {
          env.measure(Measure.LEASE_EXPIRED, 1);
          retryNanosByLease.remove(lease);
          ended(from);
        },
        error -> {
          // An alarm stays for longer than a sweep.
          if (error.code() != ErrorCode.CORRUPT) {
            retryNanosByLease.remove(lease);
          }
          if (error.code() == ErrorCode.LEASE_NOT_FOUND) {
            // Another request has revoked it.
            ended(from);
          } else if (from == batch) {
            // The next sweep starts another batch.
            open = 0;
          }
        });
  }
}
