package io.concordkv.client;

/// The routing rules of a call.
enum CallKind {
  /// A read that must see all acknowledged writes.
  READ(true, true),
  /// A read of the local state of one member.
  LOCAL_READ(true, false),
  /// A write through the log of the cluster.
  WRITE(false, true),
  /// A write at one member.
  LOCAL_WRITE(false, false);

  private final boolean repeatable;
  private final boolean needsLeader;

  CallKind(boolean repeatable, boolean needsLeader) {
    this.repeatable = repeatable;
    this.needsLeader = needsLeader;
  }

  /// Whether several members may execute the call.
  boolean repeatable() {
    return repeatable;
  }

  /// Whether a member that knows no leader cannot serve the call.
  boolean needsLeader() {
    return needsLeader;
  }
}
