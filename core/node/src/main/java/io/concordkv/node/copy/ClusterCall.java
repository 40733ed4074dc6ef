package io.concordkv.node.copy;

import java.time.Duration;

/// The calls of a [ClusterLink]. Their names are on the wire.
public enum ClusterCall {
  DESCRIBE(false, 3),
  RETAIN(false, 15),
  RELEASE(false, 15),
  CATALOG(false, 10),
  POSITIONS(false, 60),
  RECENT_POSITIONS(false, 5),
  RECORDS(false, 15),
  BASE(false, 15),
  HASH(false, 600),
  CUT(false, 3),
  IDENTIFY(false, 3),
  BACKUP_CATALOG(false, 10),
  CONTENT_HASH(false, 15),
  OPEN(true, 30),
  ADOPT(true, 30),
  STAGE(true, 30),
  STAGE_PART(true, 30),
  COMMIT(true, 30),
  PROMOTE(true, 3600),
  CANCEL(true, 60),
  ATTACH(true, 15),
  LEAVE(true, 3),
  SWITCHOVER(true, 60),
  PAIR_FACTS(false, 3),
  PAIR_STATUS(false, 3),
  PREVIEW(false, 30),
  INCARNATION(false, 5);

  private final boolean writes;
  private final int seconds;

  ClusterCall(boolean writes, int seconds) {
    this.writes = writes;
    this.seconds = seconds;
  }

  /// Whether it belongs to a restore or changes standby replication.
  public boolean writes() {
    return writes;
  }

  /// The time after which a caller gives up.
  public Duration timeout() {
    return Duration.ofSeconds(seconds);
  }
}
