package io.concordkv.cli.keyspace;

import io.concordkv.base.text.Periods;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.KeyspaceSettings;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The option of `keyspace create` and `alter` about idempotency keys.
final class RetentionOption {
  private static final String ADVICE =
      "--idempotency-retention needs a period from 15m to 30d, such as 1h or 7d";

  @Option(
      names = "--idempotency-retention",
      paramLabel = "PERIOD",
      description = "time for which idempotency keys are remembered, 15m to 30d; at first 24h")
  private @Nullable String period;

  void addTo(KeyspaceSettings.Builder settings) {
    if (period == null) {
      return;
    }
    long seconds;
    try {
      seconds = Math.ceilDiv(Periods.parse(period).toMillis(), 1000);
    } catch (NumberFormatException e) {
      throw new CommandFailure(ExitCode.BAD_ARGUMENTS, ADVICE + ": " + e.getMessage());
    }
    if (!io.concordkv.node.cluster.KeyspaceSettings.isValidRetention(seconds)) {
      throw new CommandFailure(ExitCode.BAD_ARGUMENTS, ADVICE);
    }
    settings.setIdempotencyRetentionSeconds(seconds);
  }

  /// Fails if a member of release 1.2 has ignored the option.
  static void check(KeyspaceSettings wanted, Keyspace result) {
    if (wanted.hasIdempotencyRetentionSeconds()
        && !result.getSettings().hasIdempotencyRetentionSeconds()) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the server has ignored --idempotency-retention for "
              + result.getName()
              + ": upgrade all members, and set it with keyspace alter");
    }
  }
}
