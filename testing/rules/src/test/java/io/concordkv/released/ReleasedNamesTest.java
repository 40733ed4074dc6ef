package io.concordkv.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ConcordException;
import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.RootCommand;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.shell.SharedCommands;
import io.concordkv.cli.shell.ShellCommand;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.Settings;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/// Scripts for a released version must still work: every command, option, server setting and engine
/// setting in `names.txt` is accepted. The key of a server setting is also its flag, its
/// environment variable and its key in a configuration file.
///
/// A line is `command: options` or `engine NAME: setting=value`. Before a release, `-Dgolden=write`
/// adds the new commands, options and server settings.
class ReleasedNamesTest {
  private static final String SERVER = "concord server";
  private static final Path FILE = Path.of("src", "test", "resources", "released", "names.txt");

  @Test
  void every_released_command_and_option_is_accepted() throws IOException {
    try (var session =
        new CommandSession(
            InputStream.nullInputStream(),
            new ResultOutput(new ByteArrayOutputStream()),
            new PrintStream(new ByteArrayOutputStream(), true, StandardCharsets.UTF_8),
            Map.of())) {
      var root = new RootCommand(session);
      var program = SharedCommands.line(root).addSubcommand(new ShellCommand(root));
      var missing = new ArrayList<String>();
      for (var line : lines("concord")) {
        var parts = line.split(":", 2);
        var options = parts.length == 1 ? new String[0] : parts[1].strip().split(" ");
        Stream.of(options)
            .filter(option ->
                parts[0].equals(SERVER)
                    ? ServerSetting.of(option.replaceFirst("^--", "")).isEmpty()
                    : !accepts(program, parts[0], option))
            .forEach(option -> missing.add(parts[0] + " " + option));
        if (!parts[0].equals(SERVER) && find(program, parts[0]) == null) {
          missing.add(parts[0]);
        }
      }
      assertThat(missing).isEmpty();
      if (System.getProperty("golden", "check").equals("write")) {
        record(program);
      }
    }
  }

  /// Adds today's commands, options and server settings to the file.
  private static void record(CommandLine program) throws IOException {
    var names = new TreeMap<String, Set<String>>();
    collect("concord", program, names);
    Stream.of(ServerSetting.values())
        .forEach(
            each -> names.computeIfAbsent(SERVER, _ -> new TreeSet<>()).add("--" + each.key()));
    for (var line : lines("concord")) {
      var parts = line.split(": ", 2);
      var options = names.computeIfAbsent(parts[0], _ -> new TreeSet<>());
      options.addAll(parts.length == 1 ? List.of() : List.of(parts[1].split(" ")));
    }
    var all = new ArrayList<String>();
    names.forEach((command, options) ->
        all.add(options.isEmpty() ? command : command + ": " + String.join(" ", options)));
    all.addAll(lines("engine"));
    Files.write(FILE, all);
  }

  private static void collect(String name, CommandLine command, Map<String, Set<String>> names) {
    if (!name.equals(SERVER)) {
      names.put(name, new TreeSet<>(command.getCommandSpec().optionsMap().keySet()));
      command.getSubcommands().forEach((word, sub) -> collect(name + " " + word, sub, names));
    }
  }

  @Test
  void every_released_engine_setting_is_accepted() throws IOException {
    var engines = Engines.installed();
    var refused = new ArrayList<String>();
    for (var line : lines("engine")) {
      var name = line.substring("engine ".length(), line.indexOf(':'));
      var setting = line.substring(line.indexOf(':') + 1).strip().split("=", 2);
      try {
        var _ =
            Settings.parse(name, engines.provider(name).settings(), Map.of(setting[0], setting[1]));
      } catch (ConcordException e) {
        refused.add(line + ": " + e.getMessage());
      }
    }
    assertThat(refused).isEmpty();
  }

  private static List<String> lines(String kind) throws IOException {
    var lines = Files.readString(FILE).lines().filter(line -> line.startsWith(kind)).toList();
    assertThat(lines).isNotEmpty();
    return lines;
  }

  private static boolean accepts(CommandLine program, String command, String option) {
    var found = find(program, command);
    return found != null && found.getCommandSpec().findOption(option) != null;
  }

  /// Returns the command with this full name, or null.
  private static @Nullable CommandLine find(CommandLine program, String command) {
    @Nullable CommandLine at = program;
    for (var word : command.split(" ")) {
      at = word.equals("concord") ? program : at == null ? null : at.getSubcommands().get(word);
    }
    return at;
  }
}
