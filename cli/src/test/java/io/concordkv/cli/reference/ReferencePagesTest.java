package io.concordkv.cli.reference;

import static io.concordkv.testkit.GeneratedPage.prose;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ErrorCode;
import io.concordkv.cli.help.CommandExamples;
import io.concordkv.cli.help.CommandGroup;
import io.concordkv.cli.help.HelpLayout;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.testkit.GeneratedPage;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/// Generates the references of settings, commands and errors.
final class ReferencePagesTest {
  /// @param keys a pattern for the beginning of a key; the first matching topic has the setting
  private record Topic(String title, String keys) {}

  private static final List<Topic> TOPICS =
      List.of(
          new Topic(
              "The member and its cluster",
              "name|data-dir|wal-dir|config-file|initial-(cluster|adv)|(re)?join|(listen|advertise)-(client|peer)|peer-transport|plugin-dir|auto-finalize"),
          new Topic("History and space", "auto-compaction|quota|snapshot-"),
          new Topic("Standby clusters", "peer-cluster|standby|strict-(detach|peer)"),
          new Topic(
              "TLS for clients", "cert-|key-file|trusted|client-|auto-tls|self-signed|cipher|tls-"),
          new Topic("TLS between members", "peer-"),
          new Topic("Users", "auth|require-auth|bcrypt"),
          new Topic("Encryption and audit log", "encryption|audit"),
          new Topic("Tracing", "(enable-)?distributed-tracing"),
          new Topic("Backups", "backup|journal"),
          new Topic(
              "Keyspaces and placement",
              "keyspace|node-labels|replace-after|balancing|shard|deadlocks"),
          new Topic(
              "Elections and changes of members",
              "heartbeat|election|max-round|leader-|.*learner|strict-reconfig|force-new|enable-lease"),
          new Topic("Requests and connections", "max-|grpc-|watch-"),
          new Topic("HTTP and console", "enable-(grpc|console)|cors|host-"),
          new Topic("Logs and metrics", "log|enable-(log|pprof)|.*metrics|warning"),
          new Topic("Comparison of members", ".*corrupt|compact-hash|feature-gates"),
          new Topic("Discovery", "discovery"));

  private static final Pattern DERIVED_DEFAULT = Pattern.compile("(.*) \\(default: (.*)\\)");
  private static final Pattern ADVICE = Pattern.compile("((?:  ///.*\n)+)  ([A-Z_]+)\\(");

  @Test
  void the_page_of_settings_is_current() throws IOException {
    var page = new GeneratedPage("settings.md");
    var left = new ArrayList<>(List.of(ServerSetting.values()));
    for (var topic : TOPICS) {
      page.paragraph("## " + topic.title());
      page.table("setting", "default", "meaning");
      var own =
          left.stream().filter(each -> each.key().matches("(" + topic.keys() + ").*")).toList();
      left.removeAll(own);
      for (var setting : own) {
        var name = "`--" + setting.key() + "`";
        var derived = DERIVED_DEFAULT.matcher(setting.meaning());
        if (derived.matches()) {
          page.row(name, prose(derived.group(2)), prose(derived.group(1)));
        } else {
          var otherwise = setting.otherwise().isEmpty() ? "none" : "`" + setting.otherwise() + "`";
          page.row(name, otherwise, prose(setting.meaning()));
        }
      }
    }
    assertThat(left).as("settings without a topic in this test").isEmpty();
    page.check();
  }

  @Test
  void the_page_of_errors_is_current() throws IOException {
    var advice = new HashMap<String, String>();
    var source =
        GeneratedPage.ROOT.resolve("lib/base/src/main/java/io/concordkv/base/ErrorCode.java");
    ADVICE
        .matcher(Files.readString(source))
        .results()
        .forEach(
            found -> advice.put(found.group(2), found.group(1).replaceAll("\\s*///", "").strip()));
    var page = new GeneratedPage("errors.md");
    page.paragraph("## Errors of a server");
    page.table("name", "status", "message", "meaning and next step");
    for (var code :
        Stream.of(ErrorCode.values()).sorted(Comparator.comparing(ErrorCode::name)).toList()) {
      if (code.message().startsWith("etcdserver:")) {
        assertThat(advice)
            .as("etcd's messages name no next step, so a comment must")
            .containsKey(code.name());
      }
      page.row(
          "`" + code.name() + "`",
          "`" + code.kind() + "`",
          prose(code.message().strip()),
          advice.getOrDefault(code.name(), ""));
    }
    page.paragraph("## Exit codes");
    page.table("code", "meaning");
    for (var code : ExitCode.values()) {
      page.row(String.valueOf(code.number()), prose(code.meaning()));
    }
    page.check();
  }

