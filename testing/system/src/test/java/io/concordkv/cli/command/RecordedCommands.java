package io.concordkv.cli.command;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.shell.SharedCommands;
import io.concordkv.cli.text.WordSplitter;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/// Runs the command lines of one recorded scenario in this process, and compares exit code and
/// output with those of etcdctl.
final class RecordedCommands {
  /// Intended differences and their reasons.
  private static final Map<String, String> DIFFERENT =
      Map.ofEntries(
          Map.entry("put a 5 -w table", "refused before the put is done, not after"),
          Map.entry("put a b c", "a third argument is refused, not left out of account"),
          Map.entry("get a b c", "a third argument is refused, not left out of account"),
          Map.entry("get a c --count-only", "prints the count"),
          Map.entry("get a c --count-only -w json", "prints the answer"),
          Map.entry("get a -w table", "refused in the same words"),
          Map.entry("del a z", "does not wait for two seconds"),
          Map.entry("lease", "the help is our own"),
          Map.entry("lease nope", "the help is our own"),
          Map.entry("auth", "the help is our own"),
          Map.entry("auth nope", "the help is our own"),
          Map.entry("alarm nope", "the help is our own"),
          Map.entry("endpoint", "the help is our own"),
          Map.entry("endpoint hashkv -w json", "the hash of an empty store is 0, and left out"),
          Map.entry("endpoint health --cluster", "recorded at an address without a server"),
          Map.entry("snapshot status snap.db", "prints the status of the file"),
          Map.entry("version", "prints the version of our program, too"),
          Map.entry("nope", "the message names our program"),
          Map.entry("--help", "the help is our own"),
          Map.entry("completion nope", "the message names our program"),
          Map.entry("get a --endpoints=", "names the next step"),
          Map.entry("get a --command-timeout=0s", "names the next step"),
          Map.entry("get a -w", "the parser words it differently"),
          Map.entry("watch a --rev=x", "the parser words it differently"),
          Map.entry("watch a --rev=2 -- env", "only the variables of the event were recorded"),
          Map.entry("hashkv", "the message names our program"));

  /// Commands that etcdctl executes although it reports an error. The test replaces them by a plain
  /// put.
  private static final List<String> STORED_ALL_THE_SAME = List.of("put a 5 -w table", "put a b c");

  private final String endpoints;
  private final RecordedText recorded;
  private final List<String> wrong = new ArrayList<>();
  private final Map<String, Background> running = new HashMap<>();

  RecordedCommands(String endpoints, RecordedText recorded) {
    this.endpoints = endpoints;
    this.recorded = recorded;
  }

  /// Runs all steps and returns the differences.
  List<String> run(JsonNode scenario) {
    for (var step : scenario.get("steps").values()) {
      if (step.has("cmd")) {
        step(step);
      } else if (step.has("stop_with_interrupt")) {
        var name = step.get("stop_with_interrupt").asString();
        var background = Objects.requireNonNull(running.remove(name));
        var ran = background.interrupt(text(step, "stdout"));
        if (!DIFFERENT.containsKey(background.command)) {
          compare(background.command, step, ran);
        }
      }
    }
    return wrong;
  }

  private void step(JsonNode step) {
    var command = step.get("cmd").asString();
    var words = WordSplitter.of(recorded.fill(command));
    if (STORED_ALL_THE_SAME.contains(command)) {
      words = words.subList(0, 3);
    }
    var input = text(step, "stdin");
    if (command.equals("watch a") && step.has("background")) {
      // The next changes must not come before the watch.
      words = List.of("watch", "a", "--rev=5");
    }
    if (step.has("background")) {
      running.put(step.get("background").asString(), new Background(command, input, words));
      return;
    }
    var ran = new Background(command, input, words).result.join();
    boolean panicked = step.get("exit").asInt() == 2 && text(step, "stderr").startsWith("panic:");
    if (!panicked && !DIFFERENT.containsKey(command)) {
      compare(command, step, ran);
    }
  }

