package io.concordkv.node.protocol;

import java.util.NavigableMap;
import java.util.TreeMap;

/// The feature levels, with their format versions, releases and migrations. A release that knows a
/// level knows all before it, and a level is never reused.
///
/// - **The gate.** `FeatureLevels` refuses a feature until the upgrade is finalized. A new feature
///   has no second behavior for that time.
/// - **The floor.** All running members know [#OLDEST_PEER], so no code falls back below it.
/// - **Stored data.** A shard stores the highest level of its tables, and an older release refuses
///   to open it. Data and log entries of all levels stay readable.
///
/// No format needs an offline migration. Members run these by themselves:
///
/// | stored by format | migration | place |
/// |---|---|---|
/// | 1 to 5 | the cluster gets its ids after the finalization | `IdAssignment` |
/// | 1 to 5 | compactions add the heads of values to tables | `Compaction` |
/// | 4 to 6 | index files are built again | the index feature |
/// | 1 to 7 | the last finalized level is inferred from the ids | `ShardTables.baseline` |
/// | 1 to 12 | the finalization counts as a gap in the results of writes | `ChangesHandler` |
public enum ClusterFeature {
  /// Keys, leases, members and alarms.
  BASE(1, 1),

  /// An older release would serve the keys of users to everybody.
  USERS(2, 2),

  /// The shard map. An older release would open only a part of the data.
  KEYSPACES(3, 2),

  /// An older release would renew a lease and keep its recorded time.
  LEASE_TIMES(4, 2),

  /// Transactions over several keyspaces. An older release would ignore their locks.
  TRANSACTIONS(5, 2),

  /// An older release would refuse all calls to a sharded keyspace. The commands and rows are
  /// older, so no shard stores this level.
  SHARDING(6, 2),

  /// Closed keyspaces, the reset of their root, and ranked keyspaces. An older release cannot read
  /// their rows.
  CLOSED_KEYSPACES(7, 3),
  /// Journals, restores and standby clusters. An older release would write without a record.
  JOURNALS(8, 4),
  /// The datacenters of keyspaces, and witnesses in all shards, which an older leader would remove.
  DATACENTERS(9, 4),

  /// Declarations of indexes, time series and validators. An older release cannot read their rows.
  DECLARATIONS(10, 4),
  /// Permissions, leases and splits in sharded keyspaces. An older release would end the copies of
  /// a lease early, and serve a shard that was split.
  GROWING_SHARDS(11, 4),

  /// A promotion bumps the revision before it ends intents. Only the log has this command, so no
  /// shard stores this level.
  EARLY_BUMPS(12, 5),

  /// The ids of the founding and of histories, and the other additions of format version 6. An
  /// older release would keep an id after the replacement of its data.
  HISTORIES(13, 6),

  /// Time series in partitions. An older release cannot read their keys.
  SERIES_PARTITIONS(14, 7),

  /// The finalization of upgrades. It stores the newest level of its release, which is this one or
  /// a later one.
  FINALIZATION(15, 8),
  /// Keyspaces that follow an etcd. An older release would accept writes of clients there.
  SHADOWS(16, 9),
  /// Certificates that are bound to a keyspace. An older release would let them into `default`.
  TENANT_CERTIFICATES(17, 9),

  /// The ages of revisions, for periodic compaction. They are stored only after the finalization.
  REVISION_AGES(18, 10),

  /// Atomic adds, and the fields of format 11 in the frames of commits. Only the log has adds, so
  /// only the finalization stores this level.
  ADDS(19, 11),

  /// Adds that give a new key a lease. An older release would create the key without it. Only the
  /// finalization stores this level.
  EXPIRING_ADDS(20, 12),

  /// Idempotency keys of all writes. An older release would execute each copy of a write.
  KEYED_WRITES(21, 13),

  /// Forwarded calls in frames, which an older release would ignore. Only the finalization stores
  /// this level.
  CALL_FRAMES(22, 13),
  /// Results of keyed writes that are only on disk. An older release would not look there.
  RESULT_ARCHIVE(23, 14),
  /// A second table for the outcomes of resent commits, which an older release would mix with the
  /// first. Also bindings of chosen keys that a rejected write releases, and the recorded times of
  /// leases in the pieces of a split.
  RESENT_OUTCOMES(24, 15);

  /// The newest feature that this release knows.
  public static final ClusterFeature NEWEST = values()[values().length - 1];

  /// The level that every running member knows: that of the oldest release from which a rolling
  /// upgrade works. `PeerFloor` cuts off older members.
  public static final ClusterFeature OLDEST_PEER = CALL_FRAMES;

  /// The newest version in docs/formats/versions.md. It tells apart builds with the same name.
  public static final int FORMAT_VERSION = 15;

  /// The first release of each format, as in docs/formats/versions.md.
  private static final NavigableMap<Integer, String> FIRST_RELEASES = new TreeMap<>();

  static {
    FIRST_RELEASES.put(10, "1.0.0");
    FIRST_RELEASES.put(11, "1.1.0");
    FIRST_RELEASES.put(12, "1.2.0");
    FIRST_RELEASES.put(13, "1.2.0");
    FIRST_RELEASES.put(14, "2.0.0");
    FIRST_RELEASES.put(15, "2.0.0");
  }

  private final int level;
  private final int format;

  ClusterFeature(int level, int format) {
    this.level = level;
    this.format = format;
  }

  /// The newest feature of a release that knows the levels up to `level`.
  public static ClusterFeature upTo(int level) {
    var newest = BASE;
    for (var feature : values()) {
      newest = feature.level <= level ? feature : newest;
    }
    return newest;
  }

  /// The version in docs/formats/versions.md that added it.
  public int format() {
    return format;
  }

  /// The number in frames and in stored states.
  public int level() {
    return level;
  }

  /// The newer one of both features.
  public ClusterFeature max(ClusterFeature other) {
    return other.level > level ? other : this;
  }

  /// The first release with this feature, such as `1.2.0`.
  public String release() {
    return FIRST_RELEASES.ceilingEntry(format).getValue();
  }

  /// Returns a text such as `format 10 (since release 1.0.0)`. A format without a known release is
  /// placed before the next release, or after the last one.
  public static String describeFormat(int format) {
    var next = FIRST_RELEASES.ceilingEntry(format);
    var release =
        next == null
            ? "after release " + FIRST_RELEASES.lastEntry().getValue()
            : (next.getKey() == format ? "since release " : "before release ") + next.getValue();
    return "format " + format + " (" + release + ")";
  }

  /// Describes the newest format that this build knows.
  public static String describeNewestFormat() {
    return describeFormat(FORMAT_VERSION);
  }
}
