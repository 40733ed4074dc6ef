package io.concordkv.cli.readiness;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/// The items of the checklist. Scripts use their names: renaming one needs an upgrade step.
public enum ProductionCheck {
  HEALTH,
  REPLICAS,
  ZONES,
  CLIENT_TLS,
  PEER_TLS,
  USERS,
  WEB_PAGES,
  COMPACTION,
  QUOTA,
  MEMORY,
  SAFEGUARDS,
  BACKUP,
  STANDBY;

  public String key() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /// @throws CommandFailure if no check has this name
  public static ProductionCheck named(String typed) {
    for (var check : values()) {
      if (check.key().equalsIgnoreCase(typed.strip().replace('_', '-'))) {
        return check;
      }
    }
    throw new CommandFailure(
        ExitCode.BAD_ARGUMENTS,
        "there is no check \"%s\"; the checks are %s"
            .formatted(
                typed,
                Arrays.stream(values())
                    .map(ProductionCheck::key)
                    .collect(Collectors.joining(", "))));
  }

  CheckResult judge(ProductionFacts facts) {
    return switch (this) {
      case HEALTH -> AvailabilityChecks.health(facts);
      case REPLICAS -> AvailabilityChecks.replicas(facts);
      case ZONES -> AvailabilityChecks.zones(facts);
      case CLIENT_TLS -> SecurityChecks.clientTls(facts);
      case PEER_TLS -> SecurityChecks.peerTls(facts);
      case USERS -> SecurityChecks.users(facts);
      case WEB_PAGES -> SecurityChecks.webPages(facts);
      case COMPACTION -> CapacityChecks.compaction(facts);
      case QUOTA -> CapacityChecks.quota(facts);
      case MEMORY -> CapacityChecks.memory(facts);
      case SAFEGUARDS -> AvailabilityChecks.safeguards(facts);
      case BACKUP -> RecoveryChecks.backup(facts);
      case STANDBY -> RecoveryChecks.standby(facts);
    };
  }
}
