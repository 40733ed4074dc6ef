package io.concordkv.cli.keyspace;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.node.cluster.RateLimit;
import io.concordkv.proto.v1.KeyspaceSettings;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of `keyspace create` and `alter` about the rate limit.
final class RateLimitOptions {
  private static final String ENFORCE = "enforce";
  private static final String REPORT = "report";

  @Option(
      names = "--rate-limit",
      paramLabel = "CALLS",
      description = "calls per second at each member; further calls wait. 0: no limit")
  private @Nullable Long calls;

  @Option(
      names = "--rate-limit-mode",
      paramLabel = "enforce|report",
      description = "report: only count the calls beyond the limit, for metrics and doctor")
  private @Nullable String mode;

  void addTo(KeyspaceSettings.Builder settings) {
    if (calls != null) {
      if (calls < 0 || calls > RateLimit.MAX_CALLS_PER_SECOND) {
        throw new CommandFailure(
            ExitCode.BAD_ARGUMENTS,
            "--rate-limit must be 1 to 1000000000 calls per second, or 0 for no limit");
      }
      settings.setRateLimit(calls);
    }
    if (mode != null) {
      if (!mode.equals(ENFORCE) && !mode.equals(REPORT)) {
        throw new CommandFailure(
            ExitCode.BAD_ARGUMENTS, "--rate-limit-mode must be enforce or report");
      }
      settings.setRateLimitReportOnly(mode.equals(REPORT));
    }
  }

  static String mode(KeyspaceSettings settings) {
    return settings.getRateLimitReportOnly() ? REPORT : ENFORCE;
  }
}
