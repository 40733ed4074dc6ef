package io.concordkv.node.command;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.ImportedVersion;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.node.auth.AuthCopy;
import java.util.List;
import java.util.zip.CRC32C;

/// The commands of a keyspace that follows an etcd. The format is docs/formats/shadow.md.
///
/// A *replicator* outside the cluster sends them. It takes the shadow with an [Update] that names a
/// new random `owner`. The commands of all earlier owners are then refused.
public sealed interface ShadowCommand extends Command.TableChange {
  /// Limit of the report in an [Update].
  int MAX_REPORT_BYTES = 64 << 10;

  /// The time to live of a lease that a key names, but that etcd no longer has. It never expires.
  long UNKNOWN_TTL_SECONDS = 9_000_000_000L;

  /// The ID of the replicator that sends the command. In an [Update], it is the new owner.
  long owner();

  /// Changes the mode, the owner and the report, if no other update came after `ifVersion`.
  ///
  /// @param ifRevision the revision that the keyspace must have, or 0 if any revision is accepted
  /// @param copiesUsers whether the users are those of etcd
  /// @param millis the time of the member that has received the command
  /// @param report the replicator's own state, or empty if the shadow ends
  record Update(
      long owner,
      long ifVersion,
      long ifRevision,
      ShadowMode mode,
      boolean copiesUsers,
      long millis,
      Bytes report)
      implements ShadowCommand {
    public Update at(long nowMillis) {
      return new Update(owner, ifVersion, ifRevision, mode, copiesUsers, nowMillis, report);
    }
  }

  /// Deletes all keys, their history and all leases, and begins a base.
  record Clear(long owner) implements ShadowCommand {}

  /// Adds versions of a base, in the order of their revisions. It skips those that it has.
  ///
  /// @param endRevision the revision of the complete base, or 0 if further versions follow
  /// @param compactRevision the compact revision of the complete base, or 0 if it was never
  ///   compacted
  record Load(long owner, List<ImportedVersion> versions, long endRevision, long compactRevision)
      implements ShadowCommand {}

  /// Repeats changes of etcd, if the keyspace is at `afterRevision`.
  ///
  /// @param digests the [#digest] of each revision that the changes have made in etcd
  record Replay(long owner, long afterRevision, List<Mutation> changes, List<Integer> digests)
      implements ShadowCommand {}

  /// Grants leases or corrects their times, and revokes those of `ended` that have no keys.
  record SetLeases(long owner, List<StoredLease> existing, List<Long> ended)
      implements ShadowCommand {}

  /// Replaces all users and roles.
  record SetUsers(long owner, AuthCopy users) implements ShadowCommand {}

  /// The checksum of the events of one revision, without their values.
  static int digest(List<Event> events) {
    var crc = new CRC32C();
    for (var event : events) {
      var pair = event.pair();
      var out = new ByteWriter(pair.key().length() + 40).bytes(pair.key()).u64(pair.modRevision());
      if (event.kind() == Event.Kind.PUT) {
        out.u64(pair.createRevision()).u64(pair.version()).u64(pair.lease());
      }
      crc.update(out.finish().toByteBuffer());
    }
    return (int) crc.getValue();
  }

  @Override
  default CommandKind kind() {
    return CommandKind.SHADOW;
  }

  @Override
  default void write(ByteWriter out) {
    out.u64(owner());
    switch (this) {
      case Update update ->
          out.u8(1)
              .varint(update.ifVersion)
              .varint(update.ifRevision)
              .text(update.mode.name())
              .flag(update.copiesUsers)
              .varint(update.millis)
              .bytes(update.report);
      case Clear _ -> out.u8(2);
      case Load(_, var versions, var end, var compact) ->
          out.u8(3).list(versions, ShadowCommand::writeVersion).varint(end).varint(compact);
      case Replay(_, var after, var changes, var digests) ->
          out.u8(4)
              .varint(after)
              .list(changes, MutationCodec::write)
              .list(digests, ByteWriter::u32);
      case SetLeases(_, var existing, var ended) ->
          out.u8(5)
              .list(existing, (w, lease) -> w.u64(lease.id()).varint(lease.ttlSeconds()))
              .list(ended, ByteWriter::u64);
      case SetUsers(_, var users) -> users.encode(out.u8(6));
    }
  }

  private static void writeVersion(ByteWriter out, ImportedVersion version) {
    var pair = version.pair();
    out.varint(pair.modRevision()).u32(version.sub()).flag(version.tombstone());
    out.varint(pair.createRevision()).varint(pair.version()).u64(pair.lease());
    out.bytes(pair.key()).bytes(pair.value());
  }

  static ShadowCommand read(ByteReader in) {
    long owner = in.u64();
    int kind = in.u8();
    return switch (kind) {
      case 1 ->
          new Update(
              owner,
              in.varint(),
              in.varint(),
              StoredNames.read(ShadowMode.values(), in),
              in.flag(),
              in.varint(),
              in.bytes());
      case 2 -> new Clear(owner);
      case 3 -> new Load(owner, in.list(ShadowCommand::readVersion), in.varint(), in.varint());
      case 4 ->
          new Replay(owner, in.varint(), in.list(MutationCodec::read), in.list(ByteReader::u32));
      case 5 ->
          new SetLeases(
              owner,
              in.list(each -> new StoredLease(each.u64(), each.varint())),
              in.list(ByteReader::u64));
      case 6 -> new SetUsers(owner, AuthCopy.decode(in));
      default -> throw EnvelopeCodec.unknown("a log entry has a shadow command of kind " + kind);
    };
  }

  private static ImportedVersion readVersion(ByteReader in) {
    long main = in.varint();
    int sub = in.u32();
    boolean tombstone = in.flag();
    long created = in.varint();
    long version = in.varint();
    long lease = in.u64();
    var pair = new KeyValue(in.bytes(), created, main, version, lease, in.bytes());
    return new ImportedVersion(pair, sub, tombstone);
  }

  /// The operations of a change in a [Replay]; none for a lease or a compaction.
  static List<Operation> operations(Mutation change) {
    return switch (change) {
      case Operation.GuardedCommit commit -> commit.success();
      case Operation operation -> List.of(operation);
      case Mutation.Compact _, Mutation.GrantLease _, Mutation.RevokeLease _ -> List.of();
    };
  }

  @Override
  default void describe(CommandFields out) {
    var fields = out.kind("shadow");
    switch (this) {
      case Update update -> fields.text("mode", update.mode.name());
      case Clear _ -> fields.text("base", "begin");
      case Load load -> fields.number("versions", load.versions.size());
      case Replay replay ->
          fields.number("after", replay.afterRevision).number("revisions", replay.digests.size());
      case SetLeases leases -> fields.number("leases", leases.existing.size());
      case SetUsers set -> fields.number("users", set.users.users().size());
    }
  }
}
