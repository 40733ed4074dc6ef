package io.concordkv.cli.join;

import static java.util.Objects.requireNonNullElse;

import io.concordkv.base.ConcordException;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.config.CommandWords;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.join.JoinCalls;
import io.concordkv.member.options.JoinOptions;
import io.concordkv.member.print.ShownText;
import io.concordkv.node.join.ClusterFounding;
import io.concordkv.node.join.ClusterFounding.Outcome;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The command `concord cluster init`.
public final class InitCommand {
  private static final Duration PAUSE = Duration.ofMillis(300);
  private static final String USAGE =
      """
      Usage: concord cluster init --join=URL,... [--members=N] [--wait=SECONDS] [FLAGS]

      Founds a cluster of the empty members that run with --join, and waits for its leader.
      Each of them must answer. If the cluster exists and has a leader, it changes nothing and exits with 0.

        --members=N       the number of members, if a URL is a DNS name for several of them
        --wait=SECONDS    time to wait for the members and for their leader (60)

      It reads the settings of a member from flags, variables and --config-file, as concord server does:
      --join, --join-secret-file, --peer-transport, --peer-cert-file, --peer-key-file and --peer-trusted-ca-file.
      """;

  private InitCommand() {}

  /// Returns the exit code.
  public static int run(
      List<String> arguments, Map<String, String> environment, PrintStream out, PrintStream err) {
    if (arguments.contains("--help") || arguments.contains("-h")) {
      out.print(USAGE);
      return ExitCode.OK.number();
    }
    try {
      var words = CommandWords.ofServer(arguments);
      if (!words.operands().isEmpty()) {
        throw new ConfigException("cluster init takes only flags; --help lists them");
      }
      var flags = new TreeMap<>(words.flags());
      var expected = flags.remove("members");
      int members = expected == null ? 0 : number("members", expected);
      if (expected != null && members == 0) {
        throw new ConfigException("--members needs at least 1. Omit it for one member at each URL");
      }
      int seconds = number("wait", requireNonNullElse(flags.remove("wait"), "60"));
      var settings =
          ServerSettings.of(
              new CommandWords(List.of(), flags).flagWords(),
              environment,
              List.of("CONCORD_", "ETCD_"));
      out.println(found(JoinOptions.ofCommand(settings), members, Duration.ofSeconds(seconds)));
      return ExitCode.OK.number();
    } catch (ConfigException e) {
      err.println("Error: " + ShownText.of(String.valueOf(e.getMessage())));
      return ExitCode.BAD_ARGUMENTS.number();
    } catch (ConcordException | NotFounded e) {
      err.println("Error: " + ShownText.of(String.valueOf(e.getMessage())));
      return ExitCode.ERROR.number();
    }
  }

  private static final class NotFounded extends Exception {
    NotFounded(String reason) {
      super(reason);
    }
  }

  private static int number(String flag, String text) {
    if (!text.strip().matches(flag.equals("wait") ? "\\d{1,6}s?" : "\\d{1,3}")) {
      throw new ConfigException("--" + flag + " needs a number, not \"" + text + "\"");
    }
    return Integer.parseInt(text.strip().replace("s", ""));
  }

  private static String found(JoinOptions options, int members, Duration patience)
      throws NotFounded {
    var calls = new JoinCalls(options);
    long start = System.nanoTime();
    List<String> founders = List.of();
    while (true) {
      String problem;
      switch (ClusterFounding.attempt(options.urls(), members, calls::send)) {
        case Outcome.Invalid(var reason) -> throw new ConfigException(reason);
        case Outcome.Exists(var serves, _) when serves -> {
          return founders.isEmpty()
              ? "The cluster exists already. Nothing was changed"
              : ShownText.of("Created a cluster of " + String.join(", ", founders));
        }
        case Outcome.Exists(_, var state) ->
            problem = "a cluster exists, but does not serve: " + state;
        case Outcome.Incomplete(var reason) -> problem = "no cluster was created: " + reason;
        case Outcome.Sent(var names) -> {
          founders = names;
          problem = "the new cluster has no leader yet. Repeat the command";
        }
      }
      if (System.nanoTime() - start > patience.toNanos()) {
        throw new NotFounded(problem + calls.failures());
      }
      JoinCalls.pause(PAUSE);
    }
  }
}
