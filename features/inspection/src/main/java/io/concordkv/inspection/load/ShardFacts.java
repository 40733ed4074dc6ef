package io.concordkv.inspection.load;

import io.concordkv.node.HostedShard;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.MemberType;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The states of a replica whose changes are events.
///
/// @param leader the id of the leader, or 0 if there is none
/// @param alarms at most 16
/// @param damages at most 4 lines
record ShardFacts(
    String keyspace,
    boolean sharded,
    long leader,
    long term,
    long compactRevision,
    Map<Long, MemberType> members,
    List<Alarm> alarms,
    List<String> damages) {
  private static final int MAX_ALARMS = 16;
  private static final int MAX_DAMAGES = 4;

  /// Call it on the loop of the node.
  static ShardFacts of(HostedShard shard, String keyspace, boolean sharded) {
    var state = shard.stateMachine();
    var status = shard.status();
    var members = new TreeMap<Long, MemberType>();
    state.members().forEach(member -> members.put(member.id(), member.type()));
    return new ShardFacts(
        keyspace,
        sharded,
        status.leader(),
        status.term(),
        state.store().compactRevision(),
        members,
        first(status.alarms(), MAX_ALARMS),
        first(status.damages(), MAX_DAMAGES));
  }

  private static <T> List<T> first(List<T> all, int limit) {
    return List.copyOf(all.subList(0, Math.min(limit, all.size())));
  }
}
