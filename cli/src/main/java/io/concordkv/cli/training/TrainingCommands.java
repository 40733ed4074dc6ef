package io.concordkv.cli.training;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.envfile.ClientDefaults;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ResultOutput;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntBiFunction;
import java.util.stream.Stream;

/// The commands of a training run, in a process of their own. The build creates the start-up cache
/// of all commands except servers from its record. A class that the cache lacks costs a command
/// about 1 ms, but every command loads all of its classes. So the training omits the large and
/// rarely used commands, such as `import` and `backup`.
public final class TrainingCommands {
  private final ToIntBiFunction<CommandSession, String[]> program;
  private final List<String> flags;

  /// @param flags the first arguments of each command
  private TrainingCommands(ToIntBiFunction<CommandSession, String[]> program, List<String> flags) {
    this.program = program;
    this.flags = flags;
  }

  /// Runs common commands of `program` with the servers at `urls`. Those with `https` and those
  /// without belong to different clusters.
  ///
  /// @param directory has the [TrainingCertificates]
  public static int run(
      List<String> urls, Path directory, ToIntBiFunction<CommandSession, String[]> program) {
    new TrainingCommands(program, List.of("--endpoints=" + urls.getFirst())).useKeys();
    // Commands without that flag read the files of the installation.
    var _ = ClientDefaults.ofProgram().endpoints(Map.of());
    for (int i = 0; i < urls.size(); i++) {
      var url = urls.get(i);
      boolean secure = url.startsWith("https");
      var tls = secure ? TrainingCertificates.commandFlags(directory, i) : List.<String>of();
      var flags = Stream.concat(Stream.of("--endpoints=" + url), tls.stream()).toList();
      new TrainingCommands(program, flags).command("get", "key-099");
      if (!secure) {
        health(url);
      }
    }
    return ExitCode.OK.number();
  }

  private void useKeys() {
    command("put", "a", "1");
    command("get", "a");
    command("get", "--prefix", "a", "-w", "json");
    command("del", "a");
    command("lease", "grant", "60");
    command("lock", "l", "true");
    command("member", "list");
    command("status", "-w", "table");
    command("endpoint", "health");
  }

  /// Sends the health check of a load balancer over HTTP/1.1.
  private static void health(String url) {
    try (var answer = URI.create(url + "/health").toURL().openStream()) {
      var _ = answer.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void command(String... words) {
    var in = InputStream.nullInputStream();
    var out = new ResultOutput(OutputStream.nullOutputStream());
    var errors = new ByteArrayOutputStream();
    var arguments = Stream.concat(flags.stream(), Stream.of(words)).toArray(String[]::new);
    try (var session =
        new CommandSession(in, out, new PrintStream(errors, true, UTF_8), Map.of())) {
      if (program.applyAsInt(session, arguments) != ExitCode.OK.number()) {
        // bin/start-up-cache shows lines with this prefix.
        System.err.printf(
            "incomplete training: %s: %s%n",
            String.join(" ", words), errors.toString(UTF_8).strip());
      }
    }
  }
}
