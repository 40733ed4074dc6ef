package io.concordkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.RootCommand;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.process.SnapshotFiles;
import io.concordkv.cli.shell.SharedCommands;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/// Scripts for etcdctl must work after they replace the name of the program: every command and
/// option in `etcdctl-commands.txt` exists. Its lines have the form `command: options`; the options
/// of the command `*` apply to all.
final class EtcdctlNamesTest {
  @Test
  void every_command_and_option_of_etcdctl_exists() throws IOException {
    try (var session =
            new CommandSession(
                InputStream.nullInputStream(),
                new ResultOutput(OutputStream.nullOutputStream()),
                new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8),
                Map.of());
        var file = EtcdctlNamesTest.class.getResourceAsStream("/etcdctl-commands.txt")) {
      assertThat(file).isNotNull();
      var program = SharedCommands.line(new RootCommand(session));
      var missing = new ArrayList<String>();
      for (var line : new String(file.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
        var parts = line.split(": ", 2);
        var words = List.of(parts[0].split(" "));
        var command = find(program, words);
        if (command == null) {
          if (!words.getFirst().equals("snapshot") || !SnapshotFiles.knows(words.subList(1, 2))) {
            missing.add(parts[0]);
          }
          continue;
        }
        for (var option : parts.length == 1 ? new String[0] : parts[1].split(" ")) {
          if (command.getCommandSpec().findOption(option) == null) {
            missing.add(parts[0] + " " + option);
          }
        }
      }
      assertThat(missing).isEmpty();
    }
  }

  private static @Nullable CommandLine find(CommandLine program, List<String> words) {
    @Nullable CommandLine at = program;
    for (var word : words) {
      at = word.equals("*") ? program : at == null ? null : at.getSubcommands().get(word);
    }
    return at;
  }
}
