package io.concordkv.cli.shadow;

import io.concordkv.cli.shadow.ShadowDirection.Care;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.UserListing;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.PasswordHash;
import java.time.Duration;
import java.util.HashMap;

/// Compares the users of an etcd that follows the keyspace. They are not copied: etcd 3.4 cannot
/// take the hash of a password, and a new one for root would lock the follower out.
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
    var term = parts.term();
    long revision = parts.keyspace().status().getAuthRevision();
    var there = UserListing.of(parts.etcd().client());
    boolean login = !there.users().isEmpty() && UserListing.requiresLogin(parts.etcd().options());
    term.edit(report -> report.setEtcdRequiresLogin(login));
    var different = parts.keyspace().call(UserListing::of).differences(there);
    if (!different.isEmpty()) {
      throw new ShadowObstacle(
          "repeat your changes of users in etcd. These differ: " + String.join(", ", different));
    } else if (care == Care.FULL) {
      if (!there.users().isEmpty() && !term.known().getReport().getPasswordsAreSet()) {
        comparePasswords();
      }
      term.edit(report -> report.setCopiedAuthRevision(revision));
    } else if (care == Care.FINAL && revision != term.figures().getCopiedAuthRevision()) {
      throw new ShadowObstacle("another client is changing the users of the keyspace");
    }
    comparedNanos = System.nanoTime();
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
            "passwords are not copied. Set them in etcd, and repeat the switch with --passwords-are-set. These may differ: "
                + String.join(", ", changed));
      }
    }
  }
}
