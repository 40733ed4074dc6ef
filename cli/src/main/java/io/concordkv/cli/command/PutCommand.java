package io.concordkv.cli.command;

import io.concordkv.base.Periods;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "put", aliases = "set", description = "Write a key")
final class PutCommand extends ClientCommand {
  @Mixin private PutArguments arguments = new PutArguments();

  @Option(
      names = "--ttl",
      paramLabel = "period",
      description = "delete the key after this time, such as 30s or 2h; it gets a new lease")
  private @Nullable String timeToLive;

  @Override
  public void run() {
    refuseTable();
    var period = timeToLive == null ? null : period(timeToLive);
    var request = arguments.request(session().wholeInput());
    if (period != null && (request.getLease() != 0 || request.getIgnoreLease())) {
      throw badArguments("--ttl gives the key a new lease: leave out --lease and --ignore-lease");
    }
    printer().put(period == null ? client().kv().put(request) : client().kv().put(request, period));
  }

  /// A number counts seconds, as for `lease grant`.
  private static Duration period(String text) {
    var advice = "it must be positive";
    try {
      var period = Periods.parse(text.matches("\\d+") ? text + "s" : text);
      if (period.isPositive()) {
        return period;
      }
    } catch (NumberFormatException e) {
      advice = e.getMessage();
    }
    throw badArguments("--ttl=" + text + " is not a valid time to live: " + advice);
  }
}
