package io.concordkv.cli.engine;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.embedded.Verification;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Verifies all files of a store that no program has open.
@Command(
    name = "verify",
    mixinStandardHelpOptions = true,
    description = "Verify all files of an embedded store or an engine that no program has open",
    footer = {
      "",
      "The command changes no file. Exit code 0: no damage. Exit code 3: the command "
          + "lists each damage with file and position; engine repair copies the intact data "
          + "into a new store."
    })
final class VerifyCommand implements Callable<Integer> {
  @Option(
      names = "--engine",
      paramLabel = "ENGINE",
      description = "the engine, if there is no file STORE that names it")
  private @Nullable String engine;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "simple (default) or json")
  private String format = "simple";

  @Parameters(paramLabel = "DIR", description = "the directory of the store or the engine")
  private Path directory = Path.of("");

  private final CommandSession session;

  VerifyCommand(CommandSession session) {
    this.session = session;
  }

  @Override
  public Integer call() {
    boolean json = FindingsText.isJson(OutputFormat.parse(format));
    var result = ByteCount.during(session.err(), read -> Verification.of(directory, engine, read));
    var findings = result.findings();
    if (json) {
      var text = FindingsText.begin().name("engine").string(result.engine());
      text.name("mark").raw(result.mark()).name("commitsOfLog").raw(result.commits());
      session.out().line(FindingsText.end(text, findings));
    } else {
      FindingsText.lines(findings, false).forEach(session.out()::line);
      session
          .out()
          .line(
              "%s: %d files, %d bytes read, %s, %d more commits in the log: %s"
                  .formatted(
                      result.engine(),
                      findings.files(),
                      findings.bytes(),
                      result.mark() < 0 ? "mark unknown" : "mark " + result.mark(),
                      result.commits(),
                      result.isWhole()
                          ? "nothing is damaged"
                          : findings.damageCount() + " damaged"));
    }
    return (result.isWhole() ? ExitCode.OK : ExitCode.INVALID_INPUT).number();
  }
}
