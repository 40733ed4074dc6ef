package io.concordkv.server.metrics;

import io.concordkv.base.env.FileException;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.shard.Member;
import io.concordkv.server.wire.ApiLevel;
import io.concordkv.server.wire.SlowCallRules;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The content of `/metrics`.
public final class MetricsPage {
  /// A client can raise alarms for any member.
  private static final int MAX_ALARMS = 100;

  private final Node node;
  private final CallCounts calls;
  private final MemberMetrics member;
  private final LongSupplier quota;
  private final HealthCounts health = new HealthCounts();

  private volatile @Nullable KeyspaceCounts keyspaces;

  // Only the loop of the node uses these fields.
  private long leaderTerm;
  private long leaderChanges;

  public MetricsPage(Node node, CallCounts calls, MemberMetrics member, SlowCallRules slow) {
    this(node, calls, member, slow, node.defaultShard()::quotaBytes);
  }

  /// Shows this quota in place of that of the node.
  public MetricsPage(Node node, CallCounts calls, MemberMetrics member, long quotaBytes) {
    this(node, calls, member, SlowCallRules.DEFAULT, () -> quotaBytes);
  }

  private MetricsPage(
      Node node, CallCounts calls, MemberMetrics member, SlowCallRules slow, LongSupplier quota) {
    this.quota = quota;
    this.node = node;
    this.calls = calls;
    this.member = member;
    member
        .measures()
        .slowAfter(slow.apply().isPositive() ? slow.apply().toNanos() : Long.MAX_VALUE);
    node.defaultShard().observeLeader(this::countLeader);
  }

  /// The results of the probes of this member.
  public HealthCounts health() {
    return health;
  }

  /// Adds the numbers about keyspaces to the page.
  public void countWith(KeyspaceCounts keyspaces) {
    this.keyspaces = keyspaces;
  }

  /// A term has one leader, so a new term with a leader is a change.
  private void countLeader(boolean known) {
    if (known && node.defaultShard().term() != leaderTerm) {
      leaderTerm = node.defaultShard().term();
      leaderChanges++;
    }
  }

  /// Reads the state of the node. Call it on the loop of the node, with its status. The result
  /// writes the whole text, on any thread.
  public Supplier<String> read(Answer<NodeStatus> answer) {
    var text = new MetricsText();
    var status = answer.value();
    countLeader(status.leader() != 0);
    server(text, answer);
    text.metric(
        "etcd_server_proposals_pending",
        "gauge",
        "Writes that wait to be applied.",
        node.defaultShard().backlog().writes());
    text.metric(
        "etcd_server_leader_changes_seen_total",
        "counter",
        "Changes of the leader.",
        leaderChanges);
    text.metric(
        "concord_server_is_witness",
        "gauge",
        "Whether this member stores no data.",
        status.memberType() == MemberType.WITNESS ? 1 : 0);
    text.metric(
        "concord_server_pending_reads",
        "gauge",
        "Reads that wait for a quorum.",
        node.defaultShard().backlog().reads());
    text.metric(
        "concord_server_damages",
        "gauge",
        "Damaged data that is not yet repaired.",
        status.damages().size());
    long quiesced = node.hosted().stream().filter(HostedShard::isIdle).count();
    var replicas = new KeyspaceMetrics(node);
    var members = node.defaultShard().stateMachine().members().stream().map(Member::id).toList();
    long quotaBytes = quota.getAsLong();
    return () -> {
      // Alert rules for etcd compare the size with this value, so it must be a real limit.
      text.gauge(
          "etcd_server_quota_backend_bytes",
          "Storage quota. Without one, the size at which the disk is full.",
          quotaBytes > 0 ? quotaBytes : status.databaseBytes() + usableBytes());
      replicas.write(text, name -> isLeaderless(name, status));
      BudgetMetrics.write(text, node.memory(), node.fileBudget());
      health.write(text);
      member.write(text, node.id(), members);
      calls.write(text);
      if (keyspaces != null) {
        write(text, keyspaces, quiesced);
      }
      ProcessMetrics.write(text);
      return text.toString();
    };
  }

