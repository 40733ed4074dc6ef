package io.concordkv.cli.command;

import io.concordkv.base.ErrorCode;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.outcome.ProgramVersion;
import io.concordkv.client.ClientException;
import io.concordkv.member.outcome.ServerErrors;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import picocli.CommandLine;

/// Runs the command line of a client command: finds the command, runs it, and turns a failure into
/// one message and one exit code.
public final class CommandRunner {
  private CommandRunner() {}

  /// Returns the commands of this package, followed by `others`.
  public static List<Object> commands(Object... others) {
    var own =
        Stream.<Object>of(
            new PutCommand(),
            new GetCommand(),
            new DelCommand(),
            new AddCommand(),
            new TxnCommand(),
            new WatchCommand(),
            new LeaseCommand(),
            new CompactCommand(),
            new StatusCommand(),
            new MemberCommand(),
            new MoveLeaderCommand(),
            new HelpTopics());
    return Stream.concat(own, Stream.of(others)).toList();
  }

  /// Adds `commands` to the line of a [RootCommand], and sets the rules for parsing and failures.
  public static CommandLine add(CommandLine line, List<Object> commands) {
    RootCommand root = line.getCommand();
    commands.forEach(line::addSubcommand);
    line.getSubcommands().values().forEach(CommandRunner::withHelp);
    literal(line);
    var usage = new UsageErrors(root.session());
    line.setExecutionStrategy(new OptionChecks(root));
    line.setParameterExceptionHandler((e, _) -> usage.explain(e));
    line.setExecutionExceptionHandler((e, command, _) -> failed(e, command, root.session()));
    line.setUsageHelpAutoWidth(true);
    line.setSubcommandsCaseInsensitive(true);
    // As in etcdctl: "me li" is "member list".
    line.setAbbreviatedSubcommandsAllowed(true);
    line.setCaseInsensitiveEnumValuesAllowed(true);
    return line;
  }

  /// Configures `line` and its subcommands to take arguments literally. By default, picocli
  /// replaces `@file` with the words of that file, and refuses a value that is the name of a
  /// command. Of a repeated option, the last value counts.
  public static CommandLine literal(CommandLine line) {
    return line.setExpandAtFiles(false)
        .setOverwrittenOptionsAllowed(true)
        .setAllowSubcommandsAsOptionParameters(true)
        .registerConverter(Boolean.class, CommandRunner::toBoolean)
        .registerConverter(boolean.class, CommandRunner::toBoolean);
  }

  /// Accepts the spellings of Go, as in `--prefix=1`.
  private static boolean toBoolean(String text) {
    if (!isTrue(text) && !text.matches("(?i)false|f|0|")) {
      throw new CommandLine.TypeConversionException("'" + text + "' is not a boolean");
    }
    return isTrue(text);
  }

  static boolean isTrue(String text) {
    return text.matches("(?i)true|t|1");
  }

  /// Adds the option `--help` to all subcommands.
  private static void withHelp(CommandLine line) {
    line.getCommandSpec().mixinStandardHelpOptions(true).versionProvider(new ProgramVersion());
    line.getSubcommands().values().forEach(CommandRunner::withHelp);
  }

  private static int failed(Exception failure, CommandLine command, CommandSession session) {
    var err = session.err();
    if (failure instanceof ExecutionException && failure.getCause() instanceof Exception cause) {
      return failed(cause, command, session);
    }
    if (failure instanceof CommandFailure known) {
      var code = known.tell(err);
      if (known.exit() == ExitCode.BAD_ARGUMENTS) {
        UsageErrors.usage(command, err);
      }
      return code;
    }
    var exit =
        switch (failure) {
          case ClientException.Unreachable _ -> ExitCode.BAD_CONNECTION;
          case ClientException.Rejected refused when refusesLogin(refused) ->
              ExitCode.BAD_CONNECTION;
          case UncheckedIOException _ -> ExitCode.IO;
          case InterruptedException _ -> ExitCode.INTERRUPTED;
          case CancellationException _ -> ExitCode.INTERRUPTED;
          default -> ExitCode.ERROR;
        };
    if (failure instanceof ClientException.Rejected refused && refusesLogin(refused)) {
      session.forgetPasswords();
    }
    if (exit == ExitCode.INTERRUPTED) {
      err.println("interrupted");
    } else {
      err.println(
          "Error: " + text(failure, command, session.keyspace()) + askAgain(failure, command));
    }
    return exit.number();
  }

