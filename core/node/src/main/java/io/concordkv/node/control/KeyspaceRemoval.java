package io.concordkv.node.control;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.transaction.DropCheck;
import io.concordkv.node.transaction.TransactionDriver;
import io.concordkv.txn.TransactionId;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Drops keyspaces in two steps, so that no call sees a half-dropped one:
///
/// 1. The keyspace is closing: every node refuses its calls.
/// 2. All connected nodes follow this change, and no other keyspace needs an outcome that only this
///    one knows ([DropCheck]). Now the rows of the keyspace are deleted, and the nodes remove their
///    replicas.
///
/// If the node of the call ends between the steps, or the second one takes too long, the leader of
/// the default shard completes it. A forced drop waits only for a while. The remaining participants
/// then settle the transactions among themselves.
final class KeyspaceRemoval {
  /// Time for which a call waits for nodes and shards. Clients wait 5 s for the response.
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  /// Time in which a shard with a leader responds. Only then are the other keyspaces asked.
  private static final Duration ANSWER = Duration.ofMillis(500);

  /// Time after which the leader completes a removal that another node has begun, or checks anew.
  private static final Duration ABANDONED = Duration.ofSeconds(15);

  private final Env env;
  private final KeyspaceChanges keyspaces;
  private final LoadSurvey survey;
  private final TransactionDriver transactions;

  /// Since when this leader knows the closing keyspaces, by id.
  private final TreeMap<Integer, Long> closingSinceNanos = new TreeMap<>();

  /// The removals that this leader completes, by the id of the keyspace.
  private final TreeMap<Integer, Closing> resumed = new TreeMap<>();

  /// A keyspace between the steps.
  private final class Closing {
    /// A map in which it is closing.
    final ShardMap map;

    final KeyspaceDescriptor keyspace;
    final DropCheck check;
    final long startNanos = env.clock().nanos();

    Closing(ShardMap map, KeyspaceDescriptor keyspace) {
      this.map = map;
      this.keyspace = keyspace;
      check = transactions.checkDrop(map, keyspace);
    }

    boolean isOlderThan(Duration age) {
      return env.clock().nanos() - startNanos > age.toNanos();
    }

    /// The reason against the deletion, or null if there is none. Asks for newer findings.
    @Nullable ConcordException obstacle() {
      check.ask(isOlderThan(ANSWER));
      return check.obstacle(isOlderThan(PATIENCE));
    }
  }

  KeyspaceRemoval(
      Env env, KeyspaceChanges keyspaces, LoadSurvey survey, TransactionDriver transactions) {
    this.env = env;
    this.keyspaces = keyspaces;
    this.survey = survey;
    this.transactions = transactions;
  }

  /// Drops a keyspace.
  ///
  /// @param forced whether to delete it even if other keyspaces may need its outcomes
  void drop(String name, boolean forced, Reply<ForcedDrop> reply) {
    keyspaces.change(
        map -> {
          var keyspace = KeyspaceChanges.find(map, name);
          if (keyspace.id() == KeyspaceDescriptor.DEFAULT.id()) {
            throw new ConcordException(ErrorCode.DEFAULT_KEYSPACE);
          }
          return map.put(keyspace.close());
        },
        Reply.from(
            map -> {
              var closed = map.keyspace(name);
              if (closed == null || !closed.closing()) {
                reply.done(new ForcedDrop(map, List.of()));
              } else {
                await(new Closing(map, closed), forced, reply);
              }
            },
            reply::failed));
  }

  private void await(Closing closing, boolean forced, Reply<ForcedDrop> reply) {
    survey.ask();
    boolean late = closing.isOlderThan(PATIENCE);
    long version = closing.map.version();
    boolean followed =
        survey.voters().stream()
            .allMatch(node -> !survey.isAlive(node) || survey.reports().version(node) >= version);
    var obstacle = closing.obstacle();
    boolean revoked = keyspaces.ensureNoPermissions(closing.keyspace);
    boolean unread = keyspaces.awaitsBackups(closing.startNanos);
    if (!late && (obstacle != null || unread || !followed || !revoked)) {
      env.loop().after(LoadSurvey.RETRY, () -> await(closing, forced, reply));
    } else if (!revoked) {
      reply.failed(new ConcordException(ErrorCode.TIMEOUT));
    } else if (obstacle == null || forced) {
      List<TransactionId> unsettled = obstacle == null ? List.of() : closing.check.unsettled();
      delete(
          closing.keyspace.id(),
          Reply.from(map -> reply.done(new ForcedDrop(map, unsettled)), reply::failed));
    } else {
      reply.failed(obstacle);
    }
  }

  private void delete(int id, Reply<ShardMap> reply) {
    keyspaces.change(
        map -> {
          var keyspace = map.keyspace(id);
          if (keyspace == null) {
            throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
          }
          return map.drop(keyspace);
        },
        Reply.from(
            reply::done,
            failed -> {
              if (failed.code() == ErrorCode.KEYSPACE_NOT_FOUND) {
                // Another call has dropped it.
                keyspaces.map(reply);
              } else {
                reply.failed(failed);
              }
            }));
  }

  /// A keyspace with an interrupted removal that can be deleted, or null if there is none. On the
  /// leader.
  @Nullable KeyspaceDescriptor abandoned(ShardMap map) {
    long now = env.clock().nanos();
    closingSinceNanos.keySet().removeIf(id -> map.keyspace(id) == null);
    resumed.values().removeIf(each -> each.isOlderThan(ABANDONED));
    for (var keyspace : map.keyspaces()) {
      if (keyspace.closing()) {
        long since = closingSinceNanos.computeIfAbsent(keyspace.id(), _ -> now);
        if (now - since > ABANDONED.toNanos()
            && keyspaces.ensureNoPermissions(keyspace)
            && resumed.computeIfAbsent(keyspace.id(), _ -> new Closing(map, keyspace)).obstacle()
                == null) {
          return keyspace;
        }
      }
    }
    return null;
  }
}
