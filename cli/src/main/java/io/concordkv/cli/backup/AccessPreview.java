package io.concordkv.cli.backup;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.wiring.Completion;
import io.concordkv.client.ConcordClient;
import io.concordkv.member.copy.RemoteLink;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.PortableKeyspace;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.RestorePreview;
import io.concordkv.node.journal.SavedUsers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Asks the cluster who would have access after a restore. It changes nothing.
final class AccessPreview {
  /// Limit of the saved users of one keyspace in a request.
  private static final int MAX_USERS = 2000;

  private static final String DEFAULT = KeyspaceDescriptor.DEFAULT.name();

  /// Stands for unreadable users: the strictest assumption.
  private static final AuthCopy UNKNOWN = AuthCopy.withoutDeletions(true, 1, List.of(), List.of());

  private final List<RestorePreview> questions = new ArrayList<>();

  /// The restore itself reports this failure, unless the cluster refuses to begin.
  private @Nullable BackupException unreadable;

  /// Reads the saved users.
  ///
  /// @param original the saved name of a single keyspace, or empty if all keyspaces are restored
  AccessPreview(
      Repository repository,
      RestorePoint point,
      String original,
      RestoreDestination.Scope scope,
      RestoreRequest.Users users) {
    var saved = saved(repository, point, original);
    var ids = repository.first(point.backup()).evidence().source().ids();
    var keyspaces = new ArrayList<>(point.catalog().keyspaces());
    if (original.equals(DEFAULT)
        && keyspaces.getFirst().name().equals(DEFAULT)
        && users == RestoreRequest.Users.SAVED) {
      keyspaces.addAll(reachedByRoles(repository, point, saved));
    }
    for (var each : keyspaces) {
      var all = saved.getOrDefault(each.shards().getFirst().id(), UNKNOWN);
      questions.add(
          new RestorePreview(
              original,
              users,
              scope == RestoreDestination.Scope.REPLACE
                  || (original.isEmpty() && each.name().equals(DEFAULT)),
              point.catalog().clusterId(),
              ids,
              each,
              AuthCopy.withoutDeletions(
                  all.enabled(), 1, all.users().stream().limit(MAX_USERS).toList(), all.roles())));
    }
  }

  private Map<Long, AuthCopy> saved(Repository repository, RestorePoint point, String original) {
    var found = new TreeMap<Long, AuthCopy>();
    read(
        point,
        () -> {
          if (original.isEmpty() || !isSharded(point.catalog().keyspaces().getFirst())) {
            found.putAll(SavedUsers.of(point));
          } else {
            var whole = RestorePoint.at(repository, point.branch(), point.millis());
            found.put(point.catalog().shardIds().getFirst(), admitted(whole).apply(original));
          }
        });
    return found;
  }

  /// The sharded keyspaces in which the saved roles have permissions. Adds these to `saved`.
  private List<ClusterCatalog.Keyspace> reachedByRoles(
      Repository repository, RestorePoint point, Map<Long, AuthCopy> saved) {
    var reached = new ArrayList<ClusterCatalog.Keyspace>();
    read(
        point,
        () -> {
          var whole = RestorePoint.at(repository, point.branch(), point.millis());
          var sharded =
              whole.catalog().keyspaces().stream().filter(AccessPreview::isSharded).toList();
          if (sharded.isEmpty()) {
            return;
          }
          var byKeyspace = admitted(whole);
          for (var each : sharded) {
            var admitted = byKeyspace.apply(each.name());
            if (!admitted.roles().isEmpty()) {
              saved.put(each.shards().getFirst().id(), admitted);
              reached.add(each);
            }
          }
        });
    return reached;
  }

  /// Reads `default`. The result returns the saved roles with permissions in a sharded keyspace,
  /// and their users.
  private static Function<String, AuthCopy> admitted(RestorePoint whole) {
    if (whole.cut().of(ShardMap.DEFAULT_SHARD) == ShardPositions.ABSENT) {
      return _ -> AuthCopy.NONE;
    }
    var permissions = ShardedPermissions.saved(whole);
    var users = SavedUsers.of(whole.only(DEFAULT, DEFAULT)).values();
    return keyspace -> {
      Map<String, List<RolePermission>> byRole = permissions.byRoleIn(keyspace);
      return AuthCopy.withoutDeletions(
          false,
          1,
          users.stream()
              .flatMap(all -> all.users().stream())
              .filter(user -> user.roles().stream().anyMatch(byRole::containsKey))
              .toList(),
          byRole.entrySet().stream()
              .map(each ->
                  AuthRole.unsharded(each.getKey(), List.of()).with(keyspace, each.getValue()))
              .toList());
    };
  }

  private void read(RestorePoint point, Runnable reading) {
    try {
      reading.run();
    } catch (BackupException failed) {
      unreadable = failed;
    } catch (CorruptionError malformed) {
      unreadable = BackupException.damaged(point.backup(), String.valueOf(malformed.getMessage()));
    }
  }

  static boolean isSharded(ClusterCatalog.Keyspace keyspace) {
    return CopyErrors.decode(keyspace.settings(), PortableKeyspace::read).descriptor().isSharded();
  }

  /// Returns a line for each keyspace. Fails if the cluster would refuse the restore.
  List<String> ask(ConcordClient client) {
    var lines = new ArrayList<String>();
    var errors = new ArrayList<ConcordException>();
    var _ =
        OfRepository.<Boolean>await((env, reply) ->
            askNext(
                new ClusterDestination(env, new RemoteLink(client, env.loop()), null),
                lines,
                Completion.of(reply::done, error -> reply.done(!errors.add(error)))));
    if (errors.isEmpty()) {
      return unreadable == null ? lines : unknown(unreadable.reason());
    }
    throw unreadable == null ? OfRepository.failure(errors.getFirst()) : unreadable;
  }

  private void askNext(
      ClusterDestination destination, List<String> lines, Completion<Boolean> reply) {
    if (lines.size() == questions.size()) {
      reply.done(true);
      return;
    }
    var question = questions.get(lines.size());
    destination.preview(
        question,
        reply.after(who -> {
          lines.add("Access to " + question.keyspace().name() + ": " + who);
          askNext(destination, lines, reply);
        }));
  }

  static List<String> unknown(String reason) {
    return List.of("Access after the restore is unknown: " + reason);
  }
}
