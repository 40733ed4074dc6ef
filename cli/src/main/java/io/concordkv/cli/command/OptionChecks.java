package io.concordkv.cli.command;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.ExecutionException;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.ParseResult;

/// Refuses the options that a command would not apply, and otherwise runs it.
///
/// A script passes an unset variable as an empty value. That must not select the default, which is
/// mostly more data, or other data.
final class OptionChecks implements IExecutionStrategy {
  /// The options whose empty value has a meaning, here or in etcdctl.
  private static final List<String> MAY_BE_EMPTY =
      List.of(
          "--auth-jwt-token",
          "--cacert",
          "--cert",
          "--datacenters",
          "--dest-cacert",
          "--dest-cert",
          "--dest-key",
          "--dest-password",
          "--dest-user",
          "--discovery-srv",
          "--discovery-srv-name",
          "--endpoints",
          "--key",
          "--leader-in",
          "--members",
          "--new-user-password",
          "--order",
          "--password",
          "--sort-by",
          "--to-cacert",
          "--to-cert",
          "--to-key",
          "--to-password",
          "--to-user",
          "--user",
          "validator create --prefix");

  /// The commands in which an empty argument would be the current directory, or all data.
  private static final List<String> WITHOUT_EMPTY_ARGUMENTS =
      List.of("backup", "dump", "engine", "series delete", "snapshot");

  /// The commands that work on the whole cluster or on files, or take their keyspace from an
  /// argument.
  static final List<String> WITHOUT_KEYSPACE =
      List.of(
          "backup list",
          "backup prune",
          "backup save",
          "backup schedule",
          "backup status",
          "backup unschedule",
          "backup verify",
          "connections",
          "datacenter",
          "doctor",
          "dump",
          "engine",
          "issue-secrets",
          "keyspace",
          "node",
          "plugin",
          "series",
          "shard",
          "standby",
          "tenant",
          "transaction list",
          "upgrade");

  private final RootCommand root;

  OptionChecks(RootCommand root) {
    this.root = root;
  }

  @Override
  public int execute(ParseResult parsed) {
    var help = CommandLine.executeHelpRequest(parsed);
    if (help != null) {
      return help;
    }
    var last = parsed.asCommandLineList().getLast();
    var command = last.getCommandSpec().qualifiedName().replaceFirst("^\\S+ ?", "");
    try {
      for (var level = parsed; level != null; level = level.subcommand()) {
        refuseEmptyValues(level, command);
      }
      refuseUnusedKeyspace(last.getParseResult(), command);
    } catch (CommandFailure refused) {
      throw new ExecutionException(last, "an option is refused", refused);
    }
    return new CommandLine.RunLast().execute(parsed);
  }

  private static void refuseEmptyValues(ParseResult level, String command) {
    for (var argument : level.matchedPositionals()) {
      if (argument.originalStringValues().contains("")
          && isAmong(command, WITHOUT_EMPTY_ARGUMENTS)) {
        throw new CommandFailure(
            ExitCode.BAD_ARGUMENTS,
            argument.paramLabel() + " is empty, perhaps from an unset variable. Give it a value");
      }
    }
    for (var option : level.matchedOptions()) {
      var name = option.longestName();
      if (!option.typeInfo().isBoolean()
          && option.originalStringValues().contains("")
          && !MAY_BE_EMPTY.contains(name)
          && !MAY_BE_EMPTY.contains(command + " " + name)) {
        throw new CommandFailure(
            ExitCode.BAD_ARGUMENTS,
            name + " is empty, perhaps from an unset variable. Give it a value, or omit it");
      }
    }
  }

  private static boolean isAmong(String command, List<String> groups) {
    return groups.stream().anyMatch(each -> (command + " ").startsWith(each + " "));
  }

  private void refuseUnusedKeyspace(ParseResult level, String command) {
    var keyspace = root.options().keyspace;
    if (keyspace != null
        && isAmong(command, WITHOUT_KEYSPACE)
        && level.matchedPositionals().stream()
            .noneMatch(argument -> argument.originalStringValues().indexOf(keyspace) == 0)) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "--keyspace has no effect on `%s`, which covers the whole cluster, files, or the keyspace in its arguments. Omit it"
              .formatted(command));
    }
  }
}
