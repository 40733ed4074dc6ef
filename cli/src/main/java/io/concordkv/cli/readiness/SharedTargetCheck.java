package io.concordkv.cli.readiness;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.options.TargetOptions;
import io.concordkv.member.repository.TargetUrl;
import io.concordkv.proto.v1.MemberReport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// Checks that each member could continue a schedule in the same repository. Only the leader uses
/// its target, so the state of the schedule says nothing about the others.
final class SharedTargetCheck {
  private SharedTargetCheck() {}

  static CheckResult of(ProductionFacts facts, String schedule) {
    var remedy = "Restart them with the same --backup-target=%s=PLACE.".formatted(schedule);
    var members = new LinkedHashMap<String, List<String>>();
    for (var member : facts.members()) {
      try {
        place(member.getReport(), schedule)
            .ifPresent(place ->
                members
                    .computeIfAbsent(place, _ -> new ArrayList<>())
                    .add(MemberRule.name(member)));
      } catch (MemberRule.Unreported e) {
        // The rule below names this member.
      } catch (ConfigException e) {
        return CheckResult.unknown(
            "This command cannot read the targets of " + MemberRule.name(member) + ".",
            "Use the command of the members' release.");
      }
    }
    var present =
        MemberRule.all(
            facts,
            "",
            new MemberRule(
                "The target "
                    + schedule
                    + " is missing on %s, so a new leader can end the backups.",
                remedy,
                report -> place(report, schedule).isPresent()));
    if (members.size() <= 1) {
      return present;
    }
    var places =
        members.entrySet().stream()
            .map(each -> each.getKey() + " on " + CheckResult.listed(each.getValue()))
            .collect(Collectors.joining("; "));
    return present.and(
        CheckResult.failed(
            "The target %s differs, so a new leader can leave a gap: %s."
                .formatted(schedule, places),
            remedy));
  }

  private static Optional<String> place(MemberReport report, String schedule) {
    var flag = "--backup-target=" + MemberRule.text(report, ServerSetting.BACKUP_TARGET);
    var targets = TargetOptions.targets(ServerSettings.of(List.of(flag), Map.of(), List.of()));
    // A relative path stays relative: it refers to the member's working directory, not to this
    // command's.
    return Optional.ofNullable(targets.get(schedule))
        .map(url ->
            url instanceof TargetUrl.Directory(var path)
                ? path.normalize().toString()
                : url.location());
  }
}
