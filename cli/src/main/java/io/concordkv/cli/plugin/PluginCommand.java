package io.concordkv.cli.plugin;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.print.ShownText;
import io.concordkv.plugin.AuthenticatorFactory;
import io.concordkv.plugin.ChangeSinkFactory;
import io.concordkv.plugin.WriteValidatorFactory;
import io.concordkv.plugin.host.PluginDirectory;
import io.concordkv.plugin.host.PluginException;
import io.concordkv.storage.engine.EngineProvider;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import tools.jackson.databind.json.JsonMapper;

/// Shows the plugins on this machine. It needs no cluster.
@Command(
    name = "plugin",
    description = "Show the plugins on this machine",
    subcommands = PluginCommand.ListAll.class)
public final class PluginCommand {
  @Command(
      name = "list",
      description = "List the plugins with their versions, interfaces and errors")
  static final class ListAll extends ClientCommand {
    private static final List<Class<?>> FACTORIES =
        List.of(
            AuthenticatorFactory.class,
            WriteValidatorFactory.class,
            ChangeSinkFactory.class,
            EngineProvider.class);

    @Mixin private final PluginOption directory = new PluginOption();

    private record Row(String name, String version, List<String> interfaces, String error) {}

    @Override
    public void run() {
      refuse(OutputFormat.FIELDS, OutputFormat.PROTOBUF);
      var plugins = directory.plugins(session().environment());
      var rows = plugins.names().stream().map(name -> describe(plugins, name)).toList();
      if (format() == OutputFormat.JSON) {
        out().line(JsonMapper.shared().writeValueAsString(rows));
      } else {
        var table = new TextTable("name", "version", "interfaces", "error");
        rows.forEach(row ->
            table.row(
                ShownText.of(row.name),
                ShownText.of(row.version),
                String.join(", ", row.interfaces),
                ShownText.of(row.error)));
        table.print(out());
      }
      if (rows.stream().anyMatch(row -> !row.error.isEmpty())) {
        out().flush();
        throw new CommandFailure(ExitCode.ERROR, "some plugins are unusable");
      }
    }

    private static Row describe(PluginDirectory plugins, String name) {
      try {
        var plugin = plugins.open(name);
        var found =
            FACTORIES.stream()
                .filter(type -> !plugin.services(type).isEmpty())
                .map(type -> type.getSimpleName().replace("Factory", ""))
                .toList();
        return new Row(
            name,
            plugin.version(),
            found,
            found.isEmpty() ? "its jars name no factory in META-INF/services" : "");
      } catch (PluginException e) {
        return new Row(name, "", List.of(), String.valueOf(e.getMessage()));
      }
    }
  }
}
