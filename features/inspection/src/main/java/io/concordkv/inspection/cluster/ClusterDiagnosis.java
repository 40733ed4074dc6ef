package io.concordkv.inspection.cluster;

import static io.concordkv.inspection.cluster.ClusterFacts.counted;
import static io.concordkv.inspection.cluster.ClusterFacts.listed;

import io.concordkv.proto.v1.DescribeResponse;
import io.concordkv.proto.v1.DiagnoseResponse;
import io.concordkv.proto.v1.DiagnoseResponse.Health;
import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.Finding.Severity;
import io.concordkv.proto.v1.ShardDescription;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/// Derives the findings and the verdict from the description of a cluster. Each check is a pure
/// function of that description; docs/reference/diagnostics.md lists them.
final class ClusterDiagnosis {
  static final int MAX_OF_KIND = 20;

  /// Among findings of equal severity, causes stand before their effects.
  private static final List<Function<ClusterFacts, Stream<Finding.Builder>>> CHECKS =
      List.of(
          QuorumChecks::noQuorum,
          QuorumChecks::noLeader,
          QuorumChecks::shardsWithoutQuorum,
          ConditionChecks::filesLost,
          ConditionChecks::diskStalled,
          ConditionChecks::applyStalled,
          ConditionChecks::commitStalled,
          ConditionChecks::diskFull,
          MemoryChecks::full,
          DataChecks::corruptAlarm,
          DataChecks::noSpaceAlarm,
          DataChecks::damage,
          QuorumChecks::memberUndialed,
          QuorumChecks::memberDown,
          QuorumChecks::memberUnstarted,
          QuorumChecks::memberSilent,
          QuorumChecks::peersApart,
          QuorumChecks::shardsWithoutLeader,
          QuorumChecks::missingReplicas,
          MemberChecks::slowDisk,
          MemoryChecks::low,
          OverloadChecks::overload,
          ConditionChecks::slowWitness,
          ConditionChecks::clockSkew,
          MemberChecks::lag,
          MemberChecks::lowDisk,
          DataChecks::quota,
          PairChecks::problem,
          PairChecks::risks,
          ShadowChecks::problems,
          BackupChecks::failingSchedule,
          BackupChecks::unfinishedRestore,
          BackupChecks::recentGap,
          BackupChecks::futureBackup,
          CertificateChecks::rejected,
          CertificateChecks::unusable,
          CertificateChecks::expiry,
          MemberChecks::openToWebPages,
          DataChecks::noCompaction,
          MemberChecks::mixedVersions,
          MemberChecks::openUpgrade,
          MemberChecks::laggingWatches,
          OverloadChecks::rateLimit,
          BackupChecks::noRecentBackup,
          BalanceChecks::unevenReplicas,
          BalanceChecks::unevenLeaders,
          BalanceChecks::fullyReplicated,
          QuorumChecks::evenVoters);

  private ClusterDiagnosis() {}

  /// @param cluster has all shards, that of the default keyspace first
  static DiagnoseResponse of(DescribeResponse cluster) {
    var facts = new ClusterFacts(cluster);
    var findings =
        CHECKS.stream()
            .flatMap(check -> limited(check.apply(facts).toList()))
            .sorted(Comparator.comparing(Finding::getSeverity).reversed())
            .toList();
    var health =
        switch (findings.isEmpty() ? Severity.NOTICE : findings.getFirst().getSeverity()) {
          case SERIOUS -> Health.CRITICAL;
          case WARNING -> Health.DEGRADED;
          case NOTICE, UNRECOGNIZED -> Health.HEALTHY;
        };
    return DiagnoseResponse.newBuilder()
        .setHealth(health)
        .setVerdict(verdict(facts, health, findings))
        .addAllFindings(findings)
        .setToleratedFailures(Math.max(0, facts.spareVoters(facts.defaultShard())))
        .setCluster(cluster.toBuilder().clearShards().addShards(facts.defaultShard()))
        .build();
  }

  private static Stream<Finding> limited(List<Finding.Builder> found) {
    int others = found.size() - MAX_OF_KIND;
    if (others > 0) {
      var last = found.get(MAX_OF_KIND - 1);
      last.setSummary("%s (and %d more of this kind)".formatted(last.getSummary(), others));
    }
    return found.stream().limit(MAX_OF_KIND).map(Finding.Builder::build);
  }

  private static String verdict(ClusterFacts facts, Health health, List<Finding> findings) {
    var shard = facts.defaultShard();
    int spare = facts.spareVoters(shard);
    var lost = facts.lostVoters(shard);
    var down = listed(lost) + (lost.size() == 1 ? " is down" : " are down");
    if (spare < 0) {
      return "Unavailable: no quorum, because " + down;
    } else if (shard.getLeader() == 0) {
      return "Unavailable: the members have no leader";
    } else if (health == Health.CRITICAL) {
      return "Critical: " + inSentence(facts, findings.getFirst());
    } else if (!lost.isEmpty()) {
      return "Degraded: %s, and %s"
          .formatted(
              down,
              spare == 0 ? "the next failure stops the cluster" : "the cluster " + survival(spare));
    } else if (health == Health.DEGRADED) {
      long others =
          findings.stream().filter(each -> each.getSeverity() == Severity.WARNING).count() - 1;
      return "Needs attention: "
          + inSentence(facts, findings.getFirst())
          + (others == 0 ? "" : ", and " + counted(others, "further warning"));
    } else if (spare == 0) {
      return shard.getVotersCount() == 1
          ? "Healthy: a single member, which survives no failure"
          : "Healthy: needs both members, and survives no failure";
    }
    var fragile =
        facts
            .otherShards()
            .filter(each -> facts.spareVoters(each) < spare)
            .map(ShardDescription::getKeyspace)
            .distinct()
            .toList();
    return "Healthy: "
        + survival(spare)
        + (fragile.isEmpty() ? "" : ", except in " + listed(fragile));
  }

  private static String survival(int spare) {
    return "survives the loss of " + (spare == 1 ? "one member" : spare + " members");
  }

  /// The summary with a small first letter, unless it begins with the name of its member.
  private static String inSentence(ClusterFacts facts, Finding finding) {
    var summary = finding.getSummary();
    return finding.getMember() != 0 && summary.startsWith(facts.nameOf(finding.getMember()) + " ")
        ? summary
        : Character.toLowerCase(summary.charAt(0)) + summary.substring(1);
  }
}
