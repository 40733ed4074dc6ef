package io.concordkv.cli.migrate;

import io.concordkv.cli.print.ResultOutput;
import io.concordkv.client.ClientException;
import io.concordkv.proto.etcdserverpb.StatusResponse;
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
      if (!PatientClient.says(e, "permission denied")) {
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
        "etcd does not give out passwords. Set them in the target ("
            + target.selection()
            + ") before these users log in, with  concord user passwd NAME:  "
            + String.join(", ", copied.withoutPassword()));
  }

  /// @param revision revision of the source at which both clusters are equal
  /// @param exposed whether the source requires a login, but the target does not
  /// @param lacksUsers whether clients need users that could not be copied
  void result(long revision, long leases, boolean exposed, boolean lacksUsers) {
    out.line("Every key is equal at revision " + revision + " of etcd. Leases: " + leases + ".");
    if (exposed) {
      out.line("Do not switch yet: etcd requires a login, but the target does not.");
      out.line(
          "Give the target its users and the password of root, then run:  concord auth enable "
              + target.selection());
      out.line("After that, start all clients with " + target.selection());
    } else if (lacksUsers) {
      out.line("Do not switch yet: the target may lack users and roles of etcd.");
    } else {
      out.line("It is safe to switch: start all clients with " + target.selection());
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
  /// @param compacted whether the target has no history before `reached`
  void watches(long revision, long reached, boolean compacted) {
    out.line(
        reached > revision && compacted
            ? "The new cluster is at revision "
                + reached
                + ", above etcd's. Programs that continue a watch of etcd are told to read their"
                + " keys again."
            : "Warning: the new cluster is at revision "
                + reached
                + (reached > revision ? ", and keeps its history" : ", below etcd's")
                + ". A program that continues a watch of etcd would miss changes:"
                + " restart all programs that store revisions, such as all of Kubernetes.");
  }
}
