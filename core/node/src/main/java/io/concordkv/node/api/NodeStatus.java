package io.concordkv.node.api;

import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.MemberType;
import java.util.List;

/// The status of a node.
///
/// @param databaseBytes size of the store on disk and in memtables; with a quota, the size that it
///   limits
/// @param liveBytes size of the current data, without superseded versions; with a quota, the size
///   that it limits
/// @param alarms the active alarms of the cluster
/// @param downgradeTarget version of the announced downgrade; empty: none
/// @param leader 0: none
/// @param errors messages for the operator
/// @param damages damaged data that is not yet repaired
/// @param loading whether the replica loads a restored state, a base or a snapshot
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
    boolean loading) {
  /// @deprecated use the canonical constructor
  @Deprecated
  @SuppressWarnings("InlineMeSuggester")
  public NodeStatus(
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
      List<String> damages) {
    this(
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
        false);
  }
}
