package io.concordkv.cli.shadow;

import io.concordkv.cli.source.UserListing;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.shadow.ReplicatorEpoch;
import io.concordkv.shadow.ShadowDirection;
import io.concordkv.shadow.ShadowObstacle;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Keeps the users of a shadow equal to those of etcd. They have no events, and only a snapshot has
/// their passwords.
///
/// etcd 3.5 and later count the changes of users. etcd 3.4 shows only names and permissions, so a
/// new password needs a snapshot to be found: one each hour, and one under the fence.
final class UserCopy {
  private static final String LISTED = "listed ";
  private static final Duration LISTING_PERIOD = Duration.ofMinutes(1);
  private static final Duration SNAPSHOT_PERIOD = Duration.ofHours(1);

  private final ShadowParts parts;
  private final ReplicatorEpoch epoch;
  private final ReentrantLock aligning = new ReentrantLock();
  private final SnapshotBackoff backoff = new SnapshotBackoff();

  /// Why the last snapshot was not stored, or null. It stays the job's problem during the backoff.
  private @Nullable RuntimeException failure;

  private volatile @Nullable AuthCopy stored;
  private volatile long listedNanos = System.nanoTime() - LISTING_PERIOD.toNanos();
  private volatile long snapshotNanos = System.nanoTime();

  /// The users of etcd at one time.
  ///
  /// @param text equal texts mean equal users
  /// @param hidesPasswords whether a password may have changed nevertheless
  record Stamp(String text, boolean requiresLogin, boolean hidesPasswords) {}

  UserCopy(ShadowParts parts) {
    this.parts = parts;
    epoch = parts.epoch();
  }

  Stamp stamp() {
    var stamp = stamp(parts.etcd().client(), parts.etcd().options());
    listedNanos = System.nanoTime();
    return stamp;
  }

  static Stamp stamp(ConcordClient etcd, ClientOptions options) {
    try {
      var status = etcd.auth().status();
      return new Stamp(
          status.getAuthRevision() + " " + status.getEnabled(), status.getEnabled(), false);
    } catch (ClientException.Rejected rejected) {
      if (!rejected.isUnsupported()) {
        throw rejected;
      }
      var listing = UserListing.of(etcd);
      boolean hasUsers = !listing.users().isEmpty();
      boolean login = hasUsers && UserListing.requiresLogin(options);
      var hash = UUID.nameUUIDFromBytes(listing.toString().getBytes(StandardCharsets.UTF_8));
      return new Stamp(LISTED + hash + " " + login, login, hasUsers);
    }
  }

  void align(ShadowDirection.Care care) throws InterruptedException {
    aligning.lockInterruptibly();
    try {
      boolean usual = care == ShadowDirection.Care.USUAL;
      if (usual
          && failure == null
          && epoch.figures().getEtcdUsers().startsWith(LISTED)
          && !hasPassed(listedNanos, LISTING_PERIOD)) {
        return;
      }
      long owner = epoch.owner();
      var stamp = stamp();
      boolean blind =
          stamp.hidesPasswords
              && (care == ShadowDirection.Care.FINAL || hasPassed(snapshotNanos, SNAPSHOT_PERIOD));
      if (!epoch.known().getCopiesUsers()) {
        note(stamp, 0);
      } else if (blind || !isStored(stamp)) {
        copy(owner, stamp, usual);
      } else {
        failure = null;
        backoff.reset();
      }
      if (care == ShadowDirection.Care.FINAL && !stamp().equals(stamp)) {
        throw new ShadowObstacle("another client is changing the users of etcd");
      }
    } finally {
      aligning.unlock();
    }
  }

  private void copy(long owner, Stamp stamp, boolean mayWait) throws InterruptedException {
    if (mayWait && backoff.remaining(System.nanoTime()).isPositive()) {
      if (failure != null) {
        throw failure;
      }
      return;
    }
    EtcdSnapshot.requireSpace(parts);
    try {
      store(owner, EtcdSnapshot.users(parts.etcd(), parts.workDirectory()), stamp);
      failure = null;
      // Frequent changes must not delay a revoked permission for minutes.
      backoff.reset();
    } catch (RuntimeException failed) {
      failure = failed;
      throw failed;
    } finally {
      backoff.attempted(System.nanoTime());
    }
  }

  private static boolean hasPassed(long nanos, Duration period) {
    return System.nanoTime() - nanos >= period.toNanos();
  }

  private boolean isStored(Stamp stamp) {
    var report = epoch.figures();
    return stamp.text.equals(report.getEtcdUsers())
        && parts.keyspace().status().getAuthRevision() == report.getCopiedAuthRevision();
  }

  /// Gives the keyspace `users`, unless it keeps its own.
  ///
  /// @param stamp from before the snapshot that has `users`
  void store(long owner, AuthCopy users, Stamp stamp) {
    snapshotNanos = System.nanoTime();
    var status = parts.keyspace().status();
    boolean unchanged =
        users.equals(stored) && status.getAuthRevision() == epoch.figures().getCopiedAuthRevision();
    boolean none = users.users().isEmpty() && users.roles().isEmpty() && !status.getHasUsers();
    if (status.getCopiesUsers() && !unchanged && !none) {
      status = parts.keyspace().apply(new ShadowCommand.SetUsers(owner, protecting(users, status)));
      epoch.event(
          "copied %d users and %d roles".formatted(users.users().size(), users.roles().size()));
    }
    stored = users;
    note(stamp, status.getAuthRevision());
  }

  /// A shadow never turns authentication off: in `default`, that would open the whole cluster.
  private static AuthCopy protecting(AuthCopy users, ShadowStatus status) {
    if (users.enabled() || !status.getAuthEnabled()) {
      return users;
    } else if (users.users().stream()
        .noneMatch(user -> user.name().equals(AuthUser.ROOT) && user.isRoot())) {
      throw new ShadowObstacle(
          "etcd has no user root, and the keyspace requires a login: run `concord auth disable`");
    }
    return AuthCopy.withoutDeletions(true, users.revision(), users.users(), users.roles());
  }

  private void note(Stamp stamp, long authRevision) {
    epoch.edit(report ->
        report
            .setEtcdUsers(stamp.text)
            .setEtcdRequiresLogin(stamp.requiresLogin)
            .setCopiedAuthRevision(authRevision));
  }
}
