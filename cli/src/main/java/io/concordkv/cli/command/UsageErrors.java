package io.concordkv.cli.command;

import static java.util.Map.entry;

import io.concordkv.cli.outcome.ExitCode;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/// Explains an invalid command line and names the next step.
final class UsageErrors {
  /// Command names of other tools, and their equivalents.
  private static final Map<String, String> OTHER_NAMES =
      Map.ofEntries(
          entry("insert", "put"),
          entry("incr", "add"),
          entry("decr", "add"),
          entry("remove", "del"),
          entry("rm", "del"),
          entry("read", "get"),
          entry("list", "get --prefix"),
          entry("ls", "get --prefix"),
          entry("keys", "get --prefix --keys-only"),
          entry("scan", "get --prefix"),
          entry("transaction", "txn"),
          entry("members", "member list"),
          entry("leases", "lease list"),
          entry("endpoint", "status"),
          entry("health", "status"),
          entry("leader", "status --cluster"),
          entry("version", "--version"));

  /// Commands that need a process of their own, so the shell does not have them.
  private static final List<String> OUTSIDE_OF_SHELL =
      List.of(
          "server",
          "etcd",
          "cluster",
          "demo",
          "recover",
          "encryption",
          "audit",
          "shell",
          "verify",
          "restore");

  private final CommandSession session;

  UsageErrors(CommandSession session) {
    this.session = session;
  }

  int explain(ParameterException e) {
    var command = e.getCommandLine();
    var name = command.getCommandSpec().qualifiedName();
    PrintStream err = session.err();
    if (e instanceof UnmatchedArgumentException unmatched) {
      var word = unmatched.getUnmatched().getFirst();
      if (unmatched.isUnknownOption()) {
        err.println("Error: unknown flag: " + word);
        suggest(unmatched.getSuggestions());
        if (unmatched.getSuggestions().isEmpty()
            && !command.getCommandSpec().positionalParameters().isEmpty()) {
          err.println("If it is an argument, write -- before it: " + name + " ... -- " + word);
        }
      } else if (command.getSubcommands().isEmpty()) {
        err.println("Error: unexpected argument \"" + word + "\" for \"" + name + "\"");
      } else {
        err.println("Error: unknown command \"" + word + "\" for \"" + name + "\"");
        suggestCommand(command, word, unmatched.getSuggestions());
      }
    } else {
      err.println("Error: " + message(command, e).replaceFirst("^Error: ", ""));
    }
    usage(command, err);
    return ExitCode.ERROR.number();
  }

  static void usage(CommandLine command, PrintStream err) {
    err.println("Run '" + command.getCommandSpec().qualifiedName() + " --help' for usage.");
  }

  private void suggestCommand(CommandLine command, String word, List<String> similar) {
    var lower = word.toLowerCase(Locale.ROOT);
    var other = OTHER_NAMES.get(lower);
    if (OUTSIDE_OF_SHELL.contains(lower)) {
      session
          .err()
          .println(
              session.wholeInput() == null
                  ? "It works outside of the shell only: type exit first."
                  : "It takes no flags before its name.");
    } else if (other != null && command.getParent() == null) {
      suggest(List.of(other));
    } else {
      suggest(similar);
    }
  }

  private void suggest(List<String> names) {
    if (!names.isEmpty()) {
      session.err().println("Did you mean: " + String.join(", ", names) + "?");
    }
  }

  private static String message(CommandLine command, ParameterException e) {
    var message = String.valueOf(e.getMessage());
    var conversion = message.indexOf("cannot convert");
    if (conversion >= 0 && message.contains("InvalidPathException")) {
      return message.substring(0, conversion) + "the name of the file is not UTF-8";
    }
    return message.startsWith("Missing required subcommand")
        ? "missing subcommand: " + String.join(", ", command.getSubcommands().keySet())
        : message.replace("is not a long", "is not a whole number");
  }
}