  private void compare(String command, JsonNode step, Ran ran) {
    // The recordings show the timeout of a library; our messages name the cause.
    var both = text(step, "stdout") + text(step, "stderr");
    if (both.contains("context deadline exceeded")) {
      if (ran.exit() == 0) {
        wrong.add(command + ": it succeeded");
      }
      return;
    }
    int exit = step.get("exit").asInt();
    // A process that a signal ended has a negative code here; in this process it is a thread.
    if (exit >= 0 && ran.exit() != exit) {
      wrong.add(command + ": exit " + ran.exit() + ", recorded " + exit + ran.err());
    } else if (!step.has("stdout_nonempty")
        && variants(reduced(ran.out(), step))
            .noneMatch(printed ->
                recorded.matches(
                    text(step, "stdout")
                        .replace(" ($sorted)", "")
                        .replace("$table with header: ", "$table")
                        .replaceAll("(?s)(│ DOWNGRADE ENABLED │)\\z", "$1\\$table"),
                    printed,
                    step.has("whitespace_collapsed")))) {
      wrong.add(command + ": printed\n" + ran.out() + "recorded\n" + text(step, "stdout"));
    } else if (!ran.err().startsWith(firstLine(recorded.fill(text(step, "stderr"))))) {
      wrong.add(command + ": complained\n" + ran.err() + "recorded\n" + text(step, "stderr"));
    }
  }

  /// Returns the part of an output that was recorded.
  private static String reduced(String printed, JsonNode step) {
    return step.has("stdout_lines_matching")
        ? printed
            .lines()
            .filter(Pattern.compile(text(step, "stdout_lines_matching")).asPredicate())
            .sorted()
            .map(line -> line + "\n")
            .collect(Collectors.joining())
        : printed;
  }

  /// Returns the accepted forms of an output. Ids are random: a short id is padded with spaces, and
  /// two members may appear in either order.
  private static Stream<String> variants(String printed) {
    var plain = printed.replaceAll("(Member|cluster) +", "$1 ");
    return Stream.of(
        plain,
        plain.replaceAll("(?m)^(ETCD_INITIAL_CLUSTER=\")([^,\n]*),([^,\n]*)\"", "$1$3,$2\""),
        plain.replaceAll("\\A(.*\n)(.*\n)\\z", "$2$1"));
  }

  private static String text(JsonNode step, String field) {
    return step.has(field) ? step.get(field).asString() : "";
  }

  private static String firstLine(String text) {
    return text.lines().findFirst().orElse("");
  }

  /// A command on a thread of its own. Its user interrupts it as the prompt of the shell does.
  private final class Background {
    final String command;
    final CompletableFuture<Ran> result = new CompletableFuture<>();
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final Thread thread;

    Background(String command, String input, List<String> words) {
      this.command = command;
      this.thread = Thread.ofVirtual().start(() -> result.complete(execute(input, words)));
    }

    private Ran execute(String input, List<String> words) {
      var err = new ByteArrayOutputStream();
      try (var session =
          new CommandSession(
              new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
              new ResultOutput(out),
              new PrintStream(err, true, StandardCharsets.UTF_8),
              Map.of("CONCORD_ENDPOINTS", endpoints))) {
        var exit =
            SharedCommands.line(new RootCommand(session), words)
                .execute(words.toArray(String[]::new));
        return new Ran(
            exit, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
      }
    }

    /// Interrupts the command as soon as it has printed as many lines as `awaited` has.
    Ran interrupt(String awaited) {
      Eventually.holds(
          command + " prints " + awaited,
          Duration.ofSeconds(30),
          () ->
              result.isDone()
                  || out.toString(StandardCharsets.UTF_8).lines().count()
                      >= awaited.lines().count());
      thread.interrupt();
      return result.join();
    }
  }
}
