package io.concordkv.cli.shell;

import io.concordkv.cli.access.AuthCommand;
import io.concordkv.cli.access.RoleCommand;
import io.concordkv.cli.access.UserCommand;
import io.concordkv.cli.backup.ClusterBackupCommand;
import io.concordkv.cli.check.CheckCommand;
import io.concordkv.cli.clients.ConnectionsCommand;
import io.concordkv.cli.clients.WatchersCommand;
import io.concordkv.cli.command.CommandRunner;
import io.concordkv.cli.command.RootCommand;
import io.concordkv.cli.dump.DumpCommand;
import io.concordkv.cli.engine.EngineCommand;
import io.concordkv.cli.help.HelpLayout;
import io.concordkv.cli.index.IndexCommand;
import io.concordkv.cli.keyspace.DatacenterCommand;
import io.concordkv.cli.keyspace.KeyspaceCommand;
import io.concordkv.cli.keyspace.NodeCommand;
import io.concordkv.cli.keyspace.ShardCommand;
import io.concordkv.cli.keyspace.TenantCommand;
import io.concordkv.cli.kubernetes.IssueSecretsCommand;
import io.concordkv.cli.lock.ElectCommand;
import io.concordkv.cli.lock.LockCommand;
import io.concordkv.cli.maintenance.AlarmCommand;
import io.concordkv.cli.maintenance.DefragCommand;
import io.concordkv.cli.maintenance.DoctorCommand;
import io.concordkv.cli.maintenance.DowngradeCommand;
import io.concordkv.cli.maintenance.EndpointCommand;
import io.concordkv.cli.maintenance.SnapshotCommand;
import io.concordkv.cli.maintenance.UpgradeCommand;
import io.concordkv.cli.migrate.MigrationCommand;
import io.concordkv.cli.mirror.MakeMirrorCommand;
import io.concordkv.cli.plugin.PluginCommand;
import io.concordkv.cli.plugin.ValidatorCommand;
import io.concordkv.cli.series.SeriesCommand;
import io.concordkv.cli.setup.SetupCommand;
import io.concordkv.cli.shadow.ShadowCommands;
import io.concordkv.cli.sink.SinkCommand;
import io.concordkv.cli.standby.StandbyCommand;
import io.concordkv.cli.tool.CompletionCommand;
import io.concordkv.cli.tool.OptionsCommand;
import io.concordkv.cli.tool.VersionCommand;
import io.concordkv.cli.top.TopCommand;
import io.concordkv.cli.transaction.TransactionCommand;
import io.concordkv.cli.transfer.ExportCommand;
import io.concordkv.cli.transfer.ImportCommand;
import io.concordkv.cli.usage.DuCommand;
import java.util.HashSet;
import java.util.List;
import picocli.CommandLine;

/// The commands that are available both inside and outside of the shell.
public final class SharedCommands {
  private SharedCommands() {}

  /// Returns a line with all commands.
  public static CommandLine line(RootCommand root) {
    return line(root, List.of());
  }

  /// Returns a line that is only fit to run `words`. It lacks the commands that they do not need.
  public static CommandLine line(RootCommand root, List<String> words) {
    var commands =
        CommandRunner.commands(
            new UserCommand(),
            new RoleCommand(),
            new AuthCommand(),
            new SetupCommand(),
            new IssueSecretsCommand(),
            new EndpointCommand(),
            new DefragCommand(),
            new AlarmCommand(),
            new DoctorCommand(),
            new DuCommand(),
            new UpgradeCommand(),
            new DowngradeCommand(),
            new SnapshotCommand(),
            new ClusterBackupCommand(),
            new KeyspaceCommand(),
            new TenantCommand(),
            new IndexCommand(),
            new NodeCommand(),
            new DatacenterCommand(),
            new StandbyCommand(),
            new ShadowCommands(),
            new ShardCommand(),
            new TransactionCommand(),
            new WatchersCommand(),
            new ConnectionsCommand(),
            new LockCommand(),
            new ElectCommand(),
            new MakeMirrorCommand(),
            new SeriesCommand(),
            new SinkCommand(),
            new ImportCommand(),
            new ExportCommand(),
            new CheckCommand(),
            new PluginCommand(),
            new ValidatorCommand(),
            new TopCommand(),
            new VersionCommand(),
            new OptionsCommand(),
            new CompletionCommand());
    var names = new HashSet<>(List.of("dump", "migrate", "engine"));
    commands.forEach(each -> names.add(CommandChoice.name(each)));
    var line = new CommandLine(root);
    var needed = CommandChoice.needed(line.getCommandSpec(), words, names);
    CommandRunner.add(
        line, commands.stream().filter(each -> needed.contains(CommandChoice.name(each))).toList());
    if (needed.contains("dump")) {
      line.addSubcommand(DumpCommand.line(root.session()));
    }
    if (needed.contains("migrate")) {
      line.addSubcommand(MigrationCommand.line(root));
    }
    if (needed.contains("engine")) {
      var engine = EngineCommand.line(root.session());
      line.addSubcommand(engine);
      EngineCommand.forgetCluster(engine);
      EngineCommand.loadPlugins(line, root.session());
    }
    line.getCommandSpec().preprocessor(new OlderAbbreviations());
    return HelpLayout.install(line);
  }
}
