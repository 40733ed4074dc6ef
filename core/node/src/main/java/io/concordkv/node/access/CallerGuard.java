package io.concordkv.node.access;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.WatchHandle;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.AuthStore;
import io.concordkv.node.auth.KeyspaceRights;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.requests.NodeFrames.Question;
import io.concordkv.node.requests.RequestGuard;
import io.concordkv.node.shard.ShardStateMachine;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Checks requests for keys and leases by the users and roles of the shard.
///
/// The shards of a sharded keyspace use those of the default keyspace. Their logs have no changes
/// of users, so only the member that receives a write checks it.
public final class CallerGuard implements RequestGuard {
  private final AccessControl access;
  private final ShardStateMachine shard;
  private final AuthStore auth;
  private final Supplier<String> keyspace;
  private final boolean sharded;

  public CallerGuard(AccessControl access, ShardStateMachine shard) {
    this(access, shard, () -> AuthRole.OWN_KEYSPACE);
  }

  /// For a shard of a sharded keyspace.
  ///
  /// @param access that of the default keyspace
  /// @param keyspace returns its name, which changes at the end of a restore
  public CallerGuard(AccessControl access, ShardStateMachine shard, Supplier<String> keyspace) {
    this.access = access;
    this.shard = shard;
    this.keyspace = keyspace;
    auth = rights().auth();
    sharded = !keyspace.get().isEmpty();
  }

  private KeyspaceRights rights() {
    return access.rightsIn(keyspace.get());
  }

  private OperationRules rules() {
    return sharded ? new OperationRules(rights(), shard.store()::leaseKeys) : shard.rules();
  }

  @Override
  public boolean enforced() {
    return auth.enabled();
  }

  @Override
  public void range(Span span, Reply<?> reply, Runnable next) {
    check(reply, () -> rights().readRefusal(reply.caller().principal(), span), next);
  }

  @Override
  public void read(Operation.GuardedCommit commit, Reply<?> reply, Runnable next) {
    check(reply, () -> rules().refusal(reply.caller().principal(), commit), next);
  }

  @Override
  public void write(Mutation mutation, Reply<?> reply, Runnable next) {
    if (sharded) {
      check(reply, () -> rules().refusal(reply.caller().principal(), mutation), next);
    } else if (mutation instanceof Operation) {
      check(reply, () -> null, next);
    } else {
      access.prove(reply, next);
    }
  }

  /// A renewal needs the right to write all keys of the lease, and a list of the keys the right to
  /// read them. This member may be behind the leader, so it first applies what was acknowledged
  /// before the request: keys of the lease, and changes of permissions.
  @Override
  public void ask(Question question, long lease, Reply<?> reply, Runnable next) {
    Runnable decide =
        () -> AccessControl.decide(reply, refusal(question, lease, reply.caller()), next);
    if (sharded || question == Question.TIME_TO_LIVE) {
      access.prove(reply, decide);
    } else {
      access.proveLatest(reply, decide);
    }
  }

  private @Nullable ErrorCode refusal(Question question, long lease, Caller caller) {
    var nobody = AccessControl.nobody(caller);
    if (nobody != null) {
      return nobody;
    }
    return switch (question) {
      case KEEP_ALIVE -> rules().writeLease(caller.principal(), lease);
      case TIME_TO_LIVE -> null;
      case TIME_TO_LIVE_AND_KEYS -> rules().readLease(caller.principal(), lease);
    };
  }

  @Override
  public @Nullable ErrorCode keysRefusal(List<Bytes> keys, Caller caller) {
    for (var key : keys) {
      var refused = rights().readRefusal(caller.principal(), Span.of(key));
      if (refused != null) {
        return refused;
      }
    }
    return null;
  }

  /// The list needs the right to read all keys of all leases.
  @Override
  public void listLeases(Reply<?> reply, Runnable next) {
    access.prove(reply, () -> AccessControl.decide(reply, listRefusal(reply.caller()), next));
  }

  private @Nullable ErrorCode listRefusal(Caller caller) {
    var refused = AccessControl.nobody(caller);
    if (refused == null && auth.rootRefusal(caller.principal()) != null) {
      for (var lease : shard.store().leases()) {
        refused = rules().readLease(caller.principal(), lease.id());
        if (refused != null) {
          return refused;
        }
      }
    }
    return refused;
  }

  @Override
  public @Nullable String watchRefusal(Span span, Caller caller) {
    var why =
        access.refusal(caller, !sharded, () -> rights().readRefusal(caller.principal(), span));
    return why == null ? null : reason(why);
  }

  @Override
  public @Nullable Runnable follow(WatchHandle watches, WatchSink sink, Caller caller) {
    return access
        .streams()
        .follow(caller, sink::sessionEnded, () -> cancelForbidden(watches, caller.principal()));
  }

  private void cancelForbidden(WatchHandle watches, Principal by) {
    if (auth.rootRefusal(by) == null) {
      return;
    }
    for (var watch : watches.list(Long.MIN_VALUE, Integer.MAX_VALUE)) {
      var why = rights().readRefusal(by, watch.span());
      if (why != null) {
        var _ = watches.evict(watch.id(), reason(why));
      }
    }
  }

  private static String reason(ErrorCode why) {
    return "rpc error: code = " + kind(why) + " desc = " + why.message();
  }

  /// The name of the gRPC status in Go.
  private static String kind(ErrorCode code) {
    return switch (code) {
      case INVALID_AUTH_TOKEN -> "Unauthenticated";
      case PERMISSION_DENIED -> "PermissionDenied";
      default -> "InvalidArgument";
    };
  }

  /// In a sharded keyspace, a signed token outlasts changes of other users: members use it again
  /// when a shard moves or splits.
  private void check(Reply<?> reply, Supplier<@Nullable ErrorCode> refusal, Runnable next) {
    if (sharded) {
      access.prove(reply, () -> AccessControl.decide(reply, refusal.get(), next));
    } else {
      access.check(reply, refusal, next);
    }
  }
}
