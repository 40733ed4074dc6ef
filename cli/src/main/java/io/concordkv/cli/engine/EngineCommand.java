package io.concordkv.cli.engine;

import io.concordkv.cli.command.CommandRunner;
import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.plugin.PluginOption;
import io.concordkv.storage.engine.Engines;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// The parent of all commands about engines.
@Command(
    name = "engine",
    mixinStandardHelpOptions = true,
    description = "List storage engines and maintain embedded stores")
public final class EngineCommand implements Runnable {
  @Mixin private final PluginOption plugins = new PluginOption();

  /// Loads the engines of plugins before `root` runs one of these commands.
  public static void loadPlugins(CommandLine root, CommandSession session) {
    var usual = root.getExecutionStrategy();
    root.setExecutionStrategy(parsed -> {
      for (var line : parsed.asCommandLineList()) {
        if (line.getCommand() instanceof EngineCommand engine) {
          try {
            engine.plugins.registerEngines(session);
          } catch (CommandFailure e) {
            throw new CommandLine.ExecutionException(line, "cannot load plugins", e);
          }
        }
      }
      return usual.execute(parsed);
    });
  }

  @Override
  public void run() {
    throw new CommandFailure(
        ExitCode.BAD_ARGUMENTS, "a subcommand is missing; concord engine --help lists them");
  }

  /// Returns the command with its subcommands.
  public static CommandLine line(CommandSession session) {
    var line = new CommandLine(new EngineCommand());
    line.addSubcommand(new ListAll(session));
    line.addSubcommand(new Show(session));
    line.addSubcommand(new MigrateCommand(session));
    line.addSubcommand(new IngestCommand(session));
    line.addSubcommand(new CompactStoreCommand(session));
    line.addSubcommand(new BackupCommand(session));
    line.addSubcommand(new RestoreCommand(session));
    line.addSubcommand(new BackupsCommand(session));
    line.addSubcommand(new PruneCommand(session));
    line.addSubcommand(new VerifyCommand(session));
    line.addSubcommand(new RepairCommand(session));
    return CommandRunner.literal(line);
  }

  /// Removes the inherited options about clusters and their responses, which these commands do not
  /// use.
  public static void forgetCluster(CommandLine line) {
    var spec = line.getCommandSpec();
    for (var option : List.copyOf(spec.options())) {
      if (option.inherited() && !option.longestName().equals("--plugin-dir")) {
        spec.remove(option);
      }
    }
    line.getSubcommands().values().forEach(EngineCommand::forgetCluster);
  }

  @Command(name = "list", mixinStandardHelpOptions = true, description = "List the engines")
  static final class ListAll implements Callable<Integer> {
    private final CommandSession session;

    ListAll(CommandSession session) {
      this.session = session;
    }

    @Override
    public Integer call() {
      var engines = Engines.installed();
      for (var name : engines.names()) {
        boolean durable = engines.provider(name).durable();
        session.out().line("%-18s %s".formatted(name, durable ? "on disk" : "in memory"));
      }
      return ExitCode.OK.number();
    }
  }

  @Command(
      name = "show",
      mixinStandardHelpOptions = true,
      description = "Print the settings of an engine")
  static final class Show implements Callable<Integer> {
    @Parameters(paramLabel = "ENGINE", description = "name of the engine (see engine list)")
    private String engine = "";

    private final CommandSession session;

    Show(CommandSession session) {
      this.session = session;
    }

    @Override
    public Integer call() {
      for (var setting : Engines.installed().provider(engine).settings()) {
        session.out().line("%-24s %s".formatted(setting.name(), setting.about()));
        session
            .out()
            .line("%-24s %s; default %s".formatted("", setting.range(), setting.showDefaults()));
      }
      return ExitCode.OK.number();
    }
  }
}
