package io.concordkv.node.command;

import io.concordkv.base.ByteReader;
import io.concordkv.base.ByteWriter;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.node.auth.AuthChangeCodec;
import io.concordkv.node.cluster.ShardMapUpdate;
import org.jspecify.annotations.Nullable;

/// The one codec of log payloads. The format is docs/formats/command.md.
public final class EnvelopeCodec {
  private static final int VERSION = 1;

  /// The offset behind the version, the group and the shard epoch.
  private static final int KIND_OFFSET = 1 + 8 + 8;

  /// Kinds of commands. A number is never reused.
  private static final int CHANGE = 1;

  private static final int PUBLISH = 2;
  private static final int FOUND = 3;
  private static final int ADD_MEMBER = 4;
  private static final int REMOVE_MEMBER = 5;
  private static final int PROMOTE_MEMBER = 6;
  private static final int UPDATE_MEMBER = 7;
  private static final int CHECKPOINT_LEASES = 8;
  private static final int RECOVER = 9;
  private static final int REPLACE_MEMBERS = 10;
  private static final int RELEASE_MEMBERS = 11;
  private static final int SET_FLUSH_POINT = 12;
  private static final int PURGE = 13;
  private static final int AUTH = 14;
  private static final int NOTICE = 15;
  private static final int UPDATE_SHARD_MAP = 16;
  private static final int PREPARE = 17;
  private static final int DECIDE = 18;
  private static final int RESOLVE = 19;
  private static final int FORGET = 20;

  /// As [#UPDATE_SHARD_MAP], with a closed or a ranked keyspace. An older release must stop at this
  /// command: it would refuse the row, and go on with another map than that of the other members.
  private static final int CLOSED_SHARD_MAP = 21;

  /// The first byte of a notice about a downgrade. For an alarm it is 0 or 1.
  private static final int DOWNGRADE = 2;

  private EnvelopeCodec() {}

  public static Bytes encode(CommandEnvelope envelope) {
    var out = new ByteWriter(128);
    out.u8(VERSION).u64(envelope.group()).u64(envelope.shardEpoch());
    out.u8(kind(envelope.command()));
    var request = envelope.request();
    out.u64(request.node()).u64(request.incarnation()).u64(request.sequence());
    out.text(envelope.principal()).varint(envelope.authRevision());
    out.u64(envelope.proposedAtMillis());
    out.varint(envelope.mainRevision());
    out.varint(envelope.authorityTerm()).varint(envelope.resolvedRevision());
    switch (envelope.command()) {
      case Command.Change(var mutation) -> MutationCodec.write(out, mutation);
      case Command.Auth(var change) -> AuthChangeCodec.write(out, change);
      case Command.SetFlushPoint() -> {}
      case Command.Purge(var step) ->
          out.varint(step.target()).varint(step.main()).varint(step.sub()).varint(step.rows());
      case Command.SetAlarm(var active, var alarm) ->
          out.flag(active).u64(alarm.member()).u32(alarm.type());
      case Command.CheckpointLeases(var leases) ->
          out.list(leases, (w, each) -> w.u64(each.lease()).varint(each.seconds()));
      case Command.SetDowngrade(var target) -> out.u8(DOWNGRADE).text(target);
      case Command.UpdateShardMap(var update) ->
          out.varint(update.ifVersion())
              .list(update.rows(), (w, row) -> w.bytes(row.key()).bytes(row.value()));
      case Command.TransactionStep step -> TransactionCodec.writeStep(out, step);
      case Command.Publish(var member, var name, var urls, var directoryId) ->
          out.u64(member).text(name).list(urls, ByteWriter::text).u64(directoryId);
      case Command.Found(var founders) ->
          out.list(
              founders, (w, each) -> w.u64(each.member()).list(each.peerUrls(), ByteWriter::text));
      case Command.AddMember(var member, var urls, var type) ->
          MemberType.write(out.u64(member).list(urls, ByteWriter::text), type);
      case Command.RemoveMember(var member) -> out.u64(member);
      case Command.ReleaseMembers(var members) -> out.list(members, ByteWriter::u64);
      case Command.Recover(var survivors, var by) -> out.list(survivors, ByteWriter::u64).text(by);
      case Command.PromoteMember(var member) -> out.u64(member);
      case Command.UpdateMember(var member, var urls) ->
          out.u64(member).list(urls, ByteWriter::text);
      case Command.ReplaceMembers(var successions) ->
          out.list(
              successions,
              (w, each) ->
                  w.u64(each.member())
                      .u64(each.successor())
                      .list(each.peerUrls(), ByteWriter::text));
    }
    return out.finish();
  }

