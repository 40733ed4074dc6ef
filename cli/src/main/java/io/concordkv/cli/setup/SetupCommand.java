package io.concordkv.cli.setup;

import io.concordkv.cli.backup.ClusterBackupCommand;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.command.CommandRunner;
import io.concordkv.cli.command.RootCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ConcordClient;
import io.concordkv.member.print.ShownText;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Brings the authentication of a cluster into a declared state, and restores its first data.
/// Without `--yes`, it checks that state.
@Command(
    name = "setup",
    description = {
      "Enable authentication, and give users their permissions; for installers",
      "New users have no password, so the cluster needs --client-cert-auth, and this command a"
          + " certificate for root. It can be repeated, and revokes grants that are no longer listed."
    })
public final class SetupCommand extends ClientCommand {
  @Option(
      names = "--grant",
      paramLabel = "USER:ACCESS:PREFIX",
      description = "let a user read, write or readwrite the keys with a prefix; repeatable")
  private List<String> grants = new ArrayList<>();

  @Option(
      names = "--restore",
      paramLabel = "REPOSITORY",
      description = "restore its newest state with its users, unless a setup has completed before")
  private @Nullable String repository;

  @Option(
      names = "--yes",
      description =
          "make the changes; otherwise exit with 1 if there are any, or if the endpoints are not all the members")
  private boolean yes;

  @Override
  public void run() {
    var parsed = grants.stream().map(UserGrant::parse).toList();
    if (parsed.stream()
            .map(each -> List.of(each.user(), each.permission().getKey()))
            .distinct()
            .count()
        < parsed.size()) {
      throw badArguments("--grant names a prefix twice for one user; readwrite permits both");
    }
    var census = new MemberCensus(client());
    var silent = census.requireOneCluster();
    if (yes) {
      apply(parsed);
    } else {
      check(parsed);
      census.requireComplete(silent);
    }
    say("The cluster is set up");
  }

  private void check(List<UserGrant> parsed) {
    var missing = new ArrayList<String>();
    if (!client().auth().status().getEnabled()) {
      missing.add("enable authentication");
    }
    if (repository != null && !users().isSetUp()) {
      missing.add("restore " + repository);
    }
    users().changes(parsed).forEach(change -> missing.add(change.text()));
    if (!missing.isEmpty()) {
      throw new CommandFailure(
          ExitCode.ERROR, ShownText.of("with --yes, this would " + String.join("; ", missing)));
    }
  }

  private void apply(List<UserGrant> parsed) {
    enableAuthentication();
    if (repository != null && users().isSetUp()) {
      say("Nothing is restored, because this cluster was set up before");
    } else if (repository != null) {
      restore(repository);
      // The backup may have no authentication.
      enableAuthentication();
    }
    for (var change : users().changes(parsed)) {
      change.apply().run();
      say("Done: " + change.text());
    }
  }

  private void enableAuthentication() {
    if (!client().auth().status().getEnabled()) {
      var given = options().client(session());
      users()
          .enableAuthentication(
              password -> ConcordClient.open(given.withUser(ManagedUsers.ROOT, password)));
      say("Done: enable authentication");
    }
  }

  private ManagedUsers users() {
    return new ManagedUsers(client().auth());
  }

  private void say(String line) {
    out().line(ShownText.of(line));
    out().flush();
  }

  private void restore(String from) {
    var words = new ArrayList<>(options().asArguments());
    words.addAll(List.of("backup", "restore", "--users=saved", "--", from));
    var line = new CommandLine(new RootCommand(session()));
    CommandRunner.add(line, List.of(new ClusterBackupCommand()));
    if (line.execute(words.toArray(String[]::new)) != ExitCode.OK.number()) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the setup is incomplete. Repeat it; leave out --restore if the cluster has its data");
    }
  }
}
