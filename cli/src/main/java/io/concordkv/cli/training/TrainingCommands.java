package io.concordkv.cli.training;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.envfile.ClientDefaults;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ResultOutput;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntBiFunction;

/// The commands of a training run, in a process of their own. The build creates the start-up cache
/// of all commands except servers from its record.
public final class TrainingCommands {
  private final ToIntBiFunction<CommandSession, String[]> program;

  private TrainingCommands(ToIntBiFunction<CommandSession, String[]> program) {
    this.program = program;
  }

  /// Runs common commands of `program` with the servers at `endpoints`.
  public static int run(List<String> endpoints, ToIntBiFunction<CommandSession, String[]> program) {
    return new TrainingCommands(program).runAll(endpoints);
  }

  private int runAll(List<String> endpoints) {
    var endpoint = "--endpoints=" + endpoints.getFirst();
    command(endpoint, "put", "a", "1");
    command(endpoint, "get", "a");
    command(endpoint, "get", "--prefix", "a", "-w", "json");
    command(endpoint, "del", "a");
    command(endpoint, "lease", "grant", "60");
    command(endpoint, "member", "list");
    command(endpoint, "status", "-w", "table");
    // Commands without that flag read the files of the installation.
    var _ = ClientDefaults.ofProgram().endpoints(Map.of());
    for (var each : endpoints) {
      health(each);
      command("--endpoints=" + each, "get", "key-099");
    }
    return ExitCode.OK.number();
  }

  /// Sends the health check of a load balancer over HTTP/1.1.
  private static void health(String endpoint) {
    try (var answer = URI.create("http://" + endpoint + "/health").toURL().openStream()) {
      var _ = answer.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void command(String... words) {
    var nowhere = new PrintStream(OutputStream.nullOutputStream(), true);
    var out = new ResultOutput(OutputStream.nullOutputStream());
    try (var session = new CommandSession(InputStream.nullInputStream(), out, nowhere, Map.of())) {
      var _ = program.applyAsInt(session, words);
    }
  }
}
