package io.concordkv.cli.migrate;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.migrate.MigrationReport.Obstacle;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ShownText;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.cli.source.MigrationLog;
import io.concordkv.cli.source.UserListing;
import io.concordkv.cli.text.ByteText;
import io.concordkv.client.ClientException;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import org.jspecify.annotations.Nullable;

/// The steps of `--finish`. The last one looks at the source, so the verdict covers each write that
/// was acknowledged before it.
record MigrationEnd(
    CommandSession session,
    PatientClient source,
    PatientClient target,
    KeySpan span,
    MigrationLog log) {

  /// Returns only if it is safe to switch.
  ///
  /// @param raisesFar whether to raise the revision of the target however many writes that takes
  void run(
      EtcdMigration migration,
      MigrationTarget writer,
      LeaseTransfer leases,
      QuietPeriod quiet,
      boolean raisesFar)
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
    raiseAbove(revision, raisesFar);
    revision = migration.finish(quiet);
    raiseAbove(revision, raisesFar);
    leases.renewAll();
    writer.end();
    long reached = target.header(MigrationTarget.RECORD).getRevision();
    boolean compacted = span.prefix().isEmpty() && compact(reached);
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
    report.watches(revision, reached, compacted);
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

  /// Null: they are not copied, or this user may not read them.
  private @Nullable UserListing users() throws InterruptedException {
    try {
      return span.prefix().isEmpty() ? source.call(UserListing::of) : null;
    } catch (ClientException.Rejected denied) {
      return null;
    }
  }

  private void raiseAbove(long revision, boolean far) throws InterruptedException {
    var raise = new RevisionRaise(target, log);
    if (far || raise.missing(revision) <= RevisionRaise.SMALL) {
      raise.to(revision + 1);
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

  /// Deletes the history of the migration. A client that continues a watch at an old revision then
  /// gets an error instead of wrong events. Returns false after a failure.
  private boolean compact(long revision) throws InterruptedException {
    try {
      var request = CompactionRequest.newBuilder().setRevision(revision).build();
      var _ = target.call(client -> client.kv().compact(request));
      return true;
    } catch (ClientException e) {
      session.err().println("note: the history of the target is not compacted: " + e.getMessage());
      return false;
    }
  }
}
