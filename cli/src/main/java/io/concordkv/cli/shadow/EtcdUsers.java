package io.concordkv.cli.shadow;

import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.UserListing;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.shadow.RollbackMarker;
import io.concordkv.shadow.ShadowDirection.Care;
import io.concordkv.shadow.ShadowObstacle;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/// Compares the users of an etcd that follows the keyspace. They are not copied: etcd 3.4 cannot
/// take the hash of a password, and a new one for root would lock the replicator out.
final class EtcdUsers {
  private static final Duration PERIOD = Duration.ofMinutes(1);

  private final ShadowParts parts;
  private volatile long comparedNanos = System.nanoTime() - PERIOD.toNanos();

  EtcdUsers(ShadowParts parts) {
    this.parts = parts;
  }

  /// @throws ShadowObstacle if a return would change who has access
  void compare(Care care) throws InterruptedException {
    if (care == Care.USUAL && System.nanoTime() - comparedNanos < PERIOD.toNanos()) {
      return;
    }
    var epoch = parts.epoch();
    var status = parts.keyspace().status();
    long revision = status.getAuthRevision();
    var there = UserListing.of(parts.etcd().client());
    boolean login = !there.users().isEmpty() && UserListing.requiresLogin(parts.etcd().options());
    epoch.edit(report -> report.setEtcdRequiresLogin(login));
    var different = differences(parts.keyspace(), there);
    if (!different.isEmpty()) {
      throw new ShadowObstacle(
          "repeat your changes of users in etcd. These differ: " + String.join(", ", different));
    }
    if (login) {
      compareCertificates(status.getBoundUsersMap(), there);
    }
    if (care == Care.FULL) {
      if (!there.users().isEmpty() && !epoch.known().getReport().getPasswordsAreSet()) {
        comparePasswords();
      }
      epoch.edit(report -> report.setCopiedAuthRevision(revision));
    } else if (care == Care.FINAL && revision != epoch.figures().getCopiedAuthRevision()) {
      throw new ShadowObstacle("another client is changing the users of the keyspace");
    }
    comparedNanos = System.nanoTime();
  }

  static List<String> differences(ShadowKeyspace keyspace, UserListing etcd) {
    return keyspace.call(UserListing::of).differences(etcd).stream()
        .filter(each -> !each.startsWith("the role " + RollbackMarker.PREFIX))
        .toList();
  }

  /// etcd has no bindings: a certificate is the user with its common name.
  private static void compareCertificates(Map<String, String> boundUsers, UserListing etcd) {
    Function<String, Set<String>> roles = user -> etcd.users().getOrDefault(user, Set.of());
    var different =
        new TreeMap<>(boundUsers)
            .entrySet().stream()
                .filter(bound -> !roles.apply(bound.getKey()).equals(roles.apply(bound.getValue())))
                .map(bound -> "%s (bound to %s)".formatted(bound.getKey(), bound.getValue()))
                .toList();
    if (!different.isEmpty()) {
      throw new ShadowObstacle(
          "etcd has no certificate bindings. In both stores, each of these certificates needs a user with its name and the roles of its bound user: "
              + String.join(", ", different));
    }
  }

  private void comparePasswords() throws InterruptedException {
    var hashes = new HashMap<String, PasswordHash>();
    var directory = parts.workDirectory();
    EtcdSnapshot.users(parts.etcd(), directory)
        .users()
        .forEach(user -> hashes.put(user.name(), user.password()));
    try (var keyspace = new EtcdCluster(parts.keyspace().options())) {
      var changed =
          EtcdSnapshot.users(keyspace, directory).users().stream()
              .filter(user -> !user.password().equals(hashes.get(user.name())))
              .map(AuthUser::name)
              .toList();
      if (!changed.isEmpty()) {
        throw new ShadowObstacle(
            "passwords are not copied. Set them in etcd, and repeat the rollback with --passwords-are-set. These may differ: "
                + String.join(", ", changed));
      }
    }
  }
}
