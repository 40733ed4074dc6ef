package io.concordkv.node.standby;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.copy.CallPayloads;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.copy.MemberCall;
import java.time.Duration;

/// Finds out whether this cluster is a clone: a copy of the disks of a primary or a standby. On the
/// loop.
///
/// A clone has all stored ids of its original, but not its *incarnation*: a random number in the
/// memory of the leader. The other cluster calls only the addresses in its settings. So a cluster
/// asks its partner for the incarnation at these addresses, and compares it with its own.
final class CloneCheck {
  private static final Duration PERIOD = Duration.ofSeconds(2);

  enum Verdict {
    ORIGINAL,
    CLONE,
    /// This cluster's leader has changed, or has not responded.
    UNKNOWN
  }

  private final ClusterJournals journals;
  private final PeerWatch watch;

  /// The last definite verdict.
  private boolean clone;

  /// Whether a check or the pause after it is running.
  private boolean pending;

  /// The peer's incarnation that was last noted, or 0.
  private long peerIncarnation;

  CloneCheck(ClusterJournals journals, PeerWatch watch) {
    this.journals = journals;
    this.watch = watch;
    journals.register(
        ClusterCall.INCARNATION,
        (in, reply) -> {
          boolean ofPeer = in.flag();
          Completion<Long> answer = CallPayloads.encoding((value, out) -> out.u64(value), reply);
          return ofPeer ? () -> askPeer(false, answer) : () -> askLeader(answer);
        });
  }

  /// The last known result. Only the leader has one.
  boolean isClone() {
    return clone;
  }

  /// The last known incarnation of the other cluster, or 0 if none is known.
  long peerIncarnation() {
    return peerIncarnation;
  }

  /// The problem of a clone, with the next step.
  String problem() {
    var pair = journals.context().copies().pair();
    return "this cluster runs on a copy of the disks of another one, and %s is paired with that one. `concord standby detach%s` makes this cluster independent, and leaves the pair as it is"
        .formatted(pair.peer(), pair.role().follows() ? " --both-writable" : "");
  }

  void sweep(boolean leads) {
    if (!leads || watch.partner() == null) {
      clone = false;
    } else if (!pending) {
      pending = true;
      ask(
          Completion.of(
              verdict -> {
                clone = verdict == Verdict.UNKNOWN ? clone : verdict == Verdict.CLONE;
                notePeer();
              },
              _ -> notePeer()));
    }
  }

  private void notePeer() {
    Runnable pause = () -> journals.context().env().loop().after(PERIOD, () -> pending = false);
    askPeer(
        false,
        Completion.of(
            incarnation -> {
              peerIncarnation = incarnation;
              pause.run();
            },
            _ -> pause.run()));
  }

  /// Checks on any member. Fails if one of the clusters cannot call the other.
  void ask(Completion<Verdict> reply) {
    Completion<Verdict> lenient = Completion.of(reply::done, _ -> reply.done(Verdict.UNKNOWN));
    askLeader(lenient.after(own -> askPeer(true, reply.after(seen -> judge(own, seen, lenient)))));
  }

  private void judge(long own, long seen, Completion<Verdict> reply) {
    if (seen == own) {
      reply.done(Verdict.ORIGINAL);
    } else {
      askLeader(reply.after(again -> reply.done(again == own ? Verdict.CLONE : Verdict.UNKNOWN)));
    }
  }

  private void askLeader(Completion<Long> reply) {
    journals
        .shards()
        .call(ShardMap.DEFAULT_SHARD, MemberCall.INCARNATION, _ -> {}, ByteReader::u64, reply);
  }

  private void askPeer(boolean ofItsPeer, Completion<Long> reply) {
    watch.link().call(ClusterCall.INCARNATION, out -> out.flag(ofItsPeer), ByteReader::u64, reply);
  }
}
