package io.concordkv.cli.command;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ClusterPrinter;
import io.concordkv.cli.print.MemberOverview;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.member.print.GoText;
import io.concordkv.proto.etcdserverpb.Member;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "status",
    description = {
      "Print the status of each endpoint: version, size, leader, log",
      "-w table prints an overview of all members."
    })
final class StatusCommand extends ClientCommand {
  @Option(
      names = {"--cluster", "--all"},
      description = "query all members, not only the given endpoints")
  private boolean all;

  @Override
  public void run() throws InterruptedException {
    var given = options().client(session());
    var wanted = all ? ofAll(given) : given;
    var answers = ask(wanted);
    if (format() != OutputFormat.TABLE) {
      new ClusterPrinter(out(), format(), options().hex()).statuses(answers);
    } else if (!answers.isEmpty()) {
      MemberOverview.print(out(), overview(given, answers));
    }
    long failed = wanted.endpoints().stream().filter(each -> !answers.containsKey(each)).count();
    if (failed > 0) {
      out().flush();
      throw new CommandFailure(
          answers.isEmpty() ? ExitCode.BAD_CONNECTION : ExitCode.ERROR,
          failed + " of " + wanted.endpoints().size() + " endpoints did not respond");
    }
  }

  /// Asks all endpoints at the same time, and reports those without a response.
  private Map<Endpoint, StatusResponse> ask(ClientOptions wanted) throws InterruptedException {
    var client = session().client(wanted);
    var questions = new LinkedHashMap<Endpoint, CompletableFuture<StatusResponse>>();
    for (var endpoint : wanted.endpoints()) {
      questions.put(endpoint, client.maintenance().statusAsync(endpoint));
    }
    var answers = new LinkedHashMap<Endpoint, StatusResponse>();
    for (var question : questions.entrySet()) {
      try {
        answers.put(question.getKey(), question.getValue().get());
      } catch (ExecutionException e) {
        var reason = e.getCause() == null ? e : e.getCause();
        session()
            .err()
            .println(
                "Failed to get the status of endpoint %s (%s)"
                    .formatted(question.getKey(), reason.getMessage()));
      }
    }
    return answers;
  }

  /// A row for each member. One that has responded is not asked again, since the address that it
  /// advertises may be unreachable from here.
  private List<MemberOverview.Row> overview(
      ClientOptions given, Map<Endpoint, StatusResponse> answered) throws InterruptedException {
    var members = members(given.withEndpoints(List.copyOf(answered.keySet())));
    var answers = new LinkedHashMap<>(answered);
    var others =
        members.stream()
            .filter(
                member -> answered.values().stream().noneMatch(each -> id(each) == member.getID()))
            .toList();
    var unasked = new ArrayList<>(firstEndpoints(others, given));
    unasked.removeAll(given.endpoints());
    if (!all && !unasked.isEmpty()) {
      answers.putAll(ask(given.withEndpoints(unasked)));
    }
    var rows = new LinkedHashMap<Long, MemberOverview.Row>();
    for (var member : members) {
      var name = member.getName().isEmpty() ? GoText.hexId(member.getID()) : member.getName();
      var url = member.getClientURLsCount() == 0 ? "" : member.getClientURLs(0);
      rows.put(member.getID(), new MemberOverview.Row(name, url, null));
    }
    answers.forEach((endpoint, status) -> {
      var listed = rows.get(id(status));
      var name = listed == null ? GoText.hexId(id(status)) : listed.name();
      rows.put(id(status), new MemberOverview.Row(name, endpoint.text(), status));
    });
    return rows.values().stream().sorted(Comparator.comparing(MemberOverview.Row::name)).toList();
  }

  private static long id(StatusResponse status) {
    return status.getHeader().getMemberId();
  }

  /// None if the cluster does not tell.
  private List<Member> members(ClientOptions options) {
    try {
      return session().client(options).cluster().members(false).getMembersList();
    } catch (ClientException e) {
      session().err().println("Failed to get the list of members (" + e.getMessage() + ")");
      return List.of();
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
    return firstEndpoints(client.cluster().members(false).getMembersList(), given);
  }

  private static List<Endpoint> firstEndpoints(List<Member> members, ClientOptions given) {
    return members.stream()
        .filter(member -> member.getClientURLsCount() > 0)
        .map(member -> endpointsOf(member, given).getFirst())
        .toList();
  }
}
