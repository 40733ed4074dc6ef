package io.concordkv.cli.maintenance;

import io.concordkv.cli.help.CommandExamples;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.edge.audit.AuditVerifier;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.options.AuditSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// The command `concord audit verify`.
public final class AuditCommand {
  private static final String KEY_FILE = "--key-file=";

  private static final String USAGE =
      """
      Usage: concord audit verify DIR [--key-file=FILE]

      Checks the hashes of all lines of the audit log in DIR, also while the server runs. FILE is that
      of --audit-log-key-file. Exit code 3: the command names the first changed or missing line.

      Lines that were cut off at the end leave no gap. So compare the last entry and its hash, which
      the command prints, with those of an earlier check.
      """;

  private AuditCommand() {}

  public static int run(List<String> arguments) {
    if (arguments.contains("--help") || arguments.contains("-h")) {
      System.out.print(USAGE + CommandExamples.section("concord audit"));
      return ExitCode.OK.number();
    }
    var words = arguments.stream().filter(word -> !word.startsWith(KEY_FILE)).toList();
    var keys = arguments.stream().filter(word -> word.startsWith(KEY_FILE)).toList();
    if (words.size() != 2 || !words.getFirst().equals("verify") || keys.size() > 1) {
      System.err.print(USAGE);
      return ExitCode.BAD_ARGUMENTS.number();
    }
    var directory = Path.of(words.get(1));
    if (!Files.isDirectory(directory)) {
      var problem = Files.exists(directory) ? "is a file, not a directory" : "does not exist";
      System.err.println("Error: " + directory + " " + problem);
      return ExitCode.IO.number();
    }
    try {
      var key =
          keys.isEmpty()
              ? null
              : AuditSettings.key(Path.of(keys.getFirst().substring(KEY_FILE.length())));
      var result = AuditVerifier.verify(directory, key);
      if (!result.problem().isEmpty()) {
        System.err.println("Error: " + result.problem());
        return ExitCode.INVALID_INPUT.number();
      }
      System.out.println(
          "entries %d to %d are unchanged; the last hash is %s"
              .formatted(result.first(), result.last(), result.lastHash()));
      if (result.first() > 1) {
        System.err.println(
            "warning: entries 1 to %d are deleted, and were not checked"
                .formatted(result.first() - 1));
      }
      if (key == null) {
        System.err.println(
            "warning: without a key, anyone who can write the log can also compute its hashes");
      }
      return ExitCode.OK.number();
    } catch (ConfigException failed) {
      System.err.println("Error: " + failed.getMessage());
      return ExitCode.BAD_ARGUMENTS.number();
    } catch (IOException failed) {
      System.err.println("Error: cannot read the audit log: " + failed);
      return ExitCode.IO.number();
    }
  }
}
