package io.concordkv.cli.command;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ClusterPrinter;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "status",
    description = "Print the status of each endpoint: version, size, leader, log")
final class StatusCommand extends ClientCommand {
  @Option(
      names = {"--cluster", "--all"},
      description = "query all members, not only the given endpoints")
  private boolean all;

  @Override
  public void run() throws InterruptedException {
    var answers = new LinkedHashMap<Endpoint, StatusResponse>();
    var failed = 0;
    var given = options().client(session());
    var wanted = all ? ofAll(given) : given;
    var client = session().client(wanted);
    var questions = new LinkedHashMap<Endpoint, CompletableFuture<StatusResponse>>();
    for (var endpoint : wanted.endpoints()) {
      questions.put(endpoint, client.maintenance().statusAsync(endpoint));
    }
    for (var question : questions.entrySet()) {
      var endpoint = question.getKey();
      try {
        answers.put(endpoint, question.getValue().get());
      } catch (ExecutionException e) {
        var reason = e.getCause() == null ? e : e.getCause();
        session()
            .err()
            .println(
                "Failed to get the status of endpoint "
                    + endpoint
                    + " ("
                    + reason.getMessage()
                    + ")");
        failed++;
      }
    }
    new ClusterPrinter(out(), format(), options().hex()).statuses(answers);
    if (failed > 0) {
      out().flush();
      throw new CommandFailure(
          failed == wanted.endpoints().size() ? ExitCode.BAD_CONNECTION : ExitCode.ERROR,
          failed + " of " + wanted.endpoints().size() + " endpoints did not answer");
    }
  }

  /// Returns options for all members, with the time that remains of the command timeout.
  private ClientOptions ofAll(ClientOptions given) {
    var begun = System.nanoTime();
    var members = allOf(client(), given);
    var rest = given.callTimeout().minusNanos(System.nanoTime() - begun);
    return given.withEndpoints(members).withCallTimeout(rest);
  }

  static List<Endpoint> allOf(ConcordClient client, ClientOptions given) {
    return client.cluster().members(false).getMembersList().stream()
        .filter(member -> member.getClientURLsCount() > 0)
        .map(member -> endpointsOf(member, given).getFirst())
        .toList();
  }
}
