package io.concordkv.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.text.WordSplitter;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.v1.Finding;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/// Runs the commands that `concord doctor` prints at the first member of a cluster.
final class PrintedRemedies {
  private final Map<String, String> environment = new HashMap<>();
  private final TestCluster cluster;
  private final Set<String> ended;
  private final Set<String> seen = new HashSet<>();
  private ConcordClient client;

  /// @param ended gets the kind of each finding that has ended after its command
  PrintedRemedies(TestCluster cluster, Set<String> ended) {
    this.cluster = cluster;
    this.ended = ended;
    client = cluster.client(cluster.options(0));
    environment.put("CONCORD_ENDPOINTS", cluster.url(0));
    environment.put("CONCORD_COMMAND_TIMEOUT", "30s");
  }

  /// Commands use this password of `root`; the search for findings uses that of the cluster.
  void logIn(String password) {
    client = cluster.client(cluster.options(0).withUser("root", TestCluster.PASSWORD));
    environment.put("CONCORD_USER", "root:" + password);
  }

  /// Waits until the finding has a command, and returns that. Some have none during an election.
  String await(String kind) {
    var command =
        awaitFindings(kind, found -> !found.isEmpty() && !found.getFirst().getCommand().isEmpty())
            .getFirst()
            .getCommand();
    assertThat(command).startsWith("concord ");
    var _ = Eventually.until(() -> run("concord doctor"), ran -> ran.out().contains(command));
    seen.add(kind);
    return command;
  }

  /// Waits for the finding, and runs its command, which must succeed.
  String follow(String kind) {
    return succeed(await(kind));
  }

  /// Repeats a change of members that comes too early, as the manual advises.
  String succeed(String line) {
    return Eventually.until(() -> run(line), ran -> !ran.err().contains("unhealthy cluster"))
        .succeeded();
  }

  /// Returns the result of the last command of `line`, or of the first one that fails.
  Ran run(String line) {
    var parts = line.split(" && ", 2);
    var words = WordSplitter.of(parts[0]);
    var input = (TestCluster.PASSWORD + "\n").repeat(2);
    var ran = Runbook.execute(environment, input, words.subList(1, words.size()));
    return parts.length == 1 || ran.exit() != 0 ? ran : run(parts[1]);
  }

  void awaitEnd(String kind) {
    assertThat(seen).contains(kind);
    var _ = awaitFindings(kind, List::isEmpty);
    ended.add(kind);
  }

  private List<Finding> awaitFindings(String kind, Predicate<List<Finding>> wanted) {
    return Eventually.until(
        () ->
            client.inspection().diagnose().getFindingsList().stream()
                .filter(each -> each.getKind().equals(kind))
                .toList(),
        wanted);
  }
}
