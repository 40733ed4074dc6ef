package io.concordkv.inspection.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.wire.ProgramBuild;
import io.concordkv.edge.wire.SettingValue;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.ReplicaLoad;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.table.Member;
import io.concordkv.proto.v1.DescribeResponse;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.MemberReport;
import io.concordkv.proto.v1.MemberSetting;
import io.concordkv.proto.v1.ReplicaDescription;
import io.concordkv.proto.v1.ShardAlarm;
import io.concordkv.proto.v1.ShardDescription;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// The part of one member in `Describe`: its report and its replicas. Any thread may call it.
public final class LocalReport {
  /// A client can raise alarms of any type.
  private static final int MAX_ALARMS = 16;

  private static final int MAX_DAMAGES = 4;

  /// A report does not wait longer for the disk. It then has the last sample.
  private static final long DISK_PATIENCE_MILLIS = 200;

  private static final Span ALL_KEYS = Span.prefix(Bytes.EMPTY);

  private final Node node;
  private final List<SettingValue> settings;
  private final Consumer<MemberReport.Builder> server;
  private final OwnCertificates certificates;
  private final long startNanos = System.nanoTime();

  /// The latest look at the disk. At most one is in progress. Guarded by this.
  private CompletableFuture<Void> diskSample = CompletableFuture.completedFuture(null);

  /// The fields that come from the disk.
  private volatile MemberReport sampled = MemberReport.newBuilder().setDiskFreeBytes(-1).build();

  /// @param server adds the fields that only the server knows, on the loop
  public LocalReport(
      Node node,
      List<SettingValue> settings,
      OwnCertificates certificates,
      Consumer<MemberReport.Builder> server) {
    this.certificates = certificates;
    this.node = node;
    this.settings = settings;
    this.server = server;
  }

  /// Gives `next` this member as the only member, and the shards of its replicas.
  void read(boolean withSettings, UnaryCall<?> call, Consumer<DescribeResponse> next) {
    var _ =
        sampleDisk()
            .copy()
            .completeOnTimeout(null, DISK_PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
            .whenComplete(
                (_, _) -> call.attemptOnLoop(node.loop(), () -> next.accept(read(withSettings))));
  }

  private synchronized CompletableFuture<Void> sampleDisk() {
    if (diskSample.isDone()) {
      diskSample =
          CompletableFuture.runAsync(
              () -> sampled = certificates.report().setDiskFreeBytes(node.usableSpace()).build(),
              Thread::startVirtualThread);
    }
    return diskSample;
  }

  private DescribeResponse read(boolean withSettings) {
    var runtime = Runtime.getRuntime();
    var report =
        sampled.toBuilder()
            .setVersion(
                ProgramBuild.VERSION
                    + "+format."
                    + ClusterFeature.FORMAT_VERSION
                    + ".commit."
                    + ProgramBuild.COMMIT)
            .setUptimeSeconds(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos))
            .setTimeMillis(System.currentTimeMillis())
            .setAutoCompaction(!(node.retention() instanceof HistoryRetention.All))
            .setHeapUsedBytes(runtime.totalMemory() - runtime.freeMemory())
            .setHeapLimitBytes(runtime.maxMemory())
            .setStateMemoryBytes(node.memory().usedBytes(MemoryUse.STATE))
            .setStateMemoryLimitBytes(node.memory().limitBytes(MemoryUse.STATE));
    node.defaultShard().stateMachine().members().stream()
        .map(Member::id)
        .filter(node::isConnected)
        .forEach(report::addConnected);
    for (var member : node.undialedMembers()) {
      report
          .addInboundOnlyBuilder()
          .setId(member.id())
          .setAdvertised(member.advertised())
          .setSource(member.source());
    }
    for (var condition : node.conditions()) {
      report.addConditionsBuilder().setKind(condition.kind().label()).setText(condition.text());
    }
    var slowWitnesses =
        node.defaultShard().stateMachine().members().stream()
            .filter(each -> each.witness() && node.defaultShard().hasSlowFollower(each.id()))
            .map(Member::name)
            .collect(Collectors.joining(", "));
    if (!slowWitnesses.isEmpty()) {
      report.addConditionsBuilder().setKind(ConditionChecks.SLOW_WITNESS).setText(slowWitnesses);
    }
    certificates.addRejection(report);
    OverloadChecks.report(node.admission().overloads(), node.shards().map(), report);
    MemoryChecks.report(node.shards().memoryShares(), report);
    if (withSettings) {
      settings.forEach(setting -> report.addSettings(message(setting)));
    }
    server.accept(report);
    var part = DescribeResponse.newBuilder();
    for (var shard : node.hosted()) {
      var state = shard.stateMachine();
      report
          .setDiskUsedBytes(report.getDiskUsedBytes() + ReplicaLoad.diskBytes(shard))
          .setWatchers(report.getWatchers() + state.watches().watchers())
          .setLaggingWatchers(report.getLaggingWatchers() + state.watches().laggingWatchers());
      // The parent of a split stays for a moment after its end, and the halves come before it.
      var known = node.defaultShard().stateMachine().shardMap().shard(shard.id());
      if (known != null && !known.reserved()) {
        part.addShards(describe(shard));
      }
    }
    return part.addMembers(MemberDescription.newBuilder().setId(node.id()).setReport(report))
        .build();
  }

  private static MemberSetting message(SettingValue setting) {
    return MemberSetting.newBuilder()
        .setName(setting.name())
        .setValue(setting.value())
        .setOrigin(setting.origin().name().toLowerCase(Locale.ROOT))
        .setSource(setting.source())
        .build();
  }

  private ShardDescription describe(HostedShard shard) {
    var status = shard.status();
    var store = shard.stateMachine().store();
    var described =
        ShardDescription.newBuilder()
            .setId(shard.id())
            .setLeader(status.leader())
            .addAllVoters(ReplicaLoad.voters(shard))
            .setUsedBytes(shard.quotaBytes() > 0 ? status.liveBytes() : shard.storedBytes())
            .setQuotaBytes(shard.quotaBytes())
            .setResultBytes(shard.stateMachine().transactions().results().archive().bytes())
            .setRevision(store.revision())
            .setCompactRevision(Math.max(0, store.compactRevision()))
            .setKeys(store.count(ALL_KEYS))
            .addReplicas(
                ReplicaDescription.newBuilder()
                    .setMember(node.id())
                    .setTerm(status.term())
                    .setAppliedIndex(status.appliedIndex())
                    .addAllDamages(status.damages().stream().limit(MAX_DAMAGES).toList()));
    // Unknown types have no effect, so they must not hide the others.
    status.alarms().stream()
        .sorted(Comparator.comparing(Alarm::type, Integer::compareUnsigned))
        .limit(MAX_ALARMS)
        .forEach(alarm ->
            described.addAlarms(
                ShardAlarm.newBuilder().setMember(alarm.member()).setType(alarm.typeName())));
    return described.build();
  }
}
