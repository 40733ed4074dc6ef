package io.concordkv.cli.migrate;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.migrate.MigrationReport.Obstacle;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.cli.source.UserListing;
import io.concordkv.client.ClientException;
import io.concordkv.member.print.ShownText;
import io.concordkv.member.text.ByteText;
import org.jspecify.annotations.Nullable;

/// The steps of `--finish`. The last one looks at the source, so the verdict covers each write that
/// was acknowledged before it.
record MigrationEnd(
    CommandSession session,
    PatientClient source,
    PatientClient target,
    KeySpan span,
    RevisionRaise raise) {

  /// Returns only if it is safe to switch.
  void run(EtcdMigration migration, MigrationTarget writer, LeaseTransfer leases, QuietPeriod quiet)
      throws InterruptedException {
    var report = new MigrationReport(session.out(), source, target);
    long revision = migration.finish(quiet);
    boolean secured = target.hasAuthentication();
    boolean wanted = source.requiresLogin();
    boolean closed = !secured && target.requiresLogin();
    var users = users();
    boolean lacksUsers =
        span.prefix().isEmpty() && !copyUsers(report, secured) && (secured || wanted);
    // The first raise may take long. The second one covers the leases that have expired meanwhile.
    raise.complete(revision);
    revision = migration.finish(quiet);
    raise.complete(revision);
    leases.renewAll();
    writer.end();
    long reached = target.header(MigrationTarget.RECORD).getRevision();
    if (migration.hasLateWrite(quiet)) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "do not switch: etcd received a write after the last copy, to the key %s. Stop all its clients, and migrate into an empty target"
              .formatted(ShownText.of(ByteText.decode(quiet.lastKey().toByteArray()))));
    }
    var latest = users();
    if (users != null && latest != null && !users.equals(latest)) {
      throw new CommandFailure(
          ExitCode.NOT_READY,
          "the keys are copied, but etcd has changed %s after their copy. Repeat that in the target, but do not repeat this command"
              .formatted(ShownText.of(String.join(", ", users.differences(latest)))));
    }
    var obstacle = lacksUsers ? Obstacle.LACKS_USERS : Obstacle.NONE;
    if (closed || (wanted && !secured)) {
      obstacle = closed ? Obstacle.CLOSED : Obstacle.EXPOSED;
    }
    report.result(revision, leases.count(), obstacle);
    report.watches(reached);
    session.out().flush();
    if (lacksUsers) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the keys are copied, but not all users and roles. Add them as root, with concord user and concord role");
    } else if (obstacle != Obstacle.NONE) {
      throw new CommandFailure(
          ExitCode.NOT_READY,
          "the keys are copied, but the target needs authentication. Do not repeat this command");
    }
  }

  /// Returns the listing of the users, or null if they are not copied or this user may not read
  /// them.
  private @Nullable UserListing users() throws InterruptedException {
    try {
      return span.prefix().isEmpty() ? source.call(UserListing::of) : null;
    } catch (ClientException.Rejected denied) {
      return null;
    }
  }

  /// Returns false if a cluster has refused it.
  private boolean copyUsers(MigrationReport report, boolean secured) throws InterruptedException {
    try {
      var transfer = new UserTransfer(source, target);
      var namesakes = transfer.namesakes();
      report.users(transfer.copy(secured));
      report.merged(namesakes);
      return true;
    } catch (ClientException.Rejected e) {
      session
          .err()
          .println("warning: users and roles are not copied, or only in part: " + e.getMessage());
      return false;
    }
  }
}
