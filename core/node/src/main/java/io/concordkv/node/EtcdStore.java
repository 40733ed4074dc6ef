package io.concordkv.node;

import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.browse.BrowsePage;
import io.concordkv.mvcc.browse.BrowseQuery;
import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.access.AccessControl;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.WatchHandle;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.maintenance.ClusterAlarms;
import io.concordkv.node.maintenance.EtcdSnapshots;
import io.concordkv.node.members.ClusterMembership;
import java.util.List;
import java.util.function.Consumer;

/// The requests to one etcd keyspace at this node.
///
/// Any thread may call the methods. They return at once. Replies run on the loop of the node and
/// must not block.
public interface EtcdStore {
  /// Reads keys. A serializable read uses the local state. A linearizable read sees every write
  /// that was acknowledged before the call.
  void range(RangeQuery query, boolean serializable, Reply<Answer<Result.Ranged>> reply);

  /// Lists folders and keys, or the versions of a key, under the rules of [#range].
  void browse(BrowseQuery query, boolean serializable, Reply<Answer<BrowsePage>> reply);

  /// Writes: a put, a deletion, a guarded commit, the end of a lease. A read-only guarded commit
  /// does not go through the log.
  void write(Mutation mutation, Reply<Answer<Result>> reply);

  /// Runs a read-only guarded commit on the local state.
  void readSerializable(Operation.GuardedCommit commit, Reply<Answer<Result>> reply);

  /// `physical`: the reply waits until this node has deleted the compacted revisions.
  void compact(long revision, boolean physical, Reply<Answer<Result>> reply);

  /// Grants a lease. If `id` is 0, the node chooses one.
  void grantLease(long id, long ttlSeconds, Reply<Answer<Result>> reply);

  /// The granted TTL, or 0 if there is no such lease.
  void keepAlive(long id, Reply<Answer<Long>> reply);

  void timeToLive(long id, boolean keys, Reply<Answer<LeaseState>> reply);

  void leases(Reply<Answer<List<Long>>> reply);

  /// Opens a stream of watches with the permissions of `caller`. Its consumer, `sink`, is called on
  /// the loop.
  WatchHandle watch(WatchSink sink, Caller caller);

  /// Checks the permissions of requests.
  AccessControl access();

  /// Users, roles and logins.
  UserAccounts accounts();

  /// The members that replicate the keyspace, and changes of them.
  ClusterMembership membership();

  ClusterAlarms alarms();

  /// The local state in the format of etcd.
  EtcdSnapshots etcdSnapshots();

  void status(Reply<Answer<NodeStatus>> reply);

  /// The header of a response that shows the state at `revision`. On the loop.
  Header header(long revision);

  /// The checksum of all data that this member stores.
  void hash(Reply<Answer<Integer>> reply);

  /// The checksum of the keyspace up to `revision`, or up to the latest one if that is 0. It is
  /// equal on all members.
  void hashKeyspace(long revision, Reply<Answer<KeyspaceHash>> reply);

  /// Frees the disk space of compacted revisions at this member, and responds afterwards. A store
  /// without files has nothing to do.
  default void defragment(Reply<Boolean> reply) {
    reply.done(true);
  }

  /// An upper bound for the create revisions of all deleted keys, or 0 if it is unknown. On the
  /// loop.
  default long deletedCreateRevision() {
    return 0;
  }

  /// The storage quota of this member, or 0 if it has none. On the loop.
  long quotaBytes();

  void moveLeader(long target, Reply<Header> reply);

  /// Reports to `observer`, now and at each change, whether a leader is known. On the loop.
  void observeLeader(Consumer<Boolean> observer);

  /// Reports whether this member knows a leader, now and at each change. A follower whose disk or
  /// state has stalled reports no leader.
  default void observeFollowing(Consumer<Boolean> observer) {
    observeLeader(observer);
  }

  /// Reports the type of this member to `observer`, now and at each change. On the loop.
  void observeMemberType(Consumer<MemberType> observer);
}
