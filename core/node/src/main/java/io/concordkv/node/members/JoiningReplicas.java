package io.concordkv.node.members;

import io.concordkv.raft.RaftStatus;

/// Tells a replica that waits for its admission from one that is a member of its group. A node may
/// delete only the first kind without an order of the leader.
public final class JoiningReplicas {
  private JoiningReplicas() {}

  /// Whether no leader has sent anything to the replica yet. It takes part in nothing.
  ///
  /// The configuration does not show this: after a restart it is empty until the log is applied. An
  /// empty log alone does not show it either, because damage may have taken the entries. Then the
  /// term or the vote remains.
  ///
  /// @param removedIn the term of the node's tombstone for the group, or 0 if there is none
  public static boolean waits(RaftStatus status, long removedIn) {
    long firstTerm = removedIn == 0 ? 0 : removedIn + 1;
    boolean wasReached = status.hardState().term() > firstTerm || status.hardState().vote() != 0;
    return status.last().index() == 0 && !(status.suspect() && wasReached);
  }
}
