package io.concordkv.cli.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.RequestId;
import io.concordkv.txn.TransactionId;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The replay of log entries, by which a dump finds their revisions.
final class StoredStateTest {
  @TempDir private Path directory;

  @Test
  void the_decision_of_a_transaction_gets_its_revision() {
    var put = new Operation.Put(Bytes.of("k"), Bytes.of("v"), 0, false, false, false);
    var part = new Operation.GuardedCommit(List.of(), List.of(put), List.of());
    var decide =
        new Command.Decide(
            new TransactionId(1, 1, 1),
            List.of(),
            Bytes.of("0123456789abcdef"),
            false,
            false,
            part,
            false);
    try (var state = StoredState.empty(directory)) {
      var applied = state.apply(CommandEnvelope.of(1, new RequestId(0, 0, 0), 0, decide), 1);
      assertThat(applied.revision()).isEqualTo(2);
    }
  }
}