  @Test
  void the_page_of_commands_is_current() throws IOException {
    var root = AllCommands.root();
    var page = new GeneratedPage("commands.md");
    page.table("task", "commands");
    for (var group : CommandGroup.values()) {
      page.row(
          group.title(),
          group.commands().stream()
              .map(name -> "[`%s`](#concord-%s)".formatted(name, name))
              .collect(Collectors.joining(", ")));
    }
    page.paragraph("## Common options");
    page.paragraph("All commands that connect to a cluster accept these options.");
    arguments(page, root.getCommandSpec());
    for (var group : CommandGroup.values()) {
      page.paragraph("## " + group.title());
      group.commands().forEach(name -> command(page, root, name));
    }
    page.check();
  }

  private static void command(GeneratedPage page, CommandLine root, String name) {
    var parsed = root.getSubcommands().get(name);
    if (parsed != null) {
      AllCommands.tree(parsed).forEach(each -> parsedCommand(page, each.getCommandSpec()));
    }
    if (!AllCommands.PROGRAMS.containsKey(name)) {
      return;
    }
    page.paragraph(parsed == null ? "### concord " + name : "#### Commands for saved snapshots");
    if (Set.of("server", "etcd").contains(name)) {
      page.paragraph(
          prose(CommandGroup.summary(root, name).orElseThrow())
              + ". See the [settings](settings.md).");
      page.code("sh", String.join("\n", CommandExamples.of("concord " + name)));
    } else {
      page.code("text", AllCommands.help(name));
    }
  }

  private static void parsedCommand(GeneratedPage page, CommandSpec command) {
    var name = command.qualifiedName();
    page.paragraph((command.parent().parent() == null ? "### " : "#### ") + name);
    var description = List.of(command.usageMessage().description());
    text(page, description.subList(0, 1));
    text(page, description.subList(1, description.size()));
    var below =
        command.subcommands().keySet().stream()
            .flatMap(each -> CommandExamples.of(name + " " + each).stream())
            .toList();
    var examples = CommandExamples.of(name).stream().filter(each -> !below.contains(each)).toList();
    if (!examples.isEmpty() && !AllCommands.PROGRAMS.containsKey(name.replace("concord ", ""))) {
      page.code("sh", String.join("\n", examples));
    }
    arguments(page, command);
    text(page, List.of(command.usageMessage().footer()));
  }

  /// Lines with a layout of their own stay as they are.
  private static void text(GeneratedPage page, List<String> lines) {
    var text = String.join("\n", lines).replace("%n", "\n").replace("%%", "%").strip();
    if (text.contains("  ")) {
      page.code("text", text);
    } else if (!text.isEmpty()) {
      page.paragraph(prose(text));
    }
  }

  private static void arguments(GeneratedPage page, CommandSpec command) {
    var rows = new ArrayList<List<String>>();
    for (var parameter : command.positionalParameters()) {
      if (!parameter.hidden() && parameter.description().length > 0) {
        rows.add(List.of("`" + parameter.paramLabel() + "`", description(parameter)));
      }
    }
    for (var option : HelpLayout.ownOptions(command)) {
      if (!option.usageHelp() && !option.versionHelp()) {
        var value = option.arity().max() == 0 ? "" : "=" + option.paramLabel();
        rows.add(
            List.of(
                "`"
                    + String.join("`, `", option.names())
                    + (option.arity().min() == 0 && !value.isEmpty() ? "[" + value + "]" : value)
                    + "`",
                (option.required() ? "required: " : "") + description(option)));
      }
    }
    if (!rows.isEmpty()) {
      page.table("argument", "meaning");
      rows.forEach(row -> page.row(row.toArray(String[]::new)));
    }
  }

  private static String description(ArgSpec argument) {
    return prose(String.join(" ", argument.description()).replaceAll("\\s+", " "));
  }
}
