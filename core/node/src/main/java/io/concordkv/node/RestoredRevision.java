package io.concordkv.node;

/// The revision at which a cluster starts from a snapshot. All founders must use the same one.
///
/// A raised revision is also the compact revision. So a client that resumes a watch of the old
/// cluster gets an error, and reads its keys again.
///
/// @param bump the number that the restore adds to the revision
/// @param raisedByLeader whether the first leader raises it, see [FirstRevisionBump]
public record RestoredRevision(long bump, boolean raisedByLeader) {
  public static final RestoredRevision KEPT = bumpedBy(0);
  public static final RestoredRevision RAISED = new RestoredRevision(0, true);

  public static RestoredRevision bumpedBy(long revisions) {
    return new RestoredRevision(revisions, false);
  }

  public boolean isKept() {
    return equals(KEPT);
  }
}
