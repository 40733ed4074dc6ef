package io.concordkv.cli.shadow;

import io.concordkv.base.ErrorCode;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.UserListing;
import io.concordkv.client.Credentials;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.shadow.EtcdAccess;
import io.concordkv.shadow.ShadowOperator;
import io.concordkv.shadow.ShadowReports;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "start",
    description = {
      "Replicate a running etcd into the selected, empty keyspace, with identical revisions",
      "It only reads etcd, and runs until you stop it. Run it twice to survive the loss of a machine."
    })
final class StartShadowCommand extends ReplicatorCommand {
  @Option(
      names = "--users",
      paramLabel = "etcd|keyspace",
      description = "whose users the keyspace has; needed if it has users already (default: etcd)")
  private String users = "";

  @Override
  ShadowReport begin(
      ShadowOperator operator, ShadowKeyspace keyspace, EtcdCluster etcd, EtcdAccess access)
      throws InterruptedException {
    if (!List.of("", "etcd", "keyspace").contains(users)) {
      throw badArguments("--users must be etcd or keyspace");
    }
    if (etcd.options().credentials() instanceof Credentials.Password login
        && !users.equals("keyspace")) {
      keyspace.alsoAs(login);
    }
    var status = keyspace.status();
    if (status.getVersion() == 0) {
      long cluster = identify(etcd).getClusterId();
      requireTwoStores(etcd, keyspace);
      boolean copiesUsers = copiesUsers(status, etcd, keyspace);
      status = keyspace.update(edit -> edit.start(operator.host(), access, cluster, copiesUsers));
      operator
          .host()
          .log("the keyspace is a shadow of etcd. `concord shadow status` prints its report");
    }
    requireSame(status, etcd);
    if (status.getHasStandby()) {
      operator.host().log("warning: " + ShadowPrinter.STANDBY_WARNING);
    }
    return status.getReport();
  }

  private boolean copiesUsers(ShadowStatus status, EtcdCluster etcd, ShadowKeyspace keyspace) {
    if (status.getKeys() > 0) {
      throw refusal("%s", ErrorCode.SHADOW_NEEDS_EMPTY.message());
    } else if (users.equals("keyspace")) {
      return false;
    } else if (status.getHasUsers() && users.isEmpty()) {
      throw refusal(
          "the keyspace has users or roles. --users=keyspace keeps them, and --users=etcd replaces them by those of etcd");
    }
    boolean login = UserListing.requiresLogin(etcd.options());
    var tls = keyspace.options().tls();
    if (status.getAuthEnabled() && !login) {
      throw refusal(
          "etcd requires no login, so its users would open the keyspace: give --users=keyspace");
    } else if (login
        && etcd.options().credentials() instanceof Credentials.None
        && (tls == null || tls.certFile().isEmpty())) {
      throw refusal(
          "with the users of etcd, the keyspace would lock this command out. Give --etcd-user=root:PASSWORD, or --cert with a certificate of root");
    }
    return true;
  }

  /// A running etcd is not needed: the replicator may start before it.
  private void requireSame(ShadowStatus status, EtcdCluster etcd) throws InterruptedException {
    var report = status.getReport();
    var known = String.join(",", report.getEtcdEndpointsList());
    if (report.getReversed() && report.getPhase() == Phase.SWITCHED) {
      throw refusal(
          "the clients have returned to etcd. A new shadow needs `concord shadow stop` first");
    } else if (report.getReversed()) {
      throw refusal(
          "the etcd at %s is a copy of this keyspace: see `concord shadow status`", known);
    } else if (ShadowReports.isCopy(status)) {
      throw refusal(
          "the keyspace is a closed copy of a shadow. A new shadow needs `concord shadow stop` first");
    } else if (report.getPhase() == Phase.STOPPING) {
      throw refusal("an earlier `concord shadow stop` did not finish: run it again first");
    } else if (report.getPhase() != Phase.SWITCHED
        && !users.isEmpty()
        && users.equals("etcd") != status.getCopiesUsers()) {
      throw refusal("the shadow was started with another --users: `concord shadow stop` ends it");
    } else if (!Set.copyOf(etcd.endpoints()).equals(Set.copyOf(report.getEtcdEndpointsList()))
        && identify(etcd).getClusterId() != report.getEtcdCluster()) {
      throw refusal(
          "the keyspace is a shadow of another etcd, at %s. Choose another keyspace, or run `concord shadow stop`",
          known);
    }
  }
}
