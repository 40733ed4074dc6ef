package io.concordkv.node.standby;

import io.concordkv.node.api.Reply;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.journal.PairRole;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// The commands of an operator for a primary cluster and its standby. Any thread may call them, on
/// any member with data. A wrong command fails with `STANDBY_REFUSED` and the reason.
///
/// An accepted command continues if its call ends.
public interface Standby {
  /// A change that the old primary has and the new one lacks. For a drop or a setting, the shard,
  /// the revision and the time are 0.
  ///
  /// @param summary the kind of the change and its first keys, without values
  record LostChange(String keyspace, long shard, long revision, long millis, String summary) {}

  /// @param changes the first ones
  /// @param total the number of all lost records
  /// @param keyspaces those with a shard whose records are unknown: the new primary never had it,
  ///   or its journal has overflowed. Also a remark if drops and settings could not be compared
  /// @param unverified the keyspaces with a shard whose last copied record cannot be compared.
  ///   After a start on older disks, they may have further losses
  record Loss(
      List<LostChange> changes, long total, List<String> keyspaces, List<String> unverified) {}

  /// The comparison of a shard in both clusters, at `revision`.
  record Comparison(String keyspace, long shard, long revision, boolean equal) {}

  /// A consequence of `follow` or `detach` that the operator accepts.
  enum Consent {
    /// The data of this cluster is deleted.
    DISCARD,
    /// The data of an encrypted primary is stored without encryption.
    PLAIN,
    /// Authentication ends, or copied keyspaces open without the users that protect them.
    OPEN,
    /// A primary lifts its fence without a response from the standby, which must stay stopped.
    STANDBY_IS_STOPPED,
    /// This cluster accepts writes, although its peer does or may.
    BOTH_WRITABLE
  }

  /// Sets the other clusters that this member may call, by name. Their links complete on the loop.
  ///
  /// @param standbyOf the cluster that a new one follows by itself, or empty if there is none
  /// @param asked runs on the loop once the calls have ended that decide whether this member serves
  void connect(SortedMap<String, ClusterLink> peers, String standbyOf, Runnable asked);

  /// Reports on the loop why this new cluster serves nobody, now and at each change. The text is
  /// empty if it serves.
  void observeWaiting(Consumer<String> observer);

  /// The status of about a second ago, which needs no quorum, or empty if the cluster serves alone.
  /// On the loop.
  Optional<StandbyStatus> recentStatus();

  /// The founding id of this cluster, or 0 if it is unknown. On the loop.
  long founding();

  /// Risks that do not stop the copy, such as a missing backup schedule. On the loop.
  List<String> warnings();

  /// Reports the role and the generation on the loop, now and at each change.
  void observeRole(BiConsumer<PairRole, Long> observer);

  void status(Reply<StandbyStatus> reply);

  /// Makes this cluster the standby of `peer`.
  ///
  /// @param fenceAfter the time without its standby after which the primary stops, or zero if it
  ///   never stops
  void follow(String peer, Duration fenceAfter, Set<Consent> consents, Reply<StandbyStatus> reply);

  /// Exchanges the roles without a loss. Both clusters accept it. It takes at most 30 seconds.
  void switchover(Reply<StandbyStatus> reply);

  /// Makes this standby the primary, with the data that it has. It waits for the fence.
  ///
  /// @param dryRun only checks the conditions
  void failover(boolean primaryIsStopped, boolean dryRun, Reply<StandbyStatus> reply);

  /// Ends the replication between the clusters. A primary continues to serve alone; a standby or a
  /// waiting cluster becomes independent.
  void detach(Set<Consent> consents, Reply<StandbyStatus> reply);

  /// Ends the pair of clusters, without overriding any check.
  default void detach(Reply<StandbyStatus> reply) {
    detach(EnumSet.noneOf(Consent.class), reply);
  }

  /// On a fenced cluster: the changes that the failover has lost, at most `limit` and 1,000.
  void lost(int limit, Reply<Loss> reply);

  /// On a standby: compares the hash of each shard with that in the primary. Fails if the standby
  /// does not get the current state of the primary within 5 seconds.
  void verify(Reply<List<Comparison>> reply);
}
