package io.concordkv.node;

import io.concordkv.node.cluster.ClusterSites;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.placement.LoadReport;
import io.concordkv.node.placement.ShardQuota;
import io.concordkv.raft.Role;
import java.util.ArrayList;
import java.util.SortedSet;
import java.util.TreeSet;

/// Reads the load of a replica. On the loop.
public final class ReplicaLoad {
  /// A client can raise alarms of any type.
  private static final int MAX_ALARMS = 16;

  private ReplicaLoad() {}

  /// The members that vote at present, in order of id.
  public static SortedSet<Long> voters(HostedShard shard) {
    var configuration = shard.replica().status().configuration();
    var voters = new TreeSet<>(configuration.voters());
    voters.addAll(configuration.outgoing());
    return voters;
  }

  /// Whether this leader has committed with a witness in place of the other datacenter.
  public static boolean isExposed(HostedShard shard, ClusterSites sites) {
    var status = shard.replica().status();
    return !status.configuration().witnesses().isEmpty()
        && status.followers().entrySet().stream()
                .filter(each ->
                    status.configuration().mayLead(each.getKey())
                        && !sites.of(each.getKey()).equals(sites.of(status.id())))
                .mapToLong(each -> each.getValue().match())
                .max()
                .orElse(Long.MAX_VALUE)
            < status.hardState().committed();
  }

  /// The size of the state: its files, and the memtables that the log backs.
  public static long diskBytes(HostedShard shard) {
    var sizes = shard.stateMachine().engine().sizes();
    return sizes.disk() + sizes.memory();
  }

  static LoadReport.Replica of(HostedShard shard, long commits) {
    var status = shard.replica().status();
    var voters = voters(shard);
    // The group may need the votes of removed members, too.
    voters.addAll(shard.stateMachine().neededMembers());
    return new LoadReport.Replica(
        shard.id(),
        status.hardState().term(),
        status.role() == Role.LEADER,
        shard.storedBytes(),
        status.applied(),
        commits,
        new ArrayList<>(voters),
        new ShardQuota(
            shard.quotaBytes(),
            shard.stateMachine().notices().alarms().stream()
                .map(Alarm::type)
                .distinct()
                .sorted(Integer::compareUnsigned)
                .limit(MAX_ALARMS)
                .toList()),
        shard.parts.keyspace.readCount());
  }
}
