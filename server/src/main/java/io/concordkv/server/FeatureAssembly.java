package io.concordkv.server;

import io.concordkv.edge.feature.ServerContext;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.keyspace.RequestProxy;
import io.concordkv.edge.metrics.CallCounts;
import io.concordkv.edge.site.LocalSite;
import io.concordkv.edge.site.PrimaryGate;
import io.concordkv.edge.site.StandbyService;
import io.concordkv.edge.trace.CallTracer;
import io.concordkv.index.service.IndexService;
import io.concordkv.index.service.LocalIndexes;
import io.concordkv.inspection.cluster.CertificateMetrics;
import io.concordkv.inspection.cluster.PeerRulesTimer;
import io.concordkv.inspection.load.Hotspots;
import io.concordkv.inspection.load.LoadRecorder;
import io.concordkv.series.SeriesService;
import io.concordkv.server.backup.BackupService;
import io.concordkv.server.copy.JournalService;
import io.concordkv.server.copy.ProtectedTenants;
import io.concordkv.server.otlp.OtlpTracing;
import io.concordkv.server.plugin.KnownValidators;
import io.concordkv.server.plugin.ValidatorNotices;
import io.concordkv.server.plugin.ValidatorService;
import io.concordkv.server.shadow.ShadowService;
import io.concordkv.server.tenant.TenantService;
import java.util.List;

/// The list of all features of a server, and their parts that the core of the server calls.
///
/// @param validators check the writes
/// @param hotspots observe the calls
/// @param site adds a remark to the health
/// @param primaryGate leads clients away from a standby
/// @param tracer starts the spans of calls
record FeatureAssembly(
    List<ServerFeature> features,
    KnownValidators validators,
    Hotspots hotspots,
    LocalSite site,
    PrimaryGate primaryGate,
    CallTracer tracer) {
  static FeatureAssembly of(
      ServerContext server,
      ServerConfig config,
      MemberConnections others,
      CallCounts calls,
      IoLoop loop) {
    var node = server.node();
    var validators = new KnownValidators(node, config.plugins());
    var hotspots = new Hotspots(server.keyspaces(), node.memory());
    var site = new LocalSite(node);
    var primaryGate = new PrimaryGate(node, server.clients().connections());
    var load = new LoadRecorder(node, config.httpRules().metrics(), calls, loop::schedule);
    var notices = new ValidatorNotices(node.id(), others.members(), others.channels());
    var queries =
        new RequestProxy(
            others.channels(), node.memory(), others.clients()::describe, (service, _) -> service);
    var shadows = new ShadowService(server);
    var certificates = InspectionAssembly.certificates(config);
    var tracing =
        config.tracing() == null ? null : new OtlpTracing(config.tracing(), System.getenv());
    return new FeatureAssembly(
        List.of(
            new ValidatorService(validators, node.keyspaces(), notices),
            new SeriesService(server),
            new IndexService(
                node,
                new LocalIndexes(node),
                server.keyspaces(),
                server.methods(),
                others.members(),
                queries),
            load,
            tracing == null ? new ServerFeature() {} : tracing,
            InspectionAssembly.of(server, config, others, load, hotspots, shadows, certificates),
            new CertificateMetrics(certificates),
            new PeerRulesTimer(certificates),
            new TenantService(node, server.keyspaces(), config.tls()),
            new BackupService(node),
            new JournalService(node),
            shadows,
            new StandbyService(node.standby(), new ProtectedTenants(node)::admit),
            site,
            primaryGate),
        validators,
        hotspots,
        site,
        primaryGate,
        tracing == null ? CallTracer.OFF : tracing);
  }
}
