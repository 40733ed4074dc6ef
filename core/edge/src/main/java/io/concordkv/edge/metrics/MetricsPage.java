package io.concordkv.edge.metrics;

import io.concordkv.base.env.FileException;
import io.concordkv.edge.wire.ApiLevel;
import io.concordkv.edge.wire.BackupMessages;
import io.concordkv.edge.wire.SlowCallRules;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.table.Member;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// The content of `/metrics`: the state of the node, and the metrics of all registered features.
public final class MetricsPage {
  /// A client can raise alarms for any member.
  private static final int MAX_ALARMS = 100;

  private final Node node;
  private final MemberMetrics member;
  private final Predicate<String> leaderless;
  private final HealthCounts health = new HealthCounts();
  private final List<MetricSource> sources = new CopyOnWriteArrayList<>();

  // Only the loop of the node uses these fields.
  private long leaderTerm;

  /// The number of leader changes that this member has seen.
  private long leaderChanges;

  /// @param leaderless whether a replica of a keyspace knows no leader; any thread calls it
  public MetricsPage(
      Node node, MemberMetrics member, SlowCallRules slow, Predicate<String> leaderless) {
    this.node = node;
    this.member = member;
    this.leaderless = leaderless;
    member
        .measures()
        .slowAfter(slow.apply().isPositive() ? slow.apply().toNanos() : Long.MAX_VALUE);
    node.defaultShard().observeLeader(this::countLeader);
    register(health, new BudgetMetrics(node.memory(), node.fileBudget()));
  }

  /// Adds the metrics of features to the page. Any thread may call it.
  public void register(MetricSource... features) {
    sources.addAll(List.of(features));
  }

  /// The results of the probes of this member.
  public HealthCounts health() {
    return health;
  }

  /// A term has one leader, so a new term with a leader is a change.
  private void countLeader(boolean known) {
    if (known && node.defaultShard().term() != leaderTerm) {
      leaderTerm = node.defaultShard().term();
      leaderChanges++;
    }
  }

  private void idempotency(MetricSamples out) {
    out.gauge(
        "concordkv_idempotency_window_seconds",
        "Time for which all replicas on this member are certain to know the idempotency keys of writes; 0 until the upgrade is finalized.",
        node.defaultShard().stateMachine().tables().hasFinalizedKeys()
            ? node.hosted().stream()
                .mapToLong(each -> each.idempotencyWindow().toSeconds())
                .min()
                .orElse(0)
            : 0);
    out.gauge(
        "concordkv_idempotency_results_bytes",
        "Memory for the results of writes with idempotency keys.",
        node.hosted().stream()
            .mapToLong(each -> each.stateMachine().transactions().results().memoryBytes())
            .sum());
    out.gauge(
        "concordkv_idempotency_archive_bytes",
        "Size of the results that are only on disk. They count toward the quotas of their keyspaces.",
        node.hosted().stream()
            .mapToLong(each -> each.stateMachine().transactions().results().archive().bytes())
            .sum());
  }

  /// Reads the state of the node. Call it on the loop of the node, with its status. The result
  /// writes the whole text, on any thread.
  ///
  /// @param withKeyspaces whether the text has the series with the label `keyspace`
  public Supplier<String> read(Answer<NodeStatus> answer, boolean withKeyspaces) {
    var out = new MetricSamples();
    var status = answer.value();
    countLeader(status.leader() != 0);
    server(out, answer);
    var backlog = node.defaultShard().backlog();
    out.gauge("etcd_server_proposals_pending", "Writes that wait to be applied.", backlog.writes());
    out.gauge("concord_server_pending_reads", "Reads that wait for a quorum.", backlog.reads());
    out.counter("etcd_server_leader_changes_seen_total", "Changes of the leader.", leaderChanges);
    out.flag(
        "concord_server_is_witness",
        "Whether this member stores no data.",
        status.memberType() == MemberType.WITNESS);
    out.gauge(
        "concord_server_damages",
        "Damaged data that is not yet repaired.",
        status.damages().size());
    conditions(out);
    out.gauge(
        "concordkv_node_quiesced_replicas",
        "Replicas whose shard is idle and sends no heartbeats.",
        node.hosted().stream().filter(HostedShard::isIdle).count());
    idempotency(out);
    new BackupMetrics(BackupMessages.status(node.shards(), node.backups())).collect(out);
    AdmissionMetrics.collect(node.admission(), node.shards().map(), out);
    var replicas = new KeyspaceMetrics(node.shards());
    var members = node.defaultShard().stateMachine().members().stream().map(Member::id).toList();
    var connected = members.stream().filter(node::isConnected).toList();
    long quotaBytes = node.defaultShard().quotaBytes();
    return () -> {
      long freeBytes = usableBytes();
      out.gauge(
          "concordkv_disk_free_bytes", "Free space on the disk of the data directory.", freeBytes);
      // Alert rules for etcd compare the size with this value, so it must be a real limit.
      out.gauge(
          "etcd_server_quota_backend_bytes",
          "Storage quota. Without one, the size at which the disk is full.",
          quotaBytes > 0 ? quotaBytes : status.databaseBytes() + freeBytes);
      replicas.collect(out, name -> isLeaderless(name, status));
      member.collect(out, node.id(), members, connected);
      ProcessMetrics.collect(out);
      sources.forEach(source -> source.collect(out));
      if (!withKeyspaces) {
        out.removeLabelled("keyspace");
      }
      return EtcdNotation.write(out);
    };
  }

