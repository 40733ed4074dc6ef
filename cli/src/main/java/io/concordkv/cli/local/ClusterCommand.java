package io.concordkv.cli.local;

import io.concordkv.cli.envfile.LocalSetting;
import io.concordkv.cli.envfile.LocalSettings;
import io.concordkv.cli.help.CommandExamples;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.config.CommandWords;
import io.concordkv.member.config.ConfigException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The commands `concord cluster start`, `stop` and `delete`, and `concord demo`, which run some
/// nodes on this machine for trials.
public final class ClusterCommand {
  private ClusterCommand() {}

  private static String usage() {
    return """
    Usage: concord cluster start|run|stop|delete|endpoints [FLAGS]
           concord cluster cut DATACENTER... | heal
           concord cluster init --join=URL,...    founds a real cluster; see concord cluster init --help

    Runs a local test cluster. delete also deletes its data.
    run is start in the foreground, until Ctrl-C. endpoints prints those of the running nodes, or else CLIENT_SERVERS.
    cut ends the links of datacenters, until heal. stop east stops one cluster of a standby pair.

      --config=FILE             file with settings (default: config.env beside the directory of this program)
      --dir=DIR                 the same as --data-base-path
    %s

    Environment variables and the file have the same settings with other names: SERVER_NODE_COUNT is
    --node-count. Flags take precedence over variables, and variables over the file.
    """
        .formatted(
            Stream.of(LocalSetting.values())
                .filter(LocalSetting::isServer)
                .map(setting -> "  --%-23s %s".formatted(setting.flag(), setting.meaning()))
                .collect(Collectors.joining("\n")));
  }

  public static int run(List<String> arguments) {
    return run(
        arguments, usage() + CommandExamples.section("concord cluster"), ClusterCommand::change);
  }

  public static int demo(List<String> arguments) {
    return run(
        arguments, DemoCluster.USAGE + CommandExamples.section("concord demo"), DemoCluster::run);
  }

  private static void change(CommandWords words) {
    var operands = words.operands();
    if (operands.isEmpty()) {
      throw bad();
    }
    var settings = settings(words);
    var plan = new ClusterPlan(settings);
    var links = new TrialLinks(plan.directory());
    var cluster = new LocalCluster(plan, _ -> List.of());
    var pair = new TrialPair(plan);
    var verb = operands.getFirst();
    var sites = operands.subList(1, operands.size());
    if (sites.isEmpty() == verb.equals("cut") && !(verb.equals("stop") && pair.exists())) {
      throw bad();
    }
    Runnable start = pair.exists() || plan.isPair() ? pair::start : cluster::start;
    Runnable action =
        switch (verb) {
          case "start" -> start;
          case "run" -> () -> runInForeground(start);
          case "stop" -> pair.exists() ? () -> pair.stop(sites) : cluster::stop;
          case "endpoints" -> () -> System.out.println(endpoints(settings, cluster));
          // For the Makefile, which runs a single node unless the file describes a cluster.
          case "configured-endpoints" ->
              () ->
                  System.out.println(
                      settings.fileDescribesNodes() ? endpoints(settings, cluster) : "");
          case "delete" -> pair.exists() ? pair::delete : cluster::delete;
          case "cut", "heal" -> () -> links.cut(sites);
          case "relay" -> () -> links.serve(plan.roundTripMillis());
          default -> throw bad();
        };
    action.run();
  }

  /// Nodes that ran before this call keep running.
  private static void runInForeground(Runnable start) {
    var self = ProcessHandle.current();
    // The list of the nodes may be incomplete during the start.
    Runnable stopOwn =
        () -> {
          var own = self.children().toList();
          own.forEach(ProcessHandle::destroy);
          own.forEach(each -> each.onExit().join());
        };
    Runtime.getRuntime().addShutdownHook(new Thread(stopOwn));
    start.run();
    var started = self.children().toList();
    if (!started.isEmpty()) {
      System.out.println("Ctrl-C stops the nodes.");
    }
    started.forEach(each -> each.onExit().join());
  }

  private static String endpoints(LocalSettings settings, LocalCluster cluster) {
    var nodes = cluster.exists() ? cluster.known() : List.<LocalNode>of();
    return nodes.stream().anyMatch(node -> node.process().isPresent())
        ? nodes.stream().map(LocalNode::address).collect(Collectors.joining(","))
        : settings.text(LocalSetting.CLIENT_SERVERS).orElse("");
  }

  private static int run(List<String> arguments, String usage, Consumer<CommandWords> command) {
    if (arguments.contains("--help") || arguments.contains("-h")) {
      System.out.print(usage);
      return ExitCode.OK.number();
    }
    try {
      command.accept(CommandWords.of(arguments, "standby"::equals));
      return ExitCode.OK.number();
    } catch (CommandFailure e) {
      System.err.println("Error: " + e.getMessage());
      return e.exit().number();
    } catch (ConfigException e) {
      System.err.println("Error: " + e.getMessage());
      return ExitCode.BAD_ARGUMENTS.number();
    } catch (UncheckedIOException e) {
      System.err.println("Error: " + e.getMessage());
      return ExitCode.IO.number();
    }
  }

  private static LocalSettings settings(CommandWords words) {
    var flags = new HashMap<>(words.flags());
    var file = Optional.ofNullable(flags.remove("config")).map(Path::of);
    var directory = flags.remove("dir");
    if (directory != null) {
      flags.put(LocalSetting.SERVER_DATA_BASE_PATH.flag(), directory);
    }
    return LocalSettings.of(
        flags, System.getenv(), file.isPresent() ? file : LocalSettings.fileOfProgram());
  }

  private static CommandFailure bad() {
    return new CommandFailure(
        ExitCode.BAD_ARGUMENTS,
        "use concord cluster start, stop or delete; --help lists the flags");
  }
}