  private boolean isLeaderless(String keyspace, NodeStatus ofDefault) {
    return keyspace.equals(KeyspaceDescriptor.DEFAULT.name())
        ? ofDefault.leader() == 0
        : keyspaces != null && keyspaces.isLeaderless(keyspace);
  }

  /// The page must appear even if the disk fails.
  private long usableBytes() {
    try {
      return node.usableSpace();
    } catch (FileException e) {
      return 0;
    }
  }

  private void server(MetricsText text, Answer<NodeStatus> answer) {
    var status = answer.value();
    text.gauge("etcd_server_has_leader", "Whether a leader is known.", flag(status.leader() != 0));
    text.gauge(
        "etcd_server_is_leader",
        "Whether this member leads.",
        flag(status.leader() == answer.header().memberId()));
    text.gauge(
        "etcd_server_is_learner",
        "Whether this member is a learner.",
        flag(status.memberType() == MemberType.LEARNER));
    text.gauge(
        "etcd_server_proposals_committed_total",
        "Index of the last committed entry.",
        status.committedIndex());
    text.gauge(
        "etcd_server_proposals_applied_total",
        "Index of the last applied entry.",
        status.appliedIndex());
    text.gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the data.", status.databaseBytes());
    text.gauge(
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "Size of the data without old versions.",
        status.liveBytes());
    text.gauge(
        "etcd_debugging_mvcc_current_revision",
        "Revision of the last change.",
        answer.header().revision());
    text.gauge(
        "etcd_debugging_mvcc_compact_revision",
        "Revision of the last compaction.",
        node.defaultShard().stateMachine().store().compactRevision());
    text.gauge(
        "etcd_debugging_auth_revision",
        "Revision of users and roles.",
        node.defaultShard().stateMachine().auth().revision());
    text.metric("etcd_debugging_server_alarms", "gauge", "Active alarms of the default keyspace.");
    for (var alarm : status.alarms().subList(0, Math.min(MAX_ALARMS, status.alarms().size()))) {
      var labels =
          MetricsText.labels(
              "alarm_type", alarm.typeName(), "server_id", Long.toHexString(alarm.member()));
      text.sample("etcd_debugging_server_alarms", labels, 1);
    }
    text.metric("etcd_server_version", "gauge", "API level.");
    text.sample("etcd_server_version", MetricsText.labels("server_version", ApiLevel.SERVER), 1);
    text.metric("etcd_cluster_version", "gauge", "API level of the cluster.");
    text.sample(
        "etcd_cluster_version", MetricsText.labels("cluster_version", ApiLevel.CLUSTER_MINOR), 1);
    text.metric("etcd_server_id", "gauge", "Id of this member.");
    text.sample(
        "etcd_server_id",
        MetricsText.labels("server_id", Long.toHexString(answer.header().memberId())),
        1);
  }

  private static void write(MetricsText text, KeyspaceCounts keyspaces, long quiesced) {
    text.gauge(
        "concordkv_node_replicas",
        "Replicas of keyspaces on this member, without the default one.",
        keyspaces.replicas());
    text.gauge(
        "concordkv_node_quiesced_replicas",
        "Replicas whose shard is idle and sends no heartbeats.",
        quiesced);
    text.gauge(
        "concordkv_node_opening_replicas",
        "Replicas that this member still opens.",
        keyspaces.opening());
    text.gauge(
        "concordkv_node_leaderless_shards",
        "Replicas of keyspaces that know no leader.",
        keyspaces.leaderless());
    text.metric(
        "concordkv_server_proxied_calls_total",
        "counter",
        "Calls that were passed on to a member with a replica.",
        keyspaces.passedCalls());
  }

  private static int flag(boolean value) {
    return value ? 1 : 0;
  }
}
