package io.concordkv.node.shard;

import io.concordkv.base.ByteReader;
import io.concordkv.base.ByteWriter;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.MemberType;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;

/// The keys of the shard's own data: keyspace 0 of the tables for members (4) and shard data (6).
/// The format is docs/formats/shard.md.
final class ShardKeys {
  /// The newest format of everything a shard stores. A node refuses a shard with a higher one.
  static final int FEATURE_LEVEL = 7;

  /// The level of a shard whose map has no closed or ranked keyspace. An older release cannot read
  /// its row.
  private static final int WITHOUT_CLOSED_KEYSPACES = 5;

  /// The level of a shard without rows of transactions. An older release would ignore their locks.
  private static final int WITHOUT_TRANSACTIONS = 4;

  /// The level of a shard without times of leases. An older release would renew such a lease and
  /// keep its time.
  private static final int WITHOUT_LEASE_TIMES = 3;

  /// The level of a shard that never had a shard map either. Releases without keyspaces can read
  /// it.
  private static final int WITHOUT_KEYSPACES = 2;

  /// The level of a shard that never had users either. Releases without users can read it.
  private static final int WITHOUT_USERS = 1;

  private static final int MEMBERS = 4;
  private static final int SHARD = 6;

  static final Bytes APPLIED = new ByteWriter().u8(SHARD).u32(0).raw(Bytes.of("applied")).finish();
  static final KeyRange ALL_MEMBERS = KeyRange.prefix(new ByteWriter().u8(MEMBERS).u32(0).finish());

  static final int MEMBER_KEY_BYTES = 1 + 4 + 8;

  /// The members and the applied position, without any data of clients.
  static final KeyRange GROUP =
      new KeyRange(new ByteWriter().u8(MEMBERS).finish(), new ByteWriter().u8(SHARD + 1).finish());

  /// The ids of removed members, which are never reused.
  static final KeyRange ALL_REMOVED =
      KeyRange.prefix(new ByteWriter().u8(SHARD).u32(0).raw(Bytes.of("removed/")).finish());

  /// The value of a removed id that is still needed.
  static final Bytes NEEDED = new ByteWriter().u8(0).finish();

  static final Bytes RELEASED = new ByteWriter().u8(1).finish();

  static final KeyRange ALL_ALARMS =
      KeyRange.prefix(new ByteWriter().u8(SHARD).u32(0).raw(Bytes.of("alarm/")).finish());

  static final Bytes DOWNGRADE =
      new ByteWriter().u8(SHARD).u32(0).raw(Bytes.of("downgrade")).finish();

  static final Bytes ALARM_ACTIVE = new ByteWriter().u8(1).finish();

  static final KeyRange SHARD_MAP = KeyRange.prefix(ShardMap.keyPrefix());

  static final KeyRange ALL_LEASE_TIMES =
      KeyRange.prefix(new ByteWriter().u8(SHARD).u32(0).raw(Bytes.of("lease/")).finish());

  private ShardKeys() {}

  static Bytes leaseTime(long lease) {
    return new ByteWriter().u8(SHARD).u32(0).raw(Bytes.of("lease/")).u64(lease).finish();
  }

  static long leaseOfTime(Bytes key) {
    return new ByteReader(key.slice(key.length() - 8)).u64();
  }

  static Bytes alarm(Alarm alarm) {
    return new ByteWriter()
        .u8(SHARD)
        .u32(0)
        .raw(Bytes.of("alarm/"))
        .u32(alarm.type())
        .u64(alarm.member())
        .finish();
  }

  static Alarm alarm(Bytes key) {
    var in = new ByteReader(key.slice(key.length() - 12));
    int type = in.u32();
    return new Alarm(in.u64(), type);
  }

  static Bytes removed(long id) {
    return new ByteWriter().u8(SHARD).u32(0).raw(Bytes.of("removed/")).u64(id).finish();
  }

  static long removedId(Bytes key) {
    return new ByteReader(key.slice(key.length() - 8)).u64();
  }

  static long memberId(Bytes key) {
    return new ByteReader(key.slice(5)).u64();
  }

  static Bytes member(long id) {
    return new ByteWriter().u8(MEMBERS).u32(0).u64(id).finish();
  }

  static Bytes encode(Member member) {
    var out = new ByteWriter().u64(member.id()).text(member.name());
    out.list(member.peerUrls(), ByteWriter::text).list(member.clientUrls(), ByteWriter::text);
    MemberType.write(out, member.type());
    return out.u64(member.directoryId()).finish();
  }

  static Member decodeMember(Bytes encoded) {
    var in = new ByteReader(encoded);
    var member =
        new Member(
            in.u64(),
            in.text(),
            in.list(ByteReader::text),
            in.list(ByteReader::text),
            MemberType.read(in),
            in.u64());
    in.end();
    return member;
  }

  /// The feature level of a shard.
  ///
  /// @param users whether the shard has or had users
  /// @param keyspaces whether the shard has or had a shard map
  /// @param leaseTimes whether the shard has times of leases
  /// @param transactions whether the shard has rows of transactions
  static int featureLevel(
      boolean users, boolean keyspaces, boolean leaseTimes, boolean transactions) {
    if (transactions) {
      return WITHOUT_CLOSED_KEYSPACES;
    } else if (leaseTimes) {
      return WITHOUT_TRANSACTIONS;
    } else if (keyspaces) {
      return WITHOUT_LEASE_TIMES;
    }
    return users ? WITHOUT_KEYSPACES : WITHOUT_USERS;
  }

  /// As [#featureLevel(boolean, boolean, boolean, boolean)], for a shard that has `map`.
  static int featureLevel(boolean users, ShardMap map, boolean leaseTimes, boolean transactions) {
    return map.hasClosedOrRankedKeyspaces()
        ? FEATURE_LEVEL
        : featureLevel(users, map.version() > 0, leaseTimes, transactions || map.hasTransactions());
  }

  static Bytes encode(SnapshotMark applied, int featureLevel) {
    return new ByteWriter()
        .u32(featureLevel)
        .u64(applied.last().index())
        .u64(applied.last().term())
        .raw(applied.configuration().encode())
        .finish();
  }

  /// Whether the shard may have or have had users.
  static boolean hasUsers(Engine engine) {
    var stored = engine.get(APPLIED);
    return stored != null && new ByteReader(stored).u32() > WITHOUT_USERS;
  }

  static SnapshotMark decodeApplied(Bytes encoded) {
    var in = new ByteReader(encoded);
    int level = in.u32();
    if (level > FEATURE_LEVEL) {
      throw new ConcordException(
          ErrorCode.UNKNOWN_COMMAND,
          "the stored state has feature level "
              + level
              + ", this release knows "
              + FEATURE_LEVEL
              + ". Nothing is lost; start this node with the newer release");
    }
    var last = new LogPosition(in.u64(), in.u64());
    return new SnapshotMark(last, Configuration.decode(in.rest()));
  }
}
