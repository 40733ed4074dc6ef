package io.concordkv.cli.transfer;

import io.concordkv.base.text.Periods;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// The treatment of keys that had a lease: the value of `import --leased`.
sealed interface LeasePolicy {
  /// The default: each key gets the TTL in its row.
  record Restore() implements LeasePolicy {}

  record Skip() implements LeasePolicy {}

  record Permanent() implements LeasePolicy {}

  record Expire(long ttlSeconds) implements LeasePolicy {}

  static LeasePolicy parse(@Nullable String text) {
    return switch (text == null ? null : text.toLowerCase(Locale.ROOT)) {
      case null -> new Restore();
      case "skip" -> new Skip();
      case "permanent" -> new Permanent();
      case String period -> new Expire(seconds(period));
    };
  }

  private static long seconds(String period) {
    var advice = "the TTL must be positive";
    try {
      long seconds = Math.ceilDiv(Periods.parse(period).toMillis(), 1000);
      if (seconds > 0) {
        return seconds;
      }
    } catch (NumberFormatException e) {
      advice = e.getMessage();
    }
    throw new CommandFailure(
        ExitCode.BAD_ARGUMENTS, "--leased is skip, permanent, or a TTL such as 60s: " + advice);
  }
}
