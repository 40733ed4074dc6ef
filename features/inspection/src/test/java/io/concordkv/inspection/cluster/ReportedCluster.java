package io.concordkv.inspection.cluster;

import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.table.Member;
import io.concordkv.proto.v1.DescribeResponse;
import io.concordkv.proto.v1.DiagnoseResponse;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.MemberReport;
import io.concordkv.proto.v1.ReplicaDescription;
import io.concordkv.proto.v1.ShardDescription;
import io.concordkv.proto.v1.SilentMember;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/// The reports of a healthy cluster, which a test then changes. Member `N` has the id `N` and the
/// name `nN`, and member 1 leads and is the called one.
final class ReportedCluster {
  private final TreeMap<Long, Member> members = new TreeMap<>();
  private final TreeMap<Long, DescribeResponse.Builder> parts = new TreeMap<>();
  private final List<SilentMember> silent = new ArrayList<>();
  private ShardMap map = ShardMap.EMPTY;
  private boolean authentication;

  ReportedCluster(int size) {
    var ids = LongStream.rangeClosed(1, size).boxed().toList();
    for (long id : ids) {
      var peer = List.of("http://n" + id + ":2380");
      members.put(id, new Member(id, "n" + id, peer, List.of(), MemberType.VOTER, id));
      var report = MemberReport.newBuilder().setVersion("1.0").setDiskFreeBytes(100L << 30);
      ids.stream().filter(other -> other != id).forEach(report::addConnected);
      parts.put(
          id,
          DescribeResponse.newBuilder()
              .addMembers(MemberDescription.newBuilder().setId(id).setReport(report)));
    }
    addReplicas(ShardMap.DEFAULT_SHARD, ids);
  }

  private void addReplicas(long shard, List<Long> holders) {
    for (long id : holders) {
      part(id)
          .addShards(
              ShardDescription.newBuilder()
                  .setId(shard)
                  .setLeader(holders.getFirst())
                  .addAllVoters(holders)
                  .setRevision(7)
                  .addReplicas(
                      ReplicaDescription.newBuilder()
                          .setMember(id)
                          .setTerm(2)
                          .setAppliedIndex(50_000)));
    }
  }

  private DescribeResponse.Builder part(long member) {
    return Objects.requireNonNull(parts.get(member));
  }

  /// Adds a keyspace with one shard, which the first holder leads.
  ReportedCluster keyspace(String name, Long... holders) {
    long shard = map.nextShard();
    map =
        map.with(
            map.create(
                name, KeyspaceSettings.DEFAULT.withReplicas(holders.length), List.of(holders)));
    addReplicas(shard, List.of(holders));
    return this;
  }

  /// Adds the keyspace `s`. All its shards have the same holders, of which the first `leaders` lead
  /// them round-robin.
  ReportedCluster sharded(int shards, int leaders, Long... holders) {
    long first = map.nextShard();
    var settings = KeyspaceSettings.DEFAULT.withReplicas(holders.length);
    map =
        map.with(
            map.create(
                "s",
                settings,
                Partitioning.hashed(HashInput.KEY, 0),
                Collections.nCopies(shards, List.of(holders))));
    for (int i = 0; i < shards; i++) {
      long leader = holders[i % leaders];
      addReplicas(first + i, List.of(holders));
      shard(first + i, shard -> shard.setLeader(leader));
    }
    return this;
  }

  ReportedCluster label(long member, String name, String value) {
    map = map.with(map.put(map.node(member).with(new TreeMap<>(Map.of(name, value)))));
    return this;
  }

  ReportedCluster withAuthentication() {
    authentication = true;
    return this;
  }

  /// The member sends no report, but keeps its peer connections.
  ReportedCluster silence(long id, SilentMember.Reason reason) {
    parts.remove(id);
    silent.add(
        SilentMember.newBuilder()
            .setId(id)
            .setName("n" + id)
            .setReason(reason)
            .setMessage("why")
            .build());
    return this;
  }

  ReportedCluster kill(long id) {
    silence(id, SilentMember.Reason.UNREACHABLE);
    for (long other : parts.keySet()) {
      disconnect(other, id);
    }
    return this;
  }

  ReportedCluster disconnect(long member, long from) {
    return report(
        member,
        report -> {
          var rest = report.getConnectedList().stream().filter(id -> id != from).toList();
          report.clearConnected().addAllConnected(rest);
        });
  }

  ReportedCluster witness(long id) {
    parts.remove(id);
    members.computeIfPresent(id, (_, member) -> member.with(MemberType.WITNESS));
    return this;
  }

  /// A member publishes its name only when the cluster has a quorum.
  ReportedCluster withoutName(long id) {
    members.put(id, Member.unstarted(id, List.of(), MemberType.VOTER));
    return this;
  }

  ReportedCluster unstartedLearner(long id) {
    members.put(id, Member.unstarted(id, List.of("http://new:2380"), MemberType.LEARNER));
    return this;
  }

  ReportedCluster report(long member, Consumer<MemberReport.Builder> change) {
    change.accept(part(member).getMembersBuilder(0).getReportBuilder());
    return this;
  }

  /// Changes a shard as one member describes it.
  ReportedCluster replica(long member, long shard, Consumer<ShardDescription.Builder> change) {
    part(member).getShardsBuilderList().stream()
        .filter(each -> each.getId() == shard)
        .forEach(change);
    return this;
  }

  /// Changes a shard as all members describe it.
  ReportedCluster shard(long shard, Consumer<ShardDescription.Builder> change) {
    parts.keySet().forEach(member -> replica(member, shard, change));
    return this;
  }

  DescribeResponse describe() {
    return new KnownCluster(0xc1, 1, List.copyOf(members.values()), map, authentication)
        .describe(parts.values().stream().map(DescribeResponse.Builder::build).toList(), silent);
  }

  DiagnoseResponse diagnose() {
    return ClusterDiagnosis.of(describe());
  }
}