  private void conditions(MetricSamples out) {
    var active = node.conditions().stream().map(MemberCondition::kind).toList();
    for (var kind : MemberCondition.Kind.values()) {
      out.gauge(
          "concordkv_node_condition",
          "1 while the member has this problem with its disk, its files, its progress or its clock.",
          active.contains(kind) ? 1 : 0,
          "condition",
          kind.label());
    }
    out.gauge(
        "concordkv_node_clock_skew_seconds",
        "Lead of the wall clock over the other members, or its unconfirmed step, whichever is larger.",
        node.clocks().skewMillis() / 1000.0);
    out.gauge(
        "concordkv_disk_reserve_bytes",
        "The free space below which large keyspaces cannot grow.",
        node.shards().diskReserveBytes());
  }

  private boolean isLeaderless(String keyspace, NodeStatus ofDefault) {
    return keyspace.equals(KeyspaceDescriptor.DEFAULT.name())
        ? ofDefault.leader() == 0
        : leaderless.test(keyspace);
  }

  /// The page must appear even if the disk fails.
  private long usableBytes() {
    try {
      return node.usableSpace();
    } catch (FileException e) {
      return 0;
    }
  }

  private void server(MetricSamples out, Answer<NodeStatus> answer) {
    var status = answer.value();
    out.flag("etcd_server_has_leader", "Whether a leader is known.", status.leader() != 0);
    out.flag(
        "etcd_server_is_leader",
        "Whether this member is the leader.",
        status.leader() == answer.header().memberId());
    out.flag(
        "etcd_server_is_learner",
        "Whether this member is a learner.",
        status.memberType() == MemberType.LEARNER);
    out.gauge(
        "etcd_server_proposals_committed_total",
        "Index of the last committed entry.",
        status.committedIndex());
    out.gauge(
        "etcd_server_proposals_applied_total",
        "Index of the last applied entry.",
        status.appliedIndex());
    out.gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the data.", status.databaseBytes());
    out.gauge(
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "Size of the data without old versions.",
        status.liveBytes());
    out.gauge(
        "etcd_debugging_mvcc_current_revision",
        "Revision of the last change.",
        answer.header().revision());
    out.gauge(
        "etcd_debugging_mvcc_compact_revision",
        "Revision of the last compaction.",
        node.defaultShard().stateMachine().store().compactRevision());
    out.gauge(
        "etcd_debugging_auth_revision",
        "Revision of users and roles.",
        node.defaultShard().stateMachine().auth().revision());
    for (var alarm : status.alarms().subList(0, Math.min(MAX_ALARMS, status.alarms().size()))) {
      var labels =
          new String[] {
            "alarm_type", alarm.typeName(), "server_id", Long.toHexString(alarm.member())
          };
      out.gauge(
          "etcd_debugging_server_alarms", "Active alarms of the default keyspace.", 1, labels);
    }
    out.gauge("etcd_server_version", "API level.", 1, "server_version", ApiLevel.SERVER);
    out.gauge(
        "etcd_cluster_version",
        "API level of the cluster.",
        1,
        "cluster_version",
        ApiLevel.CLUSTER_MINOR);
    var id = Long.toHexString(answer.header().memberId());
    out.gauge("etcd_server_id", "Id of this member.", 1, "server_id", id);
  }
}
