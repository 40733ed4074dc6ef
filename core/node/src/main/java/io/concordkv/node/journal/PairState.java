package io.concordkv.node.journal;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.command.StoredNames;

/// A cluster as a primary or as a standby.
///
/// @param id a random number of the first primary, which its standbys and successors take over
/// @param generation counts the changes of the primary
/// @param peer the local name of the other cluster. With the role `ALONE`, it is the cluster that
///   expects this new one, or a former standby that may still fail over
/// @param wantedFenceMillis the fence that a standby asks for
/// @param fenceMillis the fence that the primary obeys, as far as this cluster knows, or 0 if there
///   is none
/// @param attempt the number of the last switchover that was asked for or begun. In a new cluster
///   that waits, the generation of its peer
/// @param complete whether a standby has its first complete copy. With the role `ALONE`, see
///   [#RESTORED]
/// @param cut the positions of the old primary that the last failover has kept, as
///   [DestinationShard#cutWithFingerprints]
public record PairState(
    PairRole role,
    long id,
    long generation,
    String peer,
    long peerCluster,
    long wantedFenceMillis,
    long fenceMillis,
    long attempt,
    boolean complete,
    ShardPositions cut) {
  public static final PairState NONE = of(PairRole.ALONE, 0, 0, "", 0, 0);

  /// The state of a cluster from a snapshot, until it is known that no peer has taken over.
  public static final PairState RESTORED = NONE.completed();

  /// The state at the start of the replication between two clusters.
  public static PairState of(
      PairRole role,
      long id,
      long generation,
      String peer,
      long peerCluster,
      long wantedFenceMillis) {
    return new PairState(
        role,
        id,
        generation,
        peer,
        peerCluster,
        wantedFenceMillis,
        0,
        0,
        false,
        ShardPositions.NONE);
  }

  /// Whether this is [#RESTORED], perhaps with the name of a peer that expects the cluster.
  public boolean isRestored() {
    return generation == 0 && complete;
  }

  public PairState as(PairRole next) {
    return as(next, attempt);
  }

  public PairState as(PairRole next, long nextAttempt) {
    return with(next, generation, fenceMillis, nextAttempt, complete, cut);
  }

  public PairState withFence(long wantedMillis, long millis) {
    return new PairState(
        role, id, generation, peer, peerCluster, wantedMillis, millis, attempt, complete, cut);
  }

  public PairState withCut(ShardPositions kept) {
    return with(role, generation, fenceMillis, attempt, complete, kept);
  }

  public PairState withPeer(String name, long cluster) {
    return new PairState(
        role,
        id,
        generation,
        name,
        cluster,
        wantedFenceMillis,
        fenceMillis,
        attempt,
        complete,
        cut);
  }

  public PairState inGeneration(long other) {
    return with(role, other, fenceMillis, attempt, complete, cut);
  }

  public PairState completed() {
    return with(role, generation, fenceMillis, attempt, true, cut);
  }

  /// The state after a change of the primary. The new one has no fence until a standby asks for it.
  public PairState nextGeneration(PairRole next) {
    return with(next, generation + 1, 0, attempt, true, ShardPositions.NONE);
  }

  private PairState with(
      PairRole role,
      long generation,
      long fenceMillis,
      long attempt,
      boolean complete,
      ShardPositions cut) {
    return new PairState(
        role,
        id,
        generation,
        peer,
        peerCluster,
        wantedFenceMillis,
        fenceMillis,
        attempt,
        complete,
        cut);
  }

  public void write(ByteWriter out) {
    out.text(role.name()).u64(id).varint(generation).text(peer).u64(peerCluster);
    cut.write(out.varint(wantedFenceMillis).varint(fenceMillis).varint(attempt).flag(complete));
  }

  public static PairState read(ByteReader in) {
    return new PairState(
        StoredNames.read(PairRole.values(), in),
        in.u64(),
        in.varint(),
        in.text(),
        in.u64(),
        in.varint(),
        in.varint(),
        in.varint(),
        in.flag(),
        ShardPositions.read(in));
  }
}
