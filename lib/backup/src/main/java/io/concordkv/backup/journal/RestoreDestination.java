package io.concordkv.backup.journal;

import io.concordkv.base.Bytes;
import io.concordkv.base.wiring.Completion;
import java.util.List;

/// A cluster as the target of a restore. Its clients see no change before [#promote].
///
/// The catalog has exactly the keyspaces to restore, with the names that they get. The cluster
/// ignores needs: the caller appends only the items up to its cut. It may commit at any time, so
/// that a repeated restore continues there.
public interface RestoreDestination extends JournalDestination {
  /// The data that a restore may replace.
  enum Scope {
    /// None: the cluster must have no keys and no other keyspace than `default`.
    EMPTY_CLUSTER,
    /// None: the names must be free.
    NEW_KEYSPACES,
    /// The keyspaces with the same names.
    REPLACE
  }

  /// @param id names the backup, its cut and the target. Only an equal one continues a restore
  /// @param bump whether revisions jump beyond all that clients may have seen
  /// @param sizeBytes the size of all items, for the check of the disks
  record Plan(String id, Scope scope, boolean bump, long sizeBytes) {
    static final String SHORT_TRIAL = " short-trial";

    /// This plan with the statement that no record of `default` compares values.
    public Plan withShortTrial() {
      return new Plan(id + SHORT_TRIAL, scope, bump, sizeBytes);
    }

    public boolean hasShortTrial() {
      return id.endsWith(SHORT_TRIAL);
    }
  }

  /// Makes the committed cut visible, and waits for that. Once the cluster has accepted this call,
  /// it completes the work alone.
  ///
  /// @param committed the transactions with a record in those shards of the cut that are left out
  void promote(List<Bytes> committed, Completion<Boolean> reply);

  /// Deletes the data of any restore that is not yet promoted. The result tells if there was one.
  void cancel(Completion<Boolean> reply);
}
