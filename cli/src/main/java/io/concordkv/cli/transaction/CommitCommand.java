package io.concordkv.cli.transaction;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.command.IdempotencyOption;
import io.concordkv.cli.command.TxnText;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.text.InputLines;
import io.concordkv.cli.text.WordSplitter;
import io.concordkv.client.transaction.TransactionPriority;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.Condition;
import java.io.IOException;
import java.util.ArrayList;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Commits writes to several keyspaces if all conditions hold.
@Command(
    name = "commit",
    description = {
      "Write to several keyspaces atomically, if all comparisons hold",
      "Input: comparisons, an empty line, writes. Each line begins with a keyspace:",
      "  orders value(\"stock/apples\") = \"4\"     (also create, mod, ver, lease; = != < >)",
      "  orders put stock/apples 3               (also del)",
      "  orders add stock/pears -1 --min=0       (also --max, --ttl, --lease)",
      "Prints SUCCESS, or FAILURE if a comparison is false. Then nothing is written,",
      "and the error output names that comparison.",
      "Each keyspace must allow it: concord keyspace alter NAME --transactions"
    })
final class CommitCommand extends ClientCommand {
  @Option(
      names = "--priority",
      paramLabel = "CLASS",
      description = "low, normal or high: which transaction goes first under contention")
  private TransactionPriority priority = TransactionPriority.NORMAL;

  @Mixin private IdempotencyOption idempotency = new IdempotencyOption();

  @Override
  public void run() throws IOException {
    var lines = new InputLines(session().in());
    var request = CommitRequest.newBuilder().setPriority(priority.message());
    var comparisons = new ArrayList<String>();
    for (var line = next(lines); !line.isEmpty(); line = next(lines)) {
      comparisons.add(line);
      request.addConditions(
          Condition.newBuilder()
              .setKeyspace(keyspace(line))
              .setCompare(TxnText.comparison(rest(line))));
    }
    for (var line = next(lines); !line.isEmpty(); line = next(lines)) {
      request.addWrites(TxnText.write(rest(line)).setKeyspace(keyspace(line)));
    }
    if (request.getWritesCount() == 0) {
      throw new CommandFailure(
          ExitCode.INVALID_INPUT, "no write: an empty line must separate comparisons and writes");
    }
    var answer = idempotency.store(client()).commit(request.build());
    out().line(answer.getCommitted() ? "SUCCESS" : "FAILURE");
    if (answer.hasFailedCondition()) {
      int index = answer.getFailedCondition();
      out().flush();
      session()
          .err()
          .println(
              "comparison " + (index + 1) + " is false: " + ShownText.of(comparisons.get(index)));
    }
  }

  /// Returns the next line; empty at the end of the input.
  private static String next(InputLines lines) throws IOException {
    var line = lines.next();
    return line == null ? "" : WordSplitter.trimmed(line);
  }

  private static String keyspace(String line) {
    int blank = line.indexOf(' ');
    if (blank < 0) {
      throw new CommandFailure(
          ExitCode.INVALID_INPUT, "the line must begin with the name of a keyspace: " + line);
    }
    return line.substring(0, blank);
  }

  private static String rest(String line) {
    return WordSplitter.trimmed(line.substring(keyspace(line).length()));
  }
}
