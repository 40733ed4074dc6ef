package io.concordkv.server.rpc;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.CallCredentials;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.coordination.CoordinatedKeyspace;
import io.concordkv.edge.feature.ServerContext;
import io.concordkv.edge.keyspace.KeyspaceLocation;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.keyspace.SelectedKeyspace;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.local.NodeAnswers;
import io.concordkv.edge.sharded.ShardedRules;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.txn.Priority;
import io.grpc.Metadata;
import io.grpc.StatusException;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Finds the keys of locks and elections: in the local replica while that serves the whole
/// keyspace, and otherwise by the keyspace's routes, which check the caller again.
final class LockKeyspace implements CoordinatedKeyspace {
  /// The services of a replica for keys, watches and leases, without the checks of its keyspace.
  record LocalServices(HostedShard store, LocalMethods methods, OpenStreams streams) {}

  private static final long COMMIT_MILLIS = 5000;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final ServerContext server;
  private final String name;
  private final OpenStreams member;
  private final @Nullable LocalServices local;

  /// Null before the first call.
  private volatile @Nullable KeyspaceDescriptor keyspace;

  /// @param name that of the keyspace, or of one of its shards
  /// @param member the streams that stop with the member
  /// @param local null for the services of a sharded keyspace
  LockKeyspace(
      ServerContext server, String name, OpenStreams member, @Nullable LocalServices local) {
    this.server = server;
    this.name = name;
    this.member = member;
    this.local = local;
    keyspace = isDefault() ? KeyspaceDescriptor.DEFAULT : null;
  }

  private boolean isDefault() {
    return name.equals(KeyspaceSelector.DEFAULT);
  }

  /// Fails after a drop, even if a new keyspace has the same name.
  private KeyspaceDescriptor existing() throws StatusException {
    var map = server.keyspaces().map();
    var known = keyspace;
    var current =
        known == null
            ? map.keyspace(ShardName.parse(name).keyspace())
            : isDefault() ? known : map.keyspace(known.id());
    if (current == null) {
      throw ErrorStatuses.of(ErrorCode.KEYSPACE_NOT_FOUND).asException();
    }
    keyspace = current;
    return current;
  }

  /// The replica that serves `name` on this member now, or null if there is none.
  private @Nullable HostedShard replica() {
    return switch (server.keyspaces().find(name)) {
      case KeyspaceLocation.Here(var store) -> store;
      case KeyspaceLocation.Part(var store, _) -> store;
      case null, default -> isDefault() ? server.node().defaultShard() : null;
    };
  }

  /// Whether the keyspace exists, but the replica of these services no longer serves it.
  boolean hasMoved() {
    return local != null
        && !local.store.equals(replica())
        && server.keyspaces().shards(ShardName.parse(name).keyspace()) != null;
  }

  @Override
  public LocalMethods methods(Metadata headers) throws StatusException {
    var current = existing();
    if (local != null && !current.isSharded()) {
      if (isDefault() || (!local.streams.isStopped() && !hasMoved())) {
        return local.methods;
      }
      CallCredentials.undoWithoutCertificates(headers);
    }
    SelectedKeyspace.reselect(headers);
    return await(reply -> server.methods().find(current.name(), reply::done, reply::failed));
  }

  @Override
  public void checkName(ByteString lock) throws StatusException {
    var refusal = LockNames.refusal(existing().partitioning(), ByteStrings.of(lock));
    if (refusal != null) {
      throw ErrorStatuses.of(ShardedRules.refusal(refusal)).asException();
    }
  }

  @Override
  public void deleteAsCluster(ByteString key, long revision) throws StatusException {
    var span = Span.of(ByteStrings.of(key));
    var unchanged =
        List.of(new Compare(span, Compare.Target.MOD, Compare.Result.EQUAL, revision, Bytes.EMPTY));
    List<Operation> delete = List.of(new Operation.DeleteRange(span, false));
    var store = replica();
    var current = existing();
    if (store != null && !current.isSharded()) {
      var commit = new Operation.GuardedCommit(unchanged, delete, List.of());
      Answer<Result> _ = await(reply -> store.write(commit, reply));
      return;
    }
    var id = new byte[CommitRequest.KEY_BYTES];
    RANDOM.nextBytes(id);
    var part =
        new CommitRequest.Part(current.id(), Principal.CLUSTER, List.of(), unchanged, delete);
    var commit =
        CommitRequest.withoutAge(
            List.of(part), Priority.NORMAL, null, Bytes.wrap(id), false, COMMIT_MILLIS);
    CommitOutcome _ = await(reply -> server.node().transactions().commit(commit, reply));
  }

  private static <T> T await(Consumer<Reply<T>> request) throws StatusException {
    try {
      return NodeAnswers.ofCluster(request);
    } catch (ConcordException e) {
      throw ErrorStatuses.of(e).asException();
    }
  }

  @Override
  public boolean isStopping() {
    return member.isStopped();
  }
}
