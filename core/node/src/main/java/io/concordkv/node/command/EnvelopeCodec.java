package io.concordkv.node.command;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.auth.AuthChangeCodec;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.protocol.ClusterFeature;
import org.jspecify.annotations.Nullable;

/// The one codec of log payloads. The format is docs/formats/command.md.
public final class EnvelopeCodec {
  private static final int VERSION = 1;

  /// The offset behind the version, the group and the shard epoch.
  private static final int KIND_OFFSET = 1 + 8 + 8;

  /// Added to the kind of a step whose needs follow it.
  private static final int WITH_NEEDS = 0x80;

  /// The usual maximum size of a put in its envelope, without its user, key and value.
  private static final int PUT_BYTES = 88;

  /// The usual maximum size of a [WriteKey].
  private static final int KEY_BYTES = 32;

  private EnvelopeCodec() {}

  public static Bytes encode(CommandEnvelope envelope) {
    var out = new ByteWriter(expectedBytes(envelope));
    out.u8(VERSION).u64(envelope.group()).u64(envelope.shardEpoch());
    var needs = envelope.needs();
    out.u8(kind(envelope.command(), envelope.key()) | (needs == null ? 0 : WITH_NEEDS));
    var request = envelope.request();
    out.u64(request.node()).u64(request.incarnation()).u64(request.sequence());
    out.text(envelope.principal()).varint(envelope.authRevision());
    out.u64(envelope.proposedAtMillis());
    out.varint(envelope.mainRevision());
    out.varint(envelope.authorityTerm()).varint(envelope.resolvedRevision());
    write(out, envelope.command(), envelope.key());
    if (needs != null) {
      needs.write(out);
    }
    return out.finish();
  }

  private static int expectedBytes(CommandEnvelope envelope) {
    if (envelope.command() instanceof Command.Change(Operation.Put put)) {
      // UTF-8 has at most three bytes for a char.
      return (envelope.key() == null ? PUT_BYTES : PUT_BYTES + KEY_BYTES)
          + 3 * envelope.principal().length()
          + put.key().length()
          + put.value().length();
    }
    return 128;
  }

  /// Encodes a command without an envelope, as a journal has it.
  public static Bytes encodeBare(Command command) {
    return encodeBare(command, null);
  }

  /// Encodes a command without an envelope, with the idempotency key of a change.
  public static Bytes encodeBare(Command command, @Nullable WriteKey key) {
    var out = new ByteWriter(128).u8(kind(command, key));
    write(out, command, key);
    return out.finish();
  }

  private static int kind(Command command, @Nullable WriteKey key) {
    if (key == null) {
      return CommandKind.of(command).number();
    }
    return (key.holder() == null ? CommandKind.KEYED_CHANGE : CommandKind.HELD_BINDING).number();
  }

  private static void write(ByteWriter out, Command command, @Nullable WriteKey key) {
    if (key != null) {
      key.write(out);
    }
    write(out, command);
  }

  private static @Nullable WriteKey readKey(@Nullable CommandKind kind, ByteReader in) {
    boolean hasHolder = kind == CommandKind.HELD_BINDING;
    return hasHolder || kind == CommandKind.KEYED_CHANGE ? WriteKey.read(in, hasHolder) : null;
  }

  /// The idempotency key of a command without an envelope, or null if it has none.
  public static @Nullable WriteKey bareKey(Bytes encoded) {
    var in = new ByteReader(encoded);
    return readKey(CommandKind.of(in.u8()), in);
  }

  public static Command decodeBare(Bytes encoded) {
    var in = new ByteReader(encoded);
    int number = in.u8();
    var kind = CommandKind.of(number);
    if (kind == null) {
      throw unknown("a journal has the command kind " + number);
    }
    var _ = readKey(kind, in);
    var command = kind.read(in);
    in.end();
    return command;
  }

  private static void write(ByteWriter out, Command command) {
    switch (command) {
      case Command.Change(var mutation) -> MutationCodec.write(out, mutation);
      case Command.Auth(var change) -> AuthChangeCodec.write(out, change);
      case Command.SetFlushPoint() -> {}
      case Command.Reclaim(var plan) ->
          out.list(plan.tables(), ByteWriter::u64).list(plan.valueFiles(), ByteWriter::u64);
      case Command.Purge(var step) ->
          out.varint(step.target()).varint(step.main()).varint(step.sub()).varint(step.rows());
      case Command.TableChange change -> change.write(out);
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
    int number = in.u8();
    var request = new RequestId(in.u64(), in.u64(), in.u64());
    var principal = in.text();
    long authRevision = in.varint();
    long proposedAtMillis = in.u64();
    long mainRevision = in.varint();
    long authorityTerm = in.varint();
    long resolvedRevision = in.varint();
    var step = number < WITH_NEEDS ? null : CommandKind.of(number - WITH_NEEDS);
    boolean hasNeeds = step != null && step.isTransactionStep();
    var kind = hasNeeds ? step : CommandKind.of(number);
    if (kind == null) {
      throw unknown("a log entry has the command kind " + number);
    }
    var key = readKey(kind, in);
    var command = kind.read(in);
    var needs = hasNeeds ? ShardPositions.read(in) : null;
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
        command,
        needs,
        key);
  }

  /// Whether it is about members, without decoding the rest.
  public static boolean aboutMembers(Bytes encoded) {
    var kind = CommandKind.of(atKind(encoded).u8());
    return kind != null && kind.isAboutMembers();
  }

  /// Whether it is a [Command.Change], without decoding the rest.
  public static boolean isChange(Bytes encoded) {
    var kind = CommandKind.of(atKind(encoded).u8());
    return kind != null && kind.isChange();
  }

  /// Returns a copy with another [CommandEnvelope#mainRevision], without decoding the command.
  public static Bytes withRevision(Bytes encoded, long revision) {
    var in = atKind(encoded);
    var _ = in.raw(1 + 3 * Long.BYTES);
    var _ = in.bytes();
    var _ = in.varint();
    var _ = in.u64();
    var out = new ByteWriter(encoded.length() + 10).raw(encoded.slice(0, in.position()));
    var _ = in.varint();
    return out.varint(revision).raw(in.rest()).finish();
  }

  /// The change of the shard map in a command; null for other commands, which are not decoded.
  public static @Nullable ShardMapUpdate shardMapUpdate(Bytes encoded) {
    var kind = CommandKind.of(atKind(encoded).u8());
    return kind != null
            && kind.changesShardMap()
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

  static ConcordException unknown(String what) {
    return new ConcordException(
        ErrorCode.UNKNOWN_COMMAND,
        what
            + ", which this release does not know: a newer node wrote it. This node reads data up to "
            + ClusterFeature.describeNewestFormat()
            + ". Nothing is lost; start this node with the newer release");
  }
}
