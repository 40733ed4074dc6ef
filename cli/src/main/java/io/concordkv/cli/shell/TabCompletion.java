package io.concordkv.cli.shell;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.RootCommand;
import io.concordkv.cli.print.ResultOutput;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jline.reader.Candidate;
import org.jline.reader.Completer;
import org.jline.reader.LineReader;
import org.jline.reader.ParsedLine;
import picocli.CommandLine;

/// Completion by the tab key: commands, flags after a dash, otherwise keys.
final class TabCompletion implements Completer {
  private static final Set<String> TAKE_KEYS =
      new TreeSet<>(List.of("get", "put", "del", "add", "watch"));

  private final KeySource keys;
  private final CommandLine commands;

  TabCompletion(KeySource keys) {
    this.keys = keys;
    var nowhere = new ResultOutput(OutputStream.nullOutputStream());
    var session = new CommandSession(InputStream.nullInputStream(), nowhere, System.err, Map.of());
    this.commands = SharedCommands.line(new RootCommand(session));
  }

  @Override
  public void complete(LineReader reader, ParsedLine line, List<Candidate> candidates) {
    var command = commands;
    var depth = 0;
    while (depth < line.wordIndex()) {
      var next = command.getSubcommands().get(line.words().get(depth).toLowerCase(Locale.ROOT));
      if (next == null) {
        break;
      }
      command = next;
      depth++;
    }
    if (depth == line.wordIndex() && !command.getSubcommands().isEmpty()) {
      command.getSubcommands().keySet().stream().sorted().forEach(name -> add(candidates, name));
      if (command.getParent() == null) {
        add(candidates, "exit");
      }
    } else if (line.word().startsWith("-")) {
      command.getCommandSpec().optionsMap().keySet().stream()
          .filter(name -> name.startsWith("--"))
          .sorted()
          .forEach(name -> add(candidates, name));
    } else if (depth == 1 && TAKE_KEYS.contains(command.getCommandName())) {
      keys.startingWith(line.word()).stream()
          .filter(TabCompletion::isPlain)
          .forEach(key -> add(candidates, key));
    }
  }

  /// Whether the key needs at most single quotes as a word.
  private static boolean isPlain(String key) {
    return !key.startsWith("-")
        && key.chars().noneMatch(c -> "\"'\\".indexOf(c) >= 0 || Character.isISOControl(c));
  }

  private static void add(List<Candidate> candidates, String text) {
    candidates.add(new Candidate(text));
  }
}
