package io.concordkv.node.protocol;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.replica.ReplicaHost;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import org.jspecify.annotations.Nullable;

/// The kinds of frames between nodes beside replication, which has the numbers below 64. A number
/// is never reused. The format is docs/formats/node-frames.md.
public enum FrameKind {
  /// A command for the leader to propose in any term. Only release 1.2 sends it.
  FORWARD(64),

  /// The command was not proposed, with the reason.
  REFUSED(65),

  /// A question about a lease.
  ASK(66),
  ANSWER(67),

  /// Asks for the hash of the keyspace at a revision.
  ASK_HASH(68),
  HASH(69),

  // Release 1.2 sends the kinds 70 and 71, and needs no response.

  /// A command for the leader of one term to propose.
  FORWARD_IN_TERM(72),

  /// Tells the sender of a [#FORWARD] that this node also knows [#FORWARD_IN_TERM].
  CHECKS_TERMS(73),

  /// The number of replicas that the sender can hold.
  CAPACITY(77),

  /// The leader of a shard asks a removed member whether its replica is gone, or tells it to delete
  /// the replica.
  REMOVE_REPLICA(78),

  /// The term of the tombstone of a removed replica.
  REPLICA_REMOVED(79),

  /// The replicas of a node. Without a payload, the question for them.
  LOAD(80),

  /// The newest [ClusterFeature] that the sender knows.
  LEVEL(81),

  /// Asks the leader of a shard to let another node lead.
  LEAD(82),

  /// Introduces the server of a member.
  CARD(83),

  /// Tells a witness the version of the shard map.
  MAP_VERSION(115),

  /// The shard map for a witness. Without a payload, the question for it.
  WITNESS_MAP(116),

  /// Asks a member with data to store the labels of a witness.
  WITNESS_LABELS(117),

  /// Measures the round trip to a member.
  ROUND_TRIP(118),

  /// This kind and those up to [#FINDINGS] belong to transactions.
  PREPARE(84),
  VOTE(85),
  RESOLVE(86),
  RESOLVED(87),
  STATUS_QUERY(88),
  STATUS_REPLY(89),
  ATTEMPT(90),
  ATTEMPT_RESULT(91),
  READ_BARRIER(92),
  LOCK(93),
  LOCK_ANSWER(94),
  KEEP_LOCKS(95),
  RELEASE_LOCKS(96),
  SEARCH_CYCLE(97),
  ABORT_LOCK(98),
  ATTEMPT_LIMIT(99),
  REVISIONS(100),
  INQUIRY(101),
  FINDINGS(102),

  /// A request about the journal of a shard, for its leader.
  JOURNAL_CALL(103),

  JOURNAL_ANSWER(104),
  /// A request about a lease of a sharded keyspace, for any replica of a shard.
  LEASE_CALL(121),
  LEASE_RESULT(122),

  /// Reads the clocks of a member.
  CLOCK(123),
  /// A message about a consistent cut across shards.
  CUT(124),

  /// A message about a call that the server of a member forwards.
  CALL(125),

  /// Before authentication starts, asks a member to confirm an applied index, or confirms it.
  USERS_STORED(126),
  /// Asks the sequencer of a keyspace for revisions, and for its table.
  SEQUENCER_CALL(127),
  SEQUENCER_RESPONSE(128),
  /// Asks the leader of a shard to reach a revision, with an empty entry if necessary.
  ADVANCE(129);

  private static final @Nullable FrameKind[] BY_NUMBER = new FrameKind[256];

  static {
    for (var kind : values()) {
      Check.that(kind.number >= ReplicaHost.FIRST_NODE_KIND, "replication has the lower numbers");
      Check.that(BY_NUMBER[kind.number] == null, "each kind of frame has a number of its own");
      BY_NUMBER[kind.number] = kind;
    }
  }

  private final int number;

  FrameKind(int number) {
    this.number = number;
  }

  /// The kind of `frame`; null if it is unknown. Receivers ignore such a frame: a newer release may
  /// send it.
  public static @Nullable FrameKind of(Frame frame) {
    int number = frame.kind();
    return number >= 0 && number < BY_NUMBER.length ? BY_NUMBER[number] : null;
  }

  public int number() {
    return number;
  }

  public boolean matches(Frame frame) {
    return frame.kind() == number;
  }

  /// A frame of this kind on the lane of the log.
  public Frame frame(long group, Bytes payload) {
    return new Frame(Lane.DATA, group, number, payload);
  }
}
