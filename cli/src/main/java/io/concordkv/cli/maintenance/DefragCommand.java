package io.concordkv.cli.maintenance;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.print.GoText;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Defragments members one after the other, so that the others can serve.
@Command(name = "defrag", description = "Release unused file space at each endpoint")
public final class DefragCommand extends ClientCommand {
  /// Time limit for one member if the user gives none. Large files take minutes.
  private static final Duration PATIENCE = Duration.ofHours(1);

  @Option(names = "--cluster", description = "defragment all members, not only the endpoints")
  private boolean cluster;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "not available: start the node and defragment its endpoint")
  private String directory = "";

  @Parameters(arity = "0..*", hidden = true)
  private List<String> arguments = List.of();

  @Override
  public void run() {
    if (!arguments.isEmpty()) {
      throw badArguments("give the endpoints with --endpoints=" + String.join(",", arguments));
    }
    if (!directory.isEmpty()) {
      throw new CommandFailure(
          ExitCode.BAD_FEATURE,
          "--data-dir is for the files of etcd; start the node and run defrag without it");
    }
    var endpoints = endpoints(cluster);
    var given = options().client(session()).withEndpoints(endpoints);
    boolean limited = options().limitsCommands(session().environment());
    var maintenance =
        session().client(limited ? given : given.withCallTimeout(PATIENCE)).maintenance();
    int failed = 0;
    for (var endpoint : endpoints) {
      var reply = EndpointReply.of(endpoint, maintenance::defragment);
      var took = GoText.duration(reply.nanos());
      if (reply.failure() == null) {
        out().line("Finished defragmenting etcd member[" + endpoint + "]. took " + took).flush();
      } else {
        failed++;
        session()
            .err()
            .println(
                "Failed to defragment etcd member[%s]. took %s. (%s)"
                    .formatted(endpoint, took, reply.reason()));
      }
    }
    if (failed > 0) {
      throw new CommandFailure(
          ExitCode.ERROR, failed + " of " + endpoints.size() + " members were not defragmented");
    }
  }
}
