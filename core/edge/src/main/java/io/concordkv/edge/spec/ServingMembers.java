package io.concordkv.edge.spec;

/// The types of members that serve a call.
public enum ServingMembers {
  /// Members with a vote and with data.
  VOTERS,
  /// Learners, too. The call needs the data of the member, but no other member.
  WITH_DATA,
  /// Learners and witnesses, too. The call needs only the member's knowledge of the cluster.
  ALL
}
