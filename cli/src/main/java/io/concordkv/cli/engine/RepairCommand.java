package io.concordkv.cli.engine;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.embedded.Salvage;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Creates a new store from the readable data of a damaged one.
@Command(
    name = "repair",
    mixinStandardHelpOptions = true,
    description =
        "Copy the readable data of a damaged store into a new one; no program may have it open",
    footer = {
      "",
      "The damaged store stays unchanged. In key ranges that are reported as lost, the "
          + "new store may have older versions or deleted keys.",
      "Exit code 0: no damage, the new store is an exact copy. Exit code 3: the store was "
          + "damaged.",
      "Prefer a checkpoint or a backup to a repair."
    })
final class RepairCommand implements Callable<Integer> {
  @Option(names = "--to", required = true, paramLabel = "NEWDIR", description = "the new store")
  private Path target = Path.of("");

  @Option(
      names = "--engine",
      paramLabel = "ENGINE",
      description = "the engine, if there is no file STORE that names it")
  private @Nullable String engine;

  @Option(
      names = "--setting",
      paramLabel = "NAME=VALUE",
      description = "a setting of the engine for the new store (see engine show)")
  private Map<String, String> settings = new TreeMap<>();

  @Option(names = "--past-damage", description = "also keep log commits that follow lost ones")
  private boolean pastDamage;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "simple (default) or json")
  private String format = "simple";

  @Parameters(paramLabel = "DIR", description = "the directory of the damaged store or engine")
  private Path directory = Path.of("");

  private final CommandSession session;

  RepairCommand(CommandSession session) {
    this.session = session;
  }

  @Override
  public Integer call() {
    boolean json = FindingsText.isJson(OutputFormat.parse(format));
    var order = new Salvage.Order(engine, new TreeMap<>(settings), pastDamage);
    var result =
        ByteCount.during(session.err(), read -> Salvage.run(directory, target, order, read));
    var findings = result.findings();
    if (json) {
      var text = FindingsText.begin().name("engine").string(result.engine());
      text.name("mark").raw(result.mark()).name("pairs").raw(result.pairs());
      text.name("commitsOfLog").raw(result.commits()).name("skipped").raw(result.skipped());
      session.out().line(FindingsText.end(text, findings));
    } else {
      FindingsText.lines(findings, true).forEach(session.out()::line);
      session
          .out()
          .line(
              "%s: %d pairs and %d commits of the log, up to commit %d: %s"
                  .formatted(
                      result.engine(),
                      result.pairs(),
                      result.commits(),
                      result.mark(),
                      findings.damageCount() == 0
                          ? "nothing was damaged"
                          : findings.damageCount()
                              + " damaged, "
                              + findings.lossCount()
                              + " ranges of keys lost"));
    }
    return (findings.damageCount() == 0 ? ExitCode.OK : ExitCode.INVALID_INPUT).number();
  }
}
