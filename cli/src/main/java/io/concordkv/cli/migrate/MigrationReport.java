package io.concordkv.cli.migrate;

import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.client.ClientException;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import java.util.List;
import java.util.Locale;

/// Prints the plan and the result of a migration, with the commands that must follow it.
final class MigrationReport {
  private static final long MIB = 1 << 20;

  private interface Fact {
    String read() throws InterruptedException;
  }

  private final ResultOutput out;
  private final PatientClient source;
  private final PatientClient target;

  MigrationReport(ResultOutput out, PatientClient source, PatientClient target) {
    this.out = out;
    this.source = source;
    this.target = target;
  }

  void plan(KeySpan span, boolean resumes) throws InterruptedException {
    long keys = new MigrationTarget(source).countKeys(span);
    out.line(
        "source    etcd " + ifPermitted(() -> status().getVersion()) + " at " + source.endpoints());
    out.line(
        "target    " + target.endpoints() + (resumes ? ", with a part of the keys" : ", empty"));
    out.line("keys      " + number(keys));
    out.line(
        "leases    "
            + ifPermitted(
                () -> number(source.call(client -> client.lease().list()).getLeasesCount())));
    out.line(
        "data      "
            + ifPermitted(() -> number(status().getDbSizeInUse() / MIB) + " MiB with the history"));
    out.line("revision  " + source.header(span.start()).getRevision());
    out.line("Nothing was written. Repeat the command without --dry-run to start.");
  }

  private StatusResponse status() throws InterruptedException {
    return source.call(
        client -> client.maintenance().status(client.maintenance().endpoints().getFirst()));
  }

  /// A user who may read only a prefix may not ask for facts about the whole cluster.
  private static String ifPermitted(Fact fact) throws InterruptedException {
    try {
      return fact.read();
    } catch (ClientException.Rejected e) {
      if (!ServerErrors.isDenied(e)) {
        throw e;
      }
      return "(not shown to this user)";
    }
  }

  private static String number(long value) {
    return String.format(Locale.ROOT, "%,d", value);
  }

  void users(UserTransfer.Result copied) {
    if (copied.withoutPassword().isEmpty()) {
      return;
    }
    out.line(
        "Copied " + copied.withoutPassword().size() + " users and " + copied.roles() + " roles.");
    out.line(
        "etcd does not export passwords. Set them in the target ("
            + target.selection()
            + ") before these users log in, with  concord user passwd NAME:  "
            + String.join(", ", copied.withoutPassword()));
  }

  void merged(List<String> namesakes) {
    if (!namesakes.isEmpty()) {
      out.line(
          "Merged with those of the target, whose passwords and permissions stay: "
              + ShownText.of(String.join(", ", namesakes)));
    }
  }

  /// The reason why clients cannot switch.
  enum Obstacle {
    NONE,

    /// The source requires a login, but the target has no authentication.
    EXPOSED,

    /// The target admits only the cluster's root.
    CLOSED,

    /// Clients need users that could not be copied.
    LACKS_USERS
  }

  /// @param revision revision of the source at which both clusters are equal
  void result(long revision, long leases, Obstacle obstacle) {
    out.line("Every key is equal at revision " + revision + " of etcd. Leases: " + leases + ".");
    out.line(
        switch (obstacle) {
          case NONE -> "It is safe to switch: start all clients with " + target.selection();
          case EXPOSED -> "Do not switch yet: etcd requires a login, but the target does not.";
          case CLOSED ->
              "Do not switch yet: the keyspace is closed, so it admits only the cluster's root.";
          case LACKS_USERS -> "Do not switch yet: the target may lack users and roles of etcd.";
        });
    if (obstacle == Obstacle.EXPOSED || obstacle == Obstacle.CLOSED) {
      out.line(
          "Give the target its users and the password of root, then run:  concord auth enable "
              + target.selection());
      out.line("After that, start all clients with " + target.selection());
    }
    if (!target.keyspace().isEmpty()) {
      out.line(
          "Clients of etcd select the keyspace by an address of --keyspace-listen or a name below"
              + " --keyspace-domain. Without one, they reach the keyspace default.");
    }
    out.line("Do not write to etcd any more: its changes are no longer copied.");
  }

  /// Says what happens to a watch that a program continues at a revision of the source.
  ///
  /// @param reached revision of the target
  void watches(long reached) {
    out.line(
        "The new cluster is at revision "
            + reached
            + ", above etcd's. Programs that continue a watch of etcd are told to read their"
            + " keys again.");
  }
}