  /// Fails with [ErrorCode#UNKNOWN_COMMAND] if the version or the kind is unknown: a later release
  /// wrote it. Skipping it would make this replica differ from the others.
  public static CommandEnvelope decode(Bytes encoded) {
    var in = new ByteReader(encoded);
    int version = in.u8();
    if (version != VERSION) {
      throw unknown("a log entry has format version " + version);
    }
    long group = in.u64();
    long shardEpoch = in.u64();
    int kind = in.u8();
    var request = new RequestId(in.u64(), in.u64(), in.u64());
    var principal = in.text();
    long authRevision = in.varint();
    long proposedAtMillis = in.u64();
    long mainRevision = in.varint();
    long authorityTerm = in.varint();
    long resolvedRevision = in.varint();
    var command =
        switch (kind) {
          case CHANGE -> new Command.Change(MutationCodec.read(in));
          case AUTH -> new Command.Auth(AuthChangeCodec.read(in));
          case SET_FLUSH_POINT -> new Command.SetFlushPoint();
          case PURGE -> new Command.Purge(purgeStep(in));
          case NOTICE -> notice(in);
          case UPDATE_SHARD_MAP, CLOSED_SHARD_MAP ->
              new Command.UpdateShardMap(
                  new ShardMapUpdate(
                      in.varint(),
                      in.list(each -> new ShardMapUpdate.Row(each.bytes(), each.bytes()))));
          case PREPARE -> TransactionCodec.readPrepare(in);
          case DECIDE -> TransactionCodec.readDecide(in);
          case RESOLVE -> TransactionCodec.readResolve(in);
          case FORGET -> TransactionCodec.readForget(in);
          case CHECKPOINT_LEASES ->
              new Command.CheckpointLeases(
                  in.list(each -> new Command.LeaseTime(each.u64(), each.varint())));
          case PUBLISH ->
              new Command.Publish(in.u64(), in.text(), in.list(ByteReader::text), in.u64());
          case FOUND -> new Command.Found(in.list(EnvelopeCodec::founder));
          case ADD_MEMBER ->
              new Command.AddMember(in.u64(), in.list(ByteReader::text), MemberType.read(in));
          case RECOVER -> new Command.Recover(in.list(ByteReader::u64), in.text());
          case REMOVE_MEMBER -> new Command.RemoveMember(in.u64());
          case PROMOTE_MEMBER -> new Command.PromoteMember(in.u64());
          case UPDATE_MEMBER -> new Command.UpdateMember(in.u64(), in.list(ByteReader::text));
          case RELEASE_MEMBERS -> new Command.ReleaseMembers(in.list(ByteReader::u64));
          case REPLACE_MEMBERS -> new Command.ReplaceMembers(in.list(EnvelopeCodec::succession));
          default -> throw unknown("a log entry has the command kind " + kind);
        };
    in.end();
    return new CommandEnvelope(
        group,
        shardEpoch,
        request,
        principal,
        authRevision,
        proposedAtMillis,
        mainRevision,
        authorityTerm,
        resolvedRevision,
        command);
  }

  private static Command.Notice notice(ByteReader in) {
    int first = in.u8();
    return switch (first) {
      case 0, 1 -> new Command.SetAlarm(first == 1, new Alarm(in.u64(), in.u32()));
      case DOWNGRADE -> new Command.SetDowngrade(in.text());
      default -> throw unknown("a log entry has a notice of kind " + first);
    };
  }

  private static PurgeStep purgeStep(ByteReader in) {
    long target = in.varint();
    long main = in.varint();
    long sub = in.varint();
    long rows = in.varint();
    if (sub > Integer.MAX_VALUE || rows < 1 || rows > PurgeStep.MAX_ROWS) {
      throw new CorruptionError("a step of purging looks at %d rows".formatted(rows));
    }
    return new PurgeStep(target, main, (int) sub, (int) rows);
  }

  private static Command.Founder founder(ByteReader in) {
    return new Command.Founder(in.u64(), in.list(ByteReader::text));
  }

  private static Command.Succession succession(ByteReader in) {
    return new Command.Succession(in.u64(), in.u64(), in.list(ByteReader::text));
  }

  /// Whether it is about members, without decoding the rest.
  public static boolean aboutMembers(Bytes encoded) {
    int kind = atKind(encoded).u8();
    return (kind >= PUBLISH && kind <= UPDATE_MEMBER)
        || (kind >= RECOVER && kind <= RELEASE_MEMBERS);
  }

  /// The change of the shard map in a command; null for other commands, which are not decoded.
  public static @Nullable ShardMapUpdate shardMapUpdate(Bytes encoded) {
    int kind = atKind(encoded).u8();
    return (kind == UPDATE_SHARD_MAP || kind == CLOSED_SHARD_MAP)
            && decode(encoded).command() instanceof Command.UpdateShardMap(var update)
        ? update
        : null;
  }

  /// Decodes only the id of the request.
  public static RequestId request(Bytes encoded) {
    var in = atKind(encoded);
    var _ = in.u8();
    return new RequestId(in.u64(), in.u64(), in.u64());
  }

  /// The payload may come from another node and be too short.
  private static ByteReader atKind(Bytes encoded) {
    var in = new ByteReader(encoded);
    var _ = in.raw(KIND_OFFSET);
    return in;
  }

  private static int kind(Command command) {
    return switch (command) {
      case Command.Change _ -> CHANGE;
      case Command.Auth _ -> AUTH;
      case Command.SetFlushPoint _ -> SET_FLUSH_POINT;
      case Command.Purge _ -> PURGE;
      case Command.UpdateShardMap(var update) ->
          update.hasClosedOrRankedKeyspace() ? CLOSED_SHARD_MAP : UPDATE_SHARD_MAP;
      case Command.Prepare _ -> PREPARE;
      case Command.Decide _ -> DECIDE;
      case Command.Resolve _ -> RESOLVE;
      case Command.Forget _ -> FORGET;
      case Command.CheckpointLeases _ -> CHECKPOINT_LEASES;
      case Command.SetAlarm _, Command.SetDowngrade _ -> NOTICE;
      case Command.Publish _ -> PUBLISH;
      case Command.Found _ -> FOUND;
      case Command.AddMember _ -> ADD_MEMBER;
      case Command.RemoveMember _ -> REMOVE_MEMBER;
      case Command.ReleaseMembers _ -> RELEASE_MEMBERS;
      case Command.Recover _ -> RECOVER;
      case Command.PromoteMember _ -> PROMOTE_MEMBER;
      case Command.UpdateMember _ -> UPDATE_MEMBER;
      case Command.ReplaceMembers _ -> REPLACE_MEMBERS;
    };
  }

  private static ConcordException unknown(String what) {
    return new ConcordException(
        ErrorCode.UNKNOWN_COMMAND,
        what
            + ", which this release does not know: a newer node wrote it. Nothing is lost;"
            + " start this node with the newer release");
  }
}
