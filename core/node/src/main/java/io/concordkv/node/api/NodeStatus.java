package io.concordkv.node.api;

import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.MemberType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The status of a node.
///
/// @param databaseBytes size of the store on disk and in memtables; with a quota, the size that it
///   limits
/// @param liveBytes size of the current data, without superseded versions; with a quota, the size
///   that it limits
/// @param alarms the active alarms of the cluster
/// @param downgradeTarget version of the announced downgrade, or empty if none is announced
/// @param leader the id of the leader, or 0 if none is known
/// @param errors messages for the operator
/// @param damages damaged data that is not yet repaired
/// @param loading whether the replica loads a restored state, a base or a snapshot
/// @param conditions the problems of this member and replica, the most urgent one first
public record NodeStatus(
    long databaseBytes,
    long liveBytes,
    List<Alarm> alarms,
    String downgradeTarget,
    long leader,
    long committedIndex,
    long appliedIndex,
    long term,
    MemberType memberType,
    List<String> errors,
    List<String> damages,
    boolean loading,
    List<MemberCondition> conditions) {

  /// The condition that stops all writes at this member, or null if there is none.
  public @Nullable MemberCondition stall() {
    return conditions.stream().filter(each -> each.kind().stopsWrites()).findFirst().orElse(null);
  }

  /// The condition of the disk space, or null if the disk has room.
  public @Nullable MemberCondition space() {
    return conditions.stream().filter(each -> !each.kind().stopsWrites()).findFirst().orElse(null);
  }

  public boolean isDiskFull() {
    return conditions.stream().anyMatch(each -> each.kind() == MemberCondition.Kind.DISK_FULL);
  }

  public NodeStatus with(List<MemberCondition> next) {
    return new NodeStatus(
        databaseBytes,
        liveBytes,
        alarms,
        downgradeTarget,
        leader,
        committedIndex,
        appliedIndex,
        term,
        memberType,
        errors,
        damages,
        loading,
        next);
  }
}
