package io.concordkv.server;

import io.concordkv.edge.feature.ServerContext;
import io.concordkv.edge.keyspace.MemberQuestions;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.inspection.MemberSurvey;
import io.concordkv.inspection.clients.ConnectionCalls;
import io.concordkv.inspection.clients.WatcherCalls;
import io.concordkv.inspection.cluster.DescriptionCalls;
import io.concordkv.inspection.cluster.LeadershipCalls;
import io.concordkv.inspection.cluster.LocalReport;
import io.concordkv.inspection.cluster.OwnCertificates;
import io.concordkv.inspection.cluster.SessionCalls;
import io.concordkv.inspection.cluster.ShadowChecks;
import io.concordkv.inspection.cluster.UpgradeCalls;
import io.concordkv.inspection.keys.BrowseCalls;
import io.concordkv.inspection.leases.LeaseCalls;
import io.concordkv.inspection.load.HotspotCalls;
import io.concordkv.inspection.load.Hotspots;
import io.concordkv.inspection.load.LoadCalls;
import io.concordkv.inspection.load.LoadRecorder;
import io.concordkv.inspection.security.AccessCalls;
import io.concordkv.inspection.security.AuditCalls;
import io.concordkv.inspection.transactions.OpenTransactionCalls;
import io.concordkv.node.Node;
import io.concordkv.server.shadow.ShadowService;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Assembles the subjects of the service `Inspection` from the parts of a server.
final class InspectionAssembly {
  private InspectionAssembly() {}

  static InspectionCalls of(
      ServerContext server,
      ServerConfig config,
      MemberConnections others,
      LoadRecorder load,
      Hotspots hotspots,
      ShadowService shadows,
      OwnCertificates certificates) {
    var node = server.node();
    var shards = node.shards();
    var keyspaces = server.keyspaces();
    var clients = server.clients();
    var audit = server.audit();
    var questions = new MemberQuestions(others.channels(), others.clients());
    var survey = new MemberSurvey(node.id(), others.members(), questions, keyspaces::map);
    var subjects = new ArrayList<InspectionCalls>();
    subjects.add(new OpenTransactionCalls(node.transactions(), keyspaces, survey));
    subjects.add(new SessionCalls(shards, audit == null ? List.of() : List.of("audit")));
    subjects.add(new BrowseCalls());
    subjects.add(new WatcherCalls(shards, survey, others.members(), clients.watches()));
    subjects.add(new ConnectionCalls(node.id(), survey, others.members(), clients.connections()));
    subjects.add(new LeadershipCalls(shards, survey));
    subjects.add(
        new DescriptionCalls(node, survey, localReport(node, config, load, shadows, certificates)));
    subjects.add(new UpgradeCalls(node.loop(), node.upgrade()));
    subjects.add(new LoadCalls(survey, load));
    subjects.add(new HotspotCalls(survey, hotspots, config.slowCalls()));
    subjects.add(new LeaseCalls(node.loop()));
    subjects.add(new AccessCalls());
    subjects.add(new AuditCalls(shards, survey, audit));
    return (service, keyspace) -> subjects.forEach(each -> each.bind(service, keyspace));
  }

  static OwnCertificates certificates(ServerConfig config) {
    var tls = config.tls();
    return new OwnCertificates(tls == null ? null : tls.context(), config.memberTls());
  }

  private static LocalReport localReport(
      Node node,
      ServerConfig config,
      LoadRecorder load,
      ShadowService shadows,
      OwnCertificates certificates) {
    boolean open = isOpenToWebPages(config);
    return new LocalReport(
        node,
        config.settings(),
        certificates,
        report -> {
          var syncs = load.recentLogSyncs();
          report
              .setOpenToWebPages(open)
              .setLogSyncs(syncs.getCount())
              .setLogSyncP99Micros(syncs.getP99Micros());
          shadows.problems((keyspace, problem) -> ShadowChecks.report(keyspace, problem, report));
        });
  }

  /// Whether a page of any origin can call the gateway. It can neither reach a Unix socket nor show
  /// a client certificate by itself.
  private static boolean isOpenToWebPages(ServerConfig config) {
    var rules = config.httpRules();
    boolean certificates = config.tls() != null && config.tls().logins();
    return rules.gateway()
        && rules.origins().contains("*")
        && Stream.concat(config.listen().stream(), rules.listen().stream())
            .filter(listen -> listen.address() instanceof InetSocketAddress)
            .anyMatch(listen -> listen.plain() || !certificates);
  }
}
