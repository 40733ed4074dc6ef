package io.concordkv.cli.command;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// State that the commands of one process share: streams, environment and client. A shell runs many
/// commands in one session and keeps the connection open.
public final class CommandSession implements AutoCloseable {
  private final InputStream in;
  private final ResultOutput out;
  private final PrintStream err;
  private final Map<String, String> environment;
  private final boolean shell;
  private final PasswordInput passwords;

  /// Typed passwords, by user.
  private final Map<String, String> asked;

  private @Nullable ClientOptions options;
  private @Nullable ConcordClient client;

  public CommandSession(
      InputStream in, ResultOutput out, PrintStream err, Map<String, String> environment) {
    this(
        in,
        out,
        err,
        environment,
        false,
        new TerminalPasswords(in, err),
        new ConcurrentHashMap<>());
  }

  private CommandSession(
      InputStream in,
      ResultOutput out,
      PrintStream err,
      Map<String, String> environment,
      boolean shell,
      PasswordInput passwords,
      Map<String, String> asked) {
    this.shell = shell;
    this.passwords = passwords;
    this.asked = asked;
    this.in = in;
    this.out = out;
    this.err = err;
    this.environment = environment;
  }

  /// Returns a session for commands in a shell. Their input is the rest of the lines of the shell.
  ///
  /// @param typed reads passwords at the prompt of the shell
  public CommandSession inShell(
      InputStream lines, ResultOutput shellOut, PrintStream shellErr, PasswordInput typed) {
    return new CommandSession(lines, shellOut, shellErr, environment, true, typed, asked);
  }

  public CommandSession inShell(InputStream lines) {
    return inShell(lines, out, err, new TerminalPasswords(lines, err));
  }

  /// Reads new passwords. For those of the global options see [#password].
  public PasswordInput passwords() {
    return passwords;
  }

  /// Reads a new password, one line, from standard input.
  public String pipedPassword() {
    var password = passwords.piped();
    if (password.isEmpty()) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS, "empty password: standard input must have it in the first line");
    }
    return password;
  }

  /// Returns the password of `user`. It asks once in a process, also if a shell runs many commands.
  public String password(String user, String question) {
    return asked.computeIfAbsent(user, _ -> passwords.ask(question));
  }

  /// Asks for all passwords again, after a server has refused one.
  void forgetPasswords() {
    asked.clear();
  }

  public boolean isShell() {
    return shell;
  }

  public InputStream in() {
    return in;
  }

  /// The input that a value may consume to its end. Null in a shell, whose input has more commands.
  @Nullable InputStream wholeInput() {
    return shell ? null : in;
  }

  public ResultOutput out() {
    return out;
  }

  public PrintStream err() {
    return err;
  }

  public Map<String, String> environment() {
    return environment;
  }

  /// Returns a client for `wanted`. It creates a new one only if the options have changed.
  public ConcordClient client(ClientOptions wanted) {
    if (client == null || !wanted.equals(options)) {
      close();
      client = ConcordClient.open(wanted);
      options = wanted;
    }
    return client;
  }

  /// The keyspace of the last client, or empty if it named none.
  String keyspace() {
    return options == null ? "" : options.keyspace();
  }

  @Override
  public void close() {
    if (client != null) {
      client.close();
      client = null;
    }
  }
}
