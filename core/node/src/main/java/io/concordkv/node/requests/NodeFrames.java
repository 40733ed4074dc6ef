package io.concordkv.node.requests;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import java.util.List;

/// The frames between nodes beside replication: commands forwarded to the leader, and questions
/// about leases, hashes and features. The format is docs/formats/node-frames.md.
public final class NodeFrames {
  /// @param reply whether this frame is the response to a question
  /// @param format the format version of the sender's release
  /// @param holds whether the sender keeps the cluster from finalizing an upgrade by itself
  public record FeatureLevel(int level, boolean reply, int format, boolean holds) {}

  /// @param remove whether to delete the replica; otherwise this is a question
  public record RemoveReplica(long term, boolean remove) {}

  /// The hash of a member's keyspace at `revision`, of all data since `compactRevision`.
  public record Hash(long revision, int hash, long compactRevision) {}

  /// Questions about a lease that only the leader can respond.
  public enum Question {
    KEEP_ALIVE,
    TIME_TO_LIVE,
    TIME_TO_LIVE_AND_KEYS
  }

  /// @param term the term of the forwarded command, or 0 if the sender named none
  record Refused(long sequence, ErrorCode why, long term) {}

  /// @param term the only term in which a leader may propose the command
  record ForwardedInTerm(long term, Bytes command) {}

  public record Ask(long sequence, Question question, long lease) {}

  /// @param error the name of the error, or empty if the question has succeeded
  public record AnswerTo(long sequence, String error, long revision, LeaseState state) {}

  private NodeFrames() {}

  static Frame forward(long group, ForwardedInTerm forwarded) {
    var command = forwarded.command;
    var out = new ByteWriter(command.length() + 10).varint(forwarded.term).raw(command);
    return frame(group, FrameKind.FORWARD_IN_TERM, out);
  }

  static ForwardedInTerm readForwardedInTerm(Bytes payload) {
    var in = new ByteReader(payload);
    return new ForwardedInTerm(in.varint(), in.rest());
  }

  /// Not on the lane of the log: there it could take the place of a large entry.
  static Frame checksTerms(long group) {
    return new Frame(Lane.CONTROL, group, FrameKind.CHECKS_TERMS.number(), Bytes.EMPTY);
  }

  static Frame refused(long group, Refused refused) {
    var out = new ByteWriter().u64(refused.sequence).text(refused.why.name());
    return frame(group, FrameKind.REFUSED, refused.term == 0 ? out : out.varint(refused.term));
  }

  static Refused readRefused(Bytes payload) {
    var in = new ByteReader(payload);
    long sequence = in.u64();
    var why = named(ErrorCode.values(), in.text());
    return new Refused(sequence, why, in.remaining() == 0 ? 0 : in.varint());
  }

  public static Frame ask(long group, Ask ask) {
    return frame(
        group,
        FrameKind.ASK,
        new ByteWriter().u64(ask.sequence).text(ask.question.name()).u64(ask.lease));
  }

  public static Ask readAsk(Bytes payload) {
    var in = new ByteReader(payload);
    return new Ask(in.u64(), named(Question.values(), in.text()), in.u64());
  }

  public static Frame answer(long group, AnswerTo answer) {
    var state = answer.state;
    return frame(
        group,
        FrameKind.ANSWER,
        new ByteWriter()
            .u64(answer.sequence)
            .text(answer.error)
            .u64(answer.revision)
            .u64(state.id())
            .u64(state.ttlSeconds())
            .u64(state.grantedSeconds())
            .list(state.keys(), ByteWriter::bytes));
  }

  public static AnswerTo readAnswer(Bytes payload) {
    var in = new ByteReader(payload);
    return new AnswerTo(
        in.u64(),
        in.text(),
        in.u64(),
        new LeaseState(in.u64(), in.u64(), in.u64(), in.list(ByteReader::bytes)));
  }

  public static Frame askHash(long group, long revision) {
    return frame(group, FrameKind.ASK_HASH, new ByteWriter().u64(revision));
  }

  public static long readAskHash(Bytes payload) {
    return new ByteReader(payload).u64();
  }

  public static Frame hash(long group, Hash hash) {
    return frame(
        group,
        FrameKind.HASH,
        new ByteWriter().u64(hash.revision).u32(hash.hash).u64(hash.compactRevision));
  }

  public static Hash readHash(Bytes payload) {
    var in = new ByteReader(payload);
    return new Hash(in.u64(), in.u32(), in.u64());
  }

  public static Frame featureLevel(boolean reply, boolean holds) {
    var out = new ByteWriter().u32(ClusterFeature.NEWEST.level()).flag(reply);
    return frame(1, FrameKind.LEVEL, out.u8(ClusterFeature.FORMAT_VERSION).flag(holds));
  }

  /// A release before format 8 sends only the first two fields. It is refused, but must be named.
  public static FeatureLevel readFeatureLevel(Bytes payload) {
    var in = new ByteReader(payload);
    int level = in.u32();
    boolean reply = in.flag();
    return in.remaining() == 0
        ? new FeatureLevel(level, reply, ClusterFeature.upTo(level).format(), false)
        : new FeatureLevel(level, reply, in.u8(), in.flag());
  }

  public static Frame removeReplica(long group, long term, boolean remove) {
    return frame(group, FrameKind.REMOVE_REPLICA, new ByteWriter().varint(term).flag(remove));
  }

  public static RemoveReplica readRemoveReplica(Bytes payload) {
    var in = new ByteReader(payload);
    return new RemoveReplica(in.varint(), in.flag());
  }

  /// @param term the term of the node's tombstone, or 0 if it has a replica or never had one
  public static Frame replicaRemoved(long group, long term) {
    return frame(group, FrameKind.REPLICA_REMOVED, new ByteWriter().varint(term));
  }

  public static long readReplicaRemoved(Bytes payload) {
    return new ByteReader(payload).varint();
  }

  private static <E extends Enum<E>> E named(E[] known, String name) {
    for (var each : known) {
      if (each.name().equals(name)) {
        return each;
      }
    }
    throw new CorruptionError("damaged frame: it says " + name + ", which is nothing here");
  }

  /// The response of a node that cannot decide: the asking node repeats its question.
  public static AnswerTo undecided(Ask ask) {
    var nothing = new LeaseState(ask.lease, 0, 0, List.of());
    return new AnswerTo(ask.sequence, ErrorCode.NOT_LEADER.name(), 0, nothing);
  }

  private static Frame frame(long group, FrameKind kind, ByteWriter payload) {
    return kind.frame(group, payload.finish());
  }
}
