package io.concordkv.cli.readiness;

import static io.concordkv.cli.readiness.CheckResult.failed;
import static io.concordkv.cli.readiness.CheckResult.listed;
import static io.concordkv.cli.readiness.CheckResult.passed;

import io.concordkv.member.config.ServerSetting;
import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.Label;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.ShardDescription;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The checks that a cluster runs, and survives failures.
final class AvailabilityChecks {
  private static final int MIN_VOTERS = 3;

  private AvailabilityChecks() {}

  static CheckResult health(ProductionFacts facts) {
    var problems =
        facts.diagnosis().getFindingsList().stream()
            .filter(finding -> finding.getSeverity() != Finding.Severity.NOTICE)
            .map(Finding::getSummary)
            .toList();
    return problems.isEmpty()
        ? MemberRule.all(facts, "The diagnosis has no warning.", new MemberRule("", "", _ -> true))
        : failed(
            "The diagnosis says: " + listed(problems, "; ") + ".",
            "Run concord doctor for the causes and remedies.");
  }

  static CheckResult replicas(ProductionFacts facts) {
    var weak = keyspaces(facts, shard -> shard.getVotersCount() < MIN_VOTERS);
    if (weak.isEmpty()) {
      return passed("Each keyspace survives the loss of one member.");
    }
    return failed(
        "These keyspaces have fewer than three voters, so one failure stops them: %s."
            .formatted(listed(weak)),
        weak.contains("default")
            ? "Add members with concord member add, until three vote."
            : "Run concord keyspace alter %s --replicas=3.".formatted(weak.getFirst()));
  }

  static CheckResult zones(ProductionFacts facts) {
    var voters =
        facts.diagnosis().getCluster().getMembersList().stream()
            .filter(member -> member.getType() != MemberDescription.Type.LEARNER)
            .toList();
    var unlabelled =
        voters.stream()
            .filter(each -> label(each, "zone").isEmpty() && label(each, "datacenter").isEmpty())
            .map(MemberRule::name)
            .toList();
    if (!unlabelled.isEmpty()) {
      return failed(
          "These members have no label for a zone or datacenter: " + listed(unlabelled) + ".",
          "Name the zone of each one, as in concord node label %s zone=a."
              .formatted(unlabelled.getFirst()));
    }
    // A member without a zone may be in any zone of its datacenter.
    var undivided =
        voters.stream()
            .filter(member -> label(member, "zone").isEmpty())
            .map(member -> label(member, "datacenter"))
            .collect(Collectors.toSet());
    var zones = new HashMap<Long, String>();
    for (var member : voters) {
      var site = label(member, "datacenter");
      zones.put(
          member.getId(), undivided.contains(site) ? site : site + "/" + label(member, "zone"));
    }
    var weak =
        keyspaces(
            facts,
            shard -> {
              var used =
                  shard.getVotersList().stream().map(id -> zones.getOrDefault(id, "")).toList();
              return used.stream()
                  .anyMatch(zone -> 2 * Collections.frequency(used, zone) >= used.size());
            });
    return weak.isEmpty()
        ? passed("Each keyspace survives the loss of one zone.")
        : failed(
            "One zone has at least half of the voters of these keyspaces: " + listed(weak) + ".",
            "Spread the members over three zones. concord node list and concord shard list show the current placement.");
  }

  static CheckResult safeguards(ProductionFacts facts) {
    return MemberRule.all(
        facts,
        "No member has a setting that endangers the quorum.",
        MemberRule.flag(
            ServerSetting.FORCE_NEW_CLUSTER,
            false,
            "The next start of %s would remove all other members."),
        MemberRule.flag(
            ServerSetting.STRICT_RECONFIG_CHECK,
            true,
            "A membership change that loses the quorum is accepted by %s."));
  }

  private static List<String> keyspaces(ProductionFacts facts, Predicate<ShardDescription> weak) {
    return facts.shards().stream()
        .filter(weak)
        .map(ShardDescription::getKeyspace)
        .distinct()
        .toList();
  }

  private static String label(MemberDescription member, String name) {
    return member.getLabelsList().stream()
        .filter(label -> label.getName().equals(name))
        .map(Label::getValue)
        .findAny()
        .orElse("");
  }
}
