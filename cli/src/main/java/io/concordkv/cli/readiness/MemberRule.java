package io.concordkv.cli.readiness;

import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.MemberReport;
import io.concordkv.proto.v1.MemberSetting;
import java.util.ArrayList;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// A condition for each member with data. A witness sends no report, so it is left out.
///
/// @param problem the finding, with `%s` for the names of the members that violate the condition
/// @param condition throws [Unreported] if the report lacks a value
record MemberRule(String problem, String nextStep, Predicate<MemberReport> condition) {
  /// A report lacks a value, such as a setting that was added after the release of its member.
  static final class Unreported extends RuntimeException {
    Unreported() {
      super(null, null, false, false);
    }
  }

  /// Returns the rule that a switch has the value `wanted`.
  static MemberRule flag(ServerSetting setting, boolean wanted, String problem) {
    return new MemberRule(
        problem,
        "Restart them with --%s=%s.".formatted(setting.key(), wanted),
        report -> isSet(report, setting) == wanted);
  }

  static String text(MemberReport report, ServerSetting setting) {
    return report.getSettingsList().stream()
        .filter(each -> each.getName().equals(setting.key()))
        .map(MemberSetting::getValue)
        .findAny()
        .orElseThrow(Unreported::new);
  }

  /// Whether a switch is on, or a setting names a file.
  static boolean isSet(MemberReport report, ServerSetting setting) {
    return !ServerSettings.isOff(text(report, setting));
  }

  static String name(MemberDescription member) {
    return member.getName().isEmpty() ? Long.toHexString(member.getId()) : member.getName();
  }

  /// Applies `rules` to all members. The result is a pass only if each member has reported.
  static CheckResult all(ProductionFacts facts, String success, MemberRule... rules) {
    var result = CheckResult.passed(success);
    for (var rule : rules) {
      result = result.and(rule.judge(facts));
    }
    return result;
  }

  private CheckResult judge(ProductionFacts facts) {
    var failing = new ArrayList<String>();
    var silent = new ArrayList<String>();
    var older = new ArrayList<String>();
    for (var member : facts.members()) {
      if (member.getType() == MemberDescription.Type.WITNESS) {
        continue;
      }
      try {
        if (!member.hasReport()) {
          silent.add(name(member));
        } else if (!condition.test(member.getReport())) {
          failing.add(name(member));
        }
      } catch (Unreported e) {
        older.add(name(member));
      }
    }
    if (!failing.isEmpty()) {
      var unchecked = Stream.concat(silent.stream(), older.stream()).toList();
      return CheckResult.failed(
          problem.replace("%s", CheckResult.listed(failing))
              + (unchecked.isEmpty() ? "" : " Not checked: " + CheckResult.listed(unchecked) + "."),
          nextStep);
    } else if (!silent.isEmpty()) {
      return CheckResult.unknown(
          "No report came from " + CheckResult.listed(silent) + ".",
          "Start each member, and let the others reach its client URL. concord doctor names the cause.");
    } else if (!older.isEmpty()) {
      return CheckResult.unknown(
          "The older release on " + CheckResult.listed(older) + " does not report this.",
          "Upgrade all members.");
    }
    return CheckResult.passed("");
  }
}
