package io.concordkv.cli.keyspace;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.KeyspaceClient;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.v1.Keyspace;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Stack;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/// The options of `create` and `alter` that control access to a keyspace.
public final class TenantOptions {
  /// The value of `--root-password` without an argument. No command line can contain it.
  private static final String ASK = "\0";

  private static final int MAX_PASSWORD_BYTES = 72;

  @Option(
      names = "--root-password",
      arity = "0..1",
      fallbackValue = ASK,
      preprocessor = NoFlagAsPassword.class,
      paramLabel = "PASSWORD",
      description = {
        "set the password of the keyspace's root, enable authentication, and revoke all tokens.",
        "Prompts if no value is given; -: one line of standard input"
      })
  private @Nullable String rootPassword;

  /// The value is optional, so a mistyped flag after it would silently become the password.
  static final class NoFlagAsPassword implements CommandLine.IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> arguments, CommandSpec command, ArgSpec option, Map<String, Object> info) {
      var next = arguments.isEmpty() ? "" : arguments.peek();
      boolean known = command.optionsMap().containsKey(next.replaceFirst("=.*", ""));
      if (" ".equals(info.get("separator")) && next.matches("--.+") && !known) {
        throw new CommandLine.ParameterException(
            command.commandLine(),
            "an unknown flag follows --root-password. If it is the password, write --root-password=PASSWORD");
      }
      return false;
    }
  }

  boolean setsRoot() {
    return rootPassword != null;
  }

  /// Returns the new password of the keyspace's root, or null if the option is not given.
  @Nullable String rootPassword(CommandSession session, String keyspace) {
    if (rootPassword == null) {
      return null;
    }
    var password =
        switch (rootPassword) {
          case ASK -> session.passwords().askNew("root of " + keyspace);
          case "-" -> session.pipedPassword();
          default -> rootPassword;
        };
    if (password.isEmpty()
        || password.getBytes(StandardCharsets.UTF_8).length > MAX_PASSWORD_BYTES) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "the password of root must have 1 to " + MAX_PASSWORD_BYTES + " bytes");
    }
    return password;
  }

  /// Creates a keyspace with its root user. Without a root password, it explains the access rules.
  public Keyspace create(
      CommandSession session,
      Supplier<ConcordClient> cluster,
      String name,
      boolean sharded,
      Supplier<Keyspace> create) {
    if (sharded && setsRoot()) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "a sharded keyspace has no root of its own: omit --root-password");
    }
    var password = rootPassword(session, name);
    var created = create.get();
    if (password != null) {
      setFirstRoot(cluster.get().keyspaces(), name, password);
    } else {
      explainAccess(cluster.get(), created, session.err());
    }
    return created;
  }

  /// Gives a new keyspace its root.
  private static void setFirstRoot(KeyspaceClient keyspaces, String name, String password) {
    try {
      var _ = keyspaces.resetRoot(name, password);
    } catch (ClientException e) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "keyspace %s is created, but may lack its root (%s). Run  concord keyspace alter %1$s --root-password"
              .formatted(name, e.getMessage()));
    }
  }

  static void resetRoot(KeyspaceClient keyspaces, String name, String password, PrintStream err) {
    for (var user : keyspaces.resetRoot(name, password)) {
      err.println(
          "warning: the user %s of %s has the role root, too, and keeps its password"
              .formatted(ShownText.of(user), name));
    }
  }

  /// Explains why a new keyspace without a root rejects the applications.
  private static void explainAccess(ConcordClient cluster, Keyspace created, PrintStream err) {
    if (!created.hasPartitioning() && cluster.auth().status().getEnabled()) {
      err.println(
          "The keyspace is closed: only the cluster's root can use it. Give it a root with  concord keyspace alter %s --root-password"
              .formatted(created.getName()));
    }
  }
}
