package io.concordkv.cli.top;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.TerminalCheck;
import io.concordkv.client.inspection.InspectionClient;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "top",
    description = {
      "Show the load of all members, hot keys, slow requests and events, once a second",
      "Runs full screen until you press q. With --keyspace, it shows the keys of that keyspace."
    })
public final class TopCommand extends ClientCommand {
  private static final Duration PAUSE = Duration.ofSeconds(1);

  @Option(
      names = {"-n", "--count"},
      paramLabel = "COUNT",
      description = "print this many reports as plain text, and end")
  private @Nullable Integer count;

  @Override
  public void run() throws InterruptedException, ExecutionException, IOException {
    refuse(OutputFormat.FIELDS, OutputFormat.PROTOBUF);
    if (count != null && count < 1) {
      throw badArguments("the count of -n must be at least 1, not " + count);
    }
    var client = client().inspection();
    var keyspace = client.session().getKeyspace();
    boolean json = format() == OutputFormat.JSON;
    if (count == null
        && !json
        && !session().isShell()
        && out().isOfProcess()
        && TerminalCheck.isThere()) {
      // An error such as a missing permission stays visible.
      var first = TopReading.of(client, keyspace);
      try (var screen = TopScreen.open()) {
        if (screen != null) {
          follow(screen, client, first);
          return;
        }
      }
    }
    // The members count hot keys only from this call on.
    var _ = client.hotKeys(TopReading.HOT_KEYS);
    for (long printed = 0; count == null || printed < count; printed++) {
      Thread.sleep(PAUSE);
      var reading = TopReading.of(client, keyspace);
      if (json) {
        out().line(reading.json());
      } else {
        out().text(printed == 0 ? "" : "\n");
        TopText.of(reading, ZoneId.systemDefault(), Integer.MAX_VALUE)
            .forEach(line -> out().line(line.text()));
      }
      out().flush();
    }
  }

  /// Keeps the last reading on the screen while no member responds.
  private static void follow(TopScreen screen, InspectionClient client, TopReading first)
      throws InterruptedException, IOException {
    var last = first;
    screen.show(last, "");
    while (screen.await(PAUSE)) {
      try {
        last = TopReading.of(client, first.keyspace());
        screen.show(last, "");
      } catch (ExecutionException e) {
        var cause = e.getCause() == null ? e : e.getCause();
        screen.show(last, "These figures are stale: " + cause.getMessage());
      }
    }
  }
}
