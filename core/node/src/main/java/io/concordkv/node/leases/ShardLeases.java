package io.concordkv.node.leases;

import io.concordkv.node.requests.ChangeGuard;
import io.concordkv.node.requests.RequestAdmission;
import io.concordkv.node.requests.RequestGuard;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Builds the parts of a shard that serve leases.
public final class ShardLeases {
  private final LeaseCheckpoints checkpoints;
  private final LeaseQueries queries;
  private final LeaseTimeKeeper time;
  private final LeaseExpiry expiry;
  private final LeaseRequests requests;

  /// @param firstQuestion the number of the first question, different after each start of the node
  /// @param quota may refuse a grant
  /// @param homes the home shards of copied leases, or null if the keyspace is not sharded
  public ShardLeases(
      ShardContext shard,
      long firstQuestion,
      RequestGuard guard,
      RequestAdmission limits,
      ChangeGuard quota,
      @Nullable LeaseHomes homes) {
    var env = shard.env();
    var writes = shard.writes();
    checkpoints = new LeaseCheckpoints(shard);
    queries = new LeaseQueries(shard, firstQuestion, checkpoints);
    time = new LeaseTimeKeeper(shard, queries::renewalsNeedLog);
    expiry = new LeaseExpiry(env, shard.state(), writes, homes);
    var grants = new LeaseGrants(env, shard.config(), shard.state().store(), writes, quota);
    requests =
        new LeaseRequests(
            shard.dispatcher(), shard.admission(), guard, limits, grants, queries, shard.headers());
  }

  public List<ShardComponent> components() {
    return List.of(time, checkpoints, queries, expiry);
  }

  /// Records the remaining times of leases if this member leads, and then runs `then`, which stops
  /// the member or transfers its leadership.
  public void beforeDeparture(Runnable then) {
    checkpoints.beforeDeparture(then);
  }

  public LeaseRequests requests() {
    return requests;
  }

  /// The number of questions that wait for the leader.
  public int openQuestions() {
    return queries.size();
  }
}
