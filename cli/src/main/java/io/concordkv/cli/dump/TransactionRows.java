package io.concordkv.cli.dump;

import io.concordkv.mvcc.Operation;
import io.concordkv.node.command.Command;
import java.util.Objects;

/// Prints the steps of transactions over several shards.
final class TransactionRows {
  private TransactionRows() {}

  static void print(OutputRow row, Command.TransactionStep step) {
    switch (step) {
      case Command.Prepare(var transaction, _, var part) ->
          part(row.text("step", "prepare").text("transaction", transaction.toString()), part);
      case Command.Decide decide -> {
        row.text("step", decide.abort() ? "abort" : "decide")
            .text("transaction", decide.transaction().toString())
            .texts("participants", decide.participants().stream().map(Objects::toString).toList());
        part(row, decide.part());
      }
      case Command.Resolve(var transaction, var committed) ->
          row.text("step", committed ? "commit" : "discard")
              .text("transaction", transaction.toString());
      case Command.Forget(var transactions, var keysUpTo) ->
          row.text("step", "forget")
              .texts("transactions", transactions.stream().map(Objects::toString).toList())
              .number("keysUpTo", keysUpTo);
    }
  }

  private static void part(OutputRow row, Operation.GuardedCommit part) {
    var request = LoggedRequests.of(part);
    row.message(request.name(), request.message());
  }
}
