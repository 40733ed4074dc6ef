package io.concordkv.cli;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.RootCommand;
import io.concordkv.cli.join.InitCommand;
import io.concordkv.cli.local.ClusterCommand;
import io.concordkv.cli.logging.LogProvider;
import io.concordkv.cli.maintenance.AuditCommand;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.print.StandardOutput;
import io.concordkv.cli.process.EncryptionCommand;
import io.concordkv.cli.process.RecoverCommand;
import io.concordkv.cli.process.ServerCommand;
import io.concordkv.cli.process.SnapshotFiles;
import io.concordkv.cli.process.TrainingRun;
import io.concordkv.cli.shell.SharedCommands;
import io.concordkv.cli.shell.ShellCommand;
import io.concordkv.cli.text.ProgramArguments;
import io.concordkv.cli.training.TrainingCommands;
import io.concordkv.cli.training.TrainingLoad;
import io.concordkv.member.config.CommandEnvironment;
import io.concordkv.member.config.ConfigException;
import io.concordkv.tls.context.TlsContext;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.io.BufferedOutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The main class. It detects server commands first, because they have other flags, read an
/// environment and a file, and run until they are stopped.
public final class Concord {
  private Concord() {}

  public static void main(String[] arguments) {
    var output = StandardOutput.install();
    LogProvider.install();
    System.setProperty(TlsContext.LENIENT_PROPERTY, "true");
    List<String> words;
    try {
      words = SnapshotFiles.flagsLast(ProgramArguments.of(arguments));
    } catch (IllegalArgumentException e) {
      System.err.println("Error: " + e.getMessage());
      System.exit(ExitCode.BAD_ARGUMENTS.number());
      return;
    }
    if (!List.of("server", "etcd").contains(words.isEmpty() ? "" : words.getFirst())) {
      try {
        CommandEnvironment.use(System.getenv());
      } catch (ConfigException e) {
        System.err.println("Error: " + e.getMessage());
        System.exit(ExitCode.BAD_ARGUMENTS.number());
        return;
      }
    }
    var exact = words.toArray(String[]::new);
    var rest = words.stream().skip(1).toList();
    var exit =
        switch (words.isEmpty() ? "" : words.getFirst()) {
          case "server" -> ServerCommand.server().run(rest);
          case "etcd" -> ServerCommand.etcd().run(rest);
          case "cluster" -> quiet(() -> cluster(rest));
          case "demo" -> quiet(() -> ClusterCommand.demo(rest));
          case "audit" -> quiet(() -> AuditCommand.run(rest));
          case "encryption" -> quiet(() -> EncryptionCommand.run(rest));
          case "recover" -> quiet(() -> RecoverCommand.run(rest));
          case "snapshot" ->
              SnapshotFiles.knows(rest)
                  ? quiet(() -> SnapshotFiles.run(rest))
                  : client(output, session -> execute(session, exact));
          case "train" -> TrainingRun.run();
          case "train-commands" ->
              client(
                  output,
                  _ ->
                      TrainingCommands.run(
                          List.of(rest.getFirst().split(",", -1)),
                          Path.of(rest.getLast()),
                          Concord::execute));
          case "train-load" ->
              TrainingLoad.run(List.of(rest.getFirst().split(",", -1)), rest.getLast());
          default -> client(output, session -> execute(session, exact));
        };
    System.exit(output.finish(exit, System.err));
  }

  private static int cluster(List<String> words) {
    return words.indexOf("init") == 0
        ? InitCommand.run(words.subList(1, words.size()), System.getenv(), System.out, System.err)
        : ClusterCommand.run(words);
  }

  /// Runs a command other than a server, and returns the exit code.
  static int execute(CommandSession session, String[] arguments) {
    var root = new RootCommand(session);
    return ShellCommand.addTo(SharedCommands.line(root, List.of(arguments))).execute(arguments);
  }

  private interface Work {
    int run(CommandSession session);
  }

  private static int client(StandardOutput output, Work work) {
    // gRPC would unpack and load Netty's native library, which clients do not use.
    System.setProperty("io.netty.transport.noNative", "true");
    return quiet(() -> {
      var out = ResultOutput.ofProcess(new BufferedOutputStream(output));
      var session = new CommandSession(System.in, out, System.err, System.getenv());
      int exit;
      try {
        exit = work.run(session);
      } finally {
        session.close();
      }
      return out.finish(exit, System.err);
    });
  }

  /// Suppresses log lines of libraries about connections: the command reports such errors itself.
  private static int quiet(IntSupplier work) {
    Logger.getLogger("").setLevel(Level.OFF);
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
    return work.getAsInt();
  }
}
