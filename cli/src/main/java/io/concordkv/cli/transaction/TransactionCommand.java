package io.concordkv.cli.transaction;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ClientException;
import io.concordkv.proto.v1.OpenTransaction;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;

/// Runs and shows transactions over several keyspaces.
@Command(
    name = "transaction",
    description = "Write to several keyspaces atomically, and show such transactions",
    subcommands = {CommitCommand.class, TransactionCommand.ListOpen.class})
public final class TransactionCommand {
  /// The default keyspace knows all others, whatever the endpoints and `--keyspace` select.
  private static final String DEFAULT = "default";

  @Command(
      name = "list",
      description = "List the transactions that hold locks, with their keys and ages",
      footer = {
        "",
        "It asks all members, at the addresses that `concord member list` prints.",
        "No output: no transaction holds locks."
      })
  static final class ListOpen extends ClientCommand {
    private static final long LONG_MILLIS = 1000;

    @Override
    public void run() {
      var given = options().client(session()).withKeyspace(DEFAULT);
      var members =
          session().client(given).cluster().members(false).getMembersList().stream()
              .filter(member -> member.getClientURLsCount() > 0)
              .map(member -> endpointsOf(member, given).getFirst())
              .toList();
      var store = session().client(given.withEndpoints(members)).internal().store();
      var found = new ArrayList<OpenTransaction>();
      int silent = 0;
      for (var member : members) {
        try {
          found.addAll(store.transactions(member.text()));
        } catch (ClientException.Rejected refused) {
          // Learners and witnesses lead no shard.
          if (!refused.isFailedPrecondition()) {
            throw refused;
          }
        } catch (ClientException failure) {
          session().err().println("no response from " + member + ": " + failure.getMessage());
          silent++;
        }
      }
      found.sort(Comparator.comparingLong(OpenTransaction::getAgeMillis).reversed());
      new TransactionPrinter(out(), format()).list(found);
      explain(found);
      if (silent > 0) {
        out().flush();
        throw new CommandFailure(
            ExitCode.ERROR,
            silent
                + " of "
                + members.size()
                + " members did not respond, so the list may lack some");
      }
    }

    /// Names the keyspaces for which commits have waited unusually long.
    private void explain(List<OpenTransaction> found) {
      out().flush();
      found.stream()
          .filter(each -> each.getAgeMillis() >= LONG_MILLIS && !each.getCoordinator().isEmpty())
          .map(OpenTransaction::getCoordinator)
          .distinct()
          .map(
              ("commits wait for their outcome from %s; `concord keyspace list` names the"
                      + " keyspaces without a leader")
                  ::formatted)
          .forEach(session().err()::println);
    }
  }
}
