package io.concordkv.node.journal;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.EnvelopeCodec;

/// The items that the trial of `default` gets in a restore.
///
/// Stored values decide nothing in a replay, unless a record compares one. Without such a record, a
/// trial finds the same contradictions in a base whose values are cut off. The command states that
/// in its plan, and the cluster checks it.
public final class TrialItems {
  private TrialItems() {}

  /// Returns `plan` for a trial without values, if the records of `point` allow that. Blocks.
  public static RestoreDestination.Plan shorten(RestoreDestination.Plan plan, RestorePoint point) {
    var keyspace = point.catalog().keyspace(KeyspaceDescriptor.DEFAULT.name());
    try {
      return keyspace == null
              || keyspace.shards().stream()
                  .anyMatch(each -> point.hasRecord(each.id(), TrialItems::comparesValues))
          ? plan
          : plan.withShortTrial();
    } catch (BackupException | CorruptionError _) {
      // The restore meets the same fault, and reports it.
      return plan;
    }
  }

  /// The form of a checked item for a trial without values.
  public static JournalItem shorten(JournalItem item) {
    return item instanceof JournalItem.BasePiece piece ? BaseRows.withShortValues(piece) : item;
  }

  public static boolean comparesValues(JournalItem item) {
    return item instanceof JournalItem.Change record
        && switch (EnvelopeCodec.decodeBare(record.command())) {
          case Command.Change(Operation operation) -> comparesValues(operation);
          case Command.Prepare prepare -> comparesValues(prepare.part());
          case Command.Decide decide -> comparesValues(decide.part());
          default -> false;
        };
  }

  private static boolean comparesValues(Operation operation) {
    return operation instanceof Operation.GuardedCommit(var compares, var success, var failure)
        && (compares.stream().anyMatch(each -> each.target() == Compare.Target.VALUE)
            || success.stream().anyMatch(TrialItems::comparesValues)
            || failure.stream().anyMatch(TrialItems::comparesValues));
  }
}
