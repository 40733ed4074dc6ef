package io.concordkv.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// The manual states the effect of `--keyspace` for each command.
final class KeyspaceOptionTest {
  private static String page(String name) throws IOException {
    return Files.readString(
        Path.of(System.getProperty("concord.root", ".."), "docs/reference", name));
  }

  private static String table() throws IOException {
    return page("command-line.md").split("### The option `--keyspace`", -1)[1].split("\n#", -1)[0];
  }

  private static List<String> find(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(each -> each.group(1)).toList();
  }

  @Test
  void each_command_is_in_one_row() throws IOException {
    var listed = find("`(.+?)`", table());
    var commands = find("(?m)^#+ concord (.+)$", page("commands.md"));
    assertThat(commands)
        .filteredOn(command -> commands.stream().noneMatch(each -> each.startsWith(command + " ")))
        .hasSizeGreaterThan(100)
        .allSatisfy(command ->
            assertThat(listed)
                .filteredOn(each -> (command + " ").startsWith(each + " "))
                .as(command)
                .hasSize(1));
  }

  @Test
  void the_commands_that_refuse_it_are_those_of_the_table() throws IOException {
    assertThat(find("`(.+?)`", find("(?m)^\\| refused(.*)", table()).getFirst()))
        .isEqualTo(OptionChecks.WITHOUT_KEYSPACE);
  }
}
