package io.concordkv.node.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import org.jspecify.annotations.Nullable;

/// The keys of the shard's own data: keyspace 0 of the tables for members (4) and shard data (6).
/// The format is docs/formats/shard.md.
public final class ShardKeys {
  private static final int MEMBERS = 4;
  private static final int SHARD = 6;

  public static final Bytes APPLIED = named("applied").finish();
  public static final KeyRange ALL_MEMBERS =
      KeyRange.prefix(new ByteWriter().u8(MEMBERS).u32(0).finish());

  public static final int MEMBER_KEY_BYTES = 1 + 4 + 8;

  /// The members and the applied position, without any data of clients.
  public static final KeyRange GROUP =
      new KeyRange(new ByteWriter().u8(MEMBERS).finish(), new ByteWriter().u8(SHARD + 1).finish());

  /// The ids of removed members, which are never reused.
  public static final KeyRange ALL_REMOVED = KeyRange.prefix(named("removed/").finish());

  /// The value of a removed id that is still needed.
  static final Bytes NEEDED = new ByteWriter().u8(0).finish();

  public static final Bytes RELEASED = new ByteWriter().u8(1).finish();

  static final KeyRange ALL_ALARMS = KeyRange.prefix(named("alarm/").finish());

  static final Bytes DOWNGRADE = named("downgrade").finish();

  static final Bytes ALARM_ACTIVE = new ByteWriter().u8(1).finish();

  public static final KeyRange SHARD_MAP = KeyRange.prefix(ShardMap.keyPrefix());

  static final KeyRange ALL_LEASE_TIMES = KeyRange.prefix(named("lease/").finish());

  private ShardKeys() {}

  /// The beginning of the keys of a table. No `name` is a prefix of another one.
  static ByteWriter named(String name) {
    return new ByteWriter().u8(SHARD).u32(0).raw(Bytes.of(name));
  }

  static Bytes leaseTime(long lease) {
    return named("lease/").u64(lease).finish();
  }

  static long leaseOfTime(Bytes key) {
    return new ByteReader(key.slice(key.length() - 8)).u64();
  }

  static Bytes alarm(Alarm alarm) {
    return named("alarm/").u32(alarm.type()).u64(alarm.member()).finish();
  }

  static Alarm alarm(Bytes key) {
    var in = new ByteReader(key.slice(key.length() - 12));
    int type = in.u32();
    return new Alarm(in.u64(), type);
  }

  static Bytes removed(long id) {
    return named("removed/").u64(id).finish();
  }

  public static long removedId(Bytes key) {
    return new ByteReader(key.slice(key.length() - 8)).u64();
  }

  public static long memberId(Bytes key) {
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

  public static Member decodeMember(Bytes encoded) {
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

  /// @param feature the newest one that a release must know to open the state
  public static Bytes encode(SnapshotMark applied, ClusterFeature feature) {
    return new ByteWriter()
        .u32(feature.level())
        .u64(applied.last().index())
        .u64(applied.last().term())
        .raw(applied.configuration().encode())
        .finish();
  }

  /// Whether the shard may have or have had users.
  static boolean hasUsers(Engine engine) {
    var stored = engine.get(APPLIED);
    return stored != null && new ByteReader(stored).u32() > ClusterFeature.BASE.level();
  }

  /// The applied position of the state in `engine`, or null if there is no state.
  public static @Nullable SnapshotMark applied(Engine engine) {
    var stored = engine.get(APPLIED);
    return stored == null ? null : decodeApplied(stored);
  }

  public static SnapshotMark decodeApplied(Bytes encoded) {
    var in = new ByteReader(encoded);
    int level = in.u32();
    if (level > ClusterFeature.NEWEST.level()) {
      throw new ConcordException(
          ErrorCode.UNKNOWN_COMMAND,
          "the stored state has feature level "
              + level
              + ", this release knows "
              + ClusterFeature.NEWEST.level()
              + " and reads data up to "
              + ClusterFeature.describeNewestFormat()
              + ". Nothing is lost; start this node with the newer release");
    }
    var last = new LogPosition(in.u64(), in.u64());
    return new SnapshotMark(last, Configuration.decode(in.rest()));
  }
}
