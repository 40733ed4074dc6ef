package io.concordkv.cli.sink;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.lock.SignalledEnd;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.plugin.PluginOption;
import io.concordkv.client.history.HistoryGuard;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Runs a sink until a signal.
@Command(
    name = "sink",
    description = "Send the changes of keys to a webhook, to Kafka or to another plugin",
    subcommands = SinkCommand.Run.class)
public final class SinkCommand {
  @Command(
      name = "run",
      description = "Deliver changes until Ctrl-C. Start two processes for failover: FILE",
      footer = {
        "",
        "FILE is YAML:",
        "  name: orders",
        "  prefix: order/",
        "  plugin: kafka",
        "  settings: {bootstrap.servers: \"localhost:9092\", topic: orders}"
      })
  static final class Run extends ClientCommand {
    @Parameters(paramLabel = "FILE")
    private String path = "";

    @Option(
        names = "--resync",
        description = "discard the saved position: send a reset and all keys")
    private boolean resync;

    @Option(
        names = "--same-receiver",
        description = "continue from the saved position, although the receiver's address is new")
    private boolean moved;

    @Option(
        names = "--skip",
        paramLabel = "ID",
        description = "skip the put with this id, which the receiver rejects; may be repeated")
    private List<String> skipped = List.of();

    @Option(
        names = "--ttl",
        paramLabel = "SECONDS",
        description = "the time after which another process replaces a crashed one; default: 10")
    private int ttlSeconds = 10;

    @Option(
        names = "--listen-metrics",
        paramLabel = "HOST:PORT",
        description = "serve /metrics at this address")
    private @Nullable String metrics;

    @Mixin private final PluginOption plugins = new PluginOption();

    @Override
    public void run() {
      if (ttlSeconds < 1) {
        throw badArguments("--ttl is at least 1 second");
      }
      var file = SinkFile.read(path, session().environment());
      var given = options().client(session());
      var options = file.keyspace().isEmpty() ? given : given.withKeyspace(file.keyspace());
      var keyspace = options.keyspace().isEmpty() ? "default" : options.keyspace();
      var guard = new HistoryGuard();
      try (var end = SignalledEnd.begin();
          var status = new SinkStatus(file.name(), session().err());
          var delivery =
              new SinkDelivery(plugins.plugins(session().environment()), file, skipped, status);
          var client = guard.open(options)) {
        end.exitWith(ExitCode.OK.number());
        status.log(
            "covers %s in the keyspace %s"
                .formatted(
                    file.prefix().isEmpty() ? "all keys" : "the prefix " + file.prefix(),
                    options.keyspace().isEmpty() ? "that the endpoints select" : keyspace));
        if (metrics != null) {
          status.listen(metrics);
        }
        new SinkRun(
                file,
                keyspace,
                client,
                guard,
                sharded -> session().client(sharded ? options.withKeyspace("default") : options),
                delivery,
                status)
            .run(Duration.ofSeconds(ttlSeconds), resync, moved);
      } catch (InterruptedException | CancellationException signal) {
        // The user ends the sink.
      }
    }
  }
}
