package io.concordkv.inspection.cluster;

import io.concordkv.node.LocalShards;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.table.Member;
import io.concordkv.proto.v1.DescribeResponse;
import io.concordkv.proto.v1.Label;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.MemberDescription.State;
import io.concordkv.proto.v1.MemberDescriptionOrBuilder;
import io.concordkv.proto.v1.MemberReport;
import io.concordkv.proto.v1.ShardDescription;
import io.concordkv.proto.v1.SilentMember;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The members and the shard map that the called member knows. It merges the parts of [LocalReport]
/// into one description.
///
/// @param self the id of the called member
/// @param authentication whether the default keyspace has authentication
record KnownCluster(
    long id, long self, List<Member> members, ShardMap map, boolean authentication) {
  /// On the loop.
  static KnownCluster of(LocalShards shards) {
    var state = shards.defaultShard().stateMachine();
    return new KnownCluster(
        shards.cluster(),
        shards.member(),
        state.members(),
        state.shardMap(),
        state.auth().enabled());
  }

  /// Returns the description with all shards.
  DescribeResponse describe(List<DescribeResponse> parts, List<SilentMember> silent) {
    var reports = new HashMap<Long, MemberReport>();
    var replicas = new HashMap<Long, List<ShardDescription>>();
    for (var part : parts) {
      part.getMembersList().forEach(member -> reports.put(member.getId(), member.getReport()));
      for (var shard : part.getShardsList()) {
        replicas.computeIfAbsent(shard.getId(), _ -> new ArrayList<>()).add(shard);
      }
    }
    var described = new LinkedHashMap<Long, MemberDescription.Builder>();
    members.stream()
        .sorted(Comparator.comparing(Member::name))
        .forEach(member -> described.put(member.id(), describe(member, reports)));
    var cluster =
        DescribeResponse.newBuilder()
            .setClusterId(id)
            .setMemberId(self)
            .setAuthentication(authentication)
            .addAllSilent(silent);
    for (var keyspace : map.keyspaces()) {
      if (!keyspace.closing()) {
        cluster.setKeyspaceCount(cluster.getKeyspaceCount() + 1);
      }
    }
    for (var shard : map.shards()) {
      var keyspace = map.keyspace(shard.keyspace());
      if (keyspace != null && !keyspace.closing()) {
        var merged =
            describe(keyspace, shard, replicas.getOrDefault(shard.id(), List.of()), described);
        count(merged, described);
        cluster.addShards(merged);
        if (shard.id() == ShardMap.DEFAULT_SHARD) {
          cluster.setLeader(merged.getLeader());
        }
      }
    }
    described.values().forEach(cluster::addMembers);
    return cluster.setShardCount(cluster.getShardsCount()).build();
  }

  private MemberDescription.Builder describe(Member member, Map<Long, MemberReport> reports) {
    var placement = map.node(member.id());
    var described =
        MemberDescription.newBuilder()
            .setId(member.id())
            .setName(member.name())
            .setType(
                switch (member.type()) {
                  case VOTER -> MemberDescription.Type.VOTER;
                  case LEARNER -> MemberDescription.Type.LEARNER;
                  case WITNESS -> MemberDescription.Type.WITNESS;
                })
            .addAllPeerUrls(member.peerUrls())
            .addAllClientUrls(member.clientUrls())
            .setDraining(placement.draining());
    for (var label : placement.labels()) {
      described.addLabels(Label.newBuilder().setName(label.name()).setValue(label.value()));
    }
    var report = reports.get(member.id());
    if (report != null) {
      return described.setState(State.UP).setReport(report);
    } else if (reports.values().stream().anyMatch(each -> hasConnection(each, member.id()))) {
      return described.setState(State.CONNECTED);
    }
    return described.setState(member.started() ? State.DOWN : State.UNSTARTED);
  }

  private static boolean hasConnection(MemberReport report, long member) {
    return report.getConnectedList().contains(member)
        || report.getInboundOnlyList().stream().anyMatch(each -> each.getId() == member);
  }

  /// @param replicas the descriptions of the shard by the members with a replica
  private ShardDescription describe(
      KeyspaceDescriptor keyspace,
      ShardDescriptor shard,
      List<ShardDescription> replicas,
      Map<Long, MemberDescription.Builder> described) {
    var placement =
        shard.id() == ShardMap.DEFAULT_SHARD
            ? List.copyOf(described.keySet())
            : map.sites().voters(shard.placement());
    var latest =
        replicas.stream()
            .max(Comparator.comparingLong(each -> each.getReplicas(0).getAppliedIndex()))
            .orElse(ShardDescription.getDefaultInstance());
    long applied = replicas.isEmpty() ? 0 : latest.getReplicas(0).getAppliedIndex();
    var merged = latest.toBuilder().clearReplicas();
    for (var each : replicas) {
      var replica = each.getReplicas(0);
      merged.addReplicas(replica.toBuilder().setLagEntries(applied - replica.getAppliedIndex()));
    }
    if (merged.getVotersCount() == 0) {
      placement.stream()
          .filter(id -> !is(described.get(id), MemberDescription.Type.LEARNER))
          .forEach(merged::addVoters);
    }
    long copies =
        merged.getVotersList().stream()
            .map(described::get)
            .filter(member -> is(member, MemberDescription.Type.VOTER) && runs(member))
            .count();
    long full =
        described.values().stream()
            .filter(member -> is(member, MemberDescription.Type.VOTER))
            .count();
    int wanted = keyspace.settings().replicas();
    return merged
        .setId(shard.id())
        .setKeyspace(keyspace.name())
        .setSharded(keyspace.isSharded())
        .setLeader(leader(replicas, described))
        .addAllPlacement(placement)
        .setCopies((int) copies)
        .setWantedCopies(wanted == 0 ? (int) full : wanted)
        .build();
  }

  private static boolean is(
      @Nullable MemberDescriptionOrBuilder member, MemberDescription.Type type) {
    return member != null && member.getType() == type;
  }

  /// Whether the process of a member runs, as far as the others know.
  static boolean runs(@Nullable MemberDescriptionOrBuilder member) {
    return member != null
        && (member.getState() == State.UP || member.getState() == State.CONNECTED);
  }

  /// Returns the leader of the latest term that has one, or 0 if there is none. The word of a
  /// follower counts only for a leader that runs and has sent no report.
  private static long leader(
      List<ShardDescription> replicas, Map<Long, MemberDescription.Builder> described) {
    return replicas.stream()
        .filter(each -> {
          var named = described.get(each.getLeader());
          return each.getLeader() == each.getReplicas(0).getMember()
              || (named != null && named.getState() == State.CONNECTED);
        })
        .max(Comparator.comparingLong(each -> each.getReplicas(0).getTerm()))
        .map(ShardDescription::getLeader)
        .orElse(0L);
  }

  /// Adds a shard to the figures of its members.
  private static void count(
      ShardDescription shard, Map<Long, MemberDescription.Builder> described) {
    described.forEach((id, member) -> {
      if (shard.getPlacementList().contains(id) || shard.getVotersList().contains(id)) {
        member.setReplicas(member.getReplicas() + 1);
      }
      if (shard.getLeader() == id) {
        member.setLeaders(member.getLeaders() + 1);
      }
    });
    for (var replica : shard.getReplicasList()) {
      var member = described.get(replica.getMember());
      if (member != null) {
        member.setLagEntries(Math.max(member.getLagEntries(), replica.getLagEntries()));
      }
    }
  }
}