  private static boolean refusesLogin(ClientException.Rejected refused) {
    return ServerErrors.is(refused, ErrorCode.LOGIN_FAILED, ErrorCode.LOGIN_WITHOUT_PASSWORD);
  }

  /// Whether all servers run, and only their TLS handshakes have failed.
  private static boolean areHandshakeFailures(List<ClientException.Failure> failures) {
    return failures.stream()
        .map(ClientException.Failure::reason)
        .allMatch(reason -> reason.startsWith("the server ") || reason.contains("certificate"));
  }

  private static String text(Exception failure, CommandLine command, String keyspace) {
    var message = failure.getMessage() == null ? failure.toString() : failure.getMessage();
    boolean mayHaveOwnUsers = !keyspace.isEmpty() && !keyspace.equals("default");
    return switch (failure) {
      case ClientException.Unreachable _ when message.contains("has no keyspaces") ->
          message + ". Check --endpoints, and --keyspace or CONCORD_KEYSPACE";
      case ClientException.Unreachable failed when areHandshakeFailures(failed.failures()) ->
          message;
      case ClientException.Unreachable _ ->
          message + ". Is the server running? try: concord status --endpoints=...";
      case ClientException.OutcomeUnknown _ -> message + ": " + checkOf(command);
      case ClientException.Overdue _ ->
          message + ". Is there a leader? try: concord status --cluster";
      case ClientException.Rejected lost when lost.isConnectionLost() ->
          lost.endpoint()
              + " did not respond: "
              + message
              + ". Is the server running? try: concord status --cluster";
      case ClientException.Rejected refused when refused.limit().isPresent() ->
          refused.getLocalizedMessage();
      case ClientException.Rejected refused when refused.errorName().equals("NO_LEADER") ->
          message + ". Has the cluster lost its quorum? try: concord status --cluster";
      case ClientException.Rejected refused
          when refused.errorName().equals("USER_EMPTY")
              && mayHaveOwnUsers
              && message.startsWith("keyspace ")
              && !message.startsWith("keyspace " + keyspace + ": ") ->
          message
              + ". --user counts only in the selected keyspace; use a client library, which has a login for each one";
      case ClientException.Rejected refused when refused.errorName().equals("USER_EMPTY") ->
          mayHaveOwnUsers
              ? "%s. The keyspace %s needs a login; try: --user=name. If it is a tenant, use a certificate that is bound to it"
                  .formatted(message, keyspace)
              : message + ". The cluster needs a login; try: --user=name";
      case ClientException.Rejected rejected when refusesLogin(rejected) && mayHaveOwnUsers ->
          "%s. If the keyspace %s has its own users, log in as one of them: it does not accept the cluster's users, including root"
              .formatted(message, keyspace);
      case ClientException.Rejected rejected when !message.startsWith("etcdserver:") ->
          rejected.endpoint() + " responded: " + message;
      default -> message;
    };
  }

  /// Returns the advice after an unknown outcome, if a repetition with its key can resolve it.
  private static String askAgain(Exception failure, CommandLine command) {
    if (!(failure instanceof ClientException.OutcomeUnknown unknown)
        || command.getCommandSpec().findOption(IdempotencyOption.NAME) == null
        || ServerErrors.is(
            unknown,
            ErrorCode.OUTCOME_FORGOTTEN,
            ErrorCode.RESPONSE_LOST,
            ErrorCode.ANSWER_LEFT_OUT,
            ErrorCode.UPGRADE_NOT_FINALIZED)
        || Stream.of(unknown.getSuppressed())
            .anyMatch(resend ->
                resend instanceof ClientException.Rejected refused && refused.isUnsupported())) {
      return "";
    }
    return unknown
        .idempotencyKey()
        .map(key ->
            ". Or ask again%s: repeat the command with %s=%s"
                .formatted(
                    key.startsWith("concord.") ? " within 10 minutes" : "",
                    IdempotencyOption.NAME,
                    key))
        .orElse("");
  }

  /// Returns the command that shows whether `command` took effect.
  private static String checkOf(CommandLine command) {
    var group = command.getParent();
    if (group != null && group.getParent() != null) {
      for (var name : List.of("status", "get", "list")) {
        if (group.getSubcommands().containsKey(name)) {
          return "concord " + group.getCommandName() + " " + name;
        }
      }
    }
    return switch (command.getCommandName()) {
      case "compact", "defrag", "move-leader" -> "concord status --cluster";
      default -> "concord get";
    };
  }
}
