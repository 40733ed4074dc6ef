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
    var shards = node.shards();
    var keyspaces = server.keyspaces();
    var tenants = new ProtectedTenants(shards, node.journals());
    var validators =
        new KnownValidators(
            shards, node.keyspaces(), node::hearsCluster, node.memory(), config.plugins());
    var hotspots = new Hotspots(keyspaces, node.memory());
    var site = new LocalSite(shards);
    var primaryGate = new PrimaryGate(shards, node.standby(), server.clients().connections());
    var load = new LoadRecorder(node, config.httpRules().metrics(), calls, loop::schedule);
    var notices = new ValidatorNotices(node.id(), others.members(), others.channels());
    var queries =
        new RequestProxy(
            others.channels(), node.memory(), others.clients()::describe, (service, _) -> service);
    var shadows = new ShadowService(keyspaces);
    var certificates = InspectionAssembly.certificates(config);
    var tracing =
        config.tracing() == null ? null : new OtlpTracing(config.tracing(), System.getenv());
    return new FeatureAssembly(
        List.of(
            new ValidatorService(validators, node.keyspaces(), notices),
            new SeriesService(
                node.env(), keyspaces, server.methods(), node.clocks(), server.limits()),
            new IndexService(
                node.memory(),
                new LocalIndexes(node.env(), shards, node.keyspaces()),
                keyspaces,
                server.methods(),
                others.members(),
                queries),
            load,
            tracing == null ? new ServerFeature() {} : tracing,
            InspectionAssembly.of(server, config, others, load, hotspots, shadows, certificates),
            new CertificateMetrics(certificates),
            new PeerRulesTimer(certificates),
            new TenantService(keyspaces, node.journals(), config.tls()),
            new BackupService(shards, node.backups(), tenants),
            new JournalService(node.defaultShard().access(), node.journals(), tenants),
            shadows,
            new StandbyService(node.standby(), tenants::admit),
            site,
            primaryGate),
        validators,
        hotspots,
        site,
        primaryGate,
        tracing == null ? CallTracer.OFF : tracing);
  }
}
