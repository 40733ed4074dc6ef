package io.concordkv.cli.dump;

import io.concordkv.node.maintenance.NodeSnapshots;
import io.concordkv.node.shard.OmittedData;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.engine.lsm.transfer.LsmCheckpoint;
import java.nio.file.Path;
import java.util.Objects;

/// A directory snapshot whose files are whole.
///
/// @param omitted the data that a restoration of it lacks
public record VerifiedSnapshot(LsmCheckpoint checkpoint, OmittedData omitted) {
  /// No snapshot has this name.
  private static final String STATE = ".verified";

  /// Checks all files, and opens the state in a view that copies none of them. Damage is a
  /// [io.concordkv.base.CorruptionError].
  ///
  /// @param snapshot an absolute path
  public static VerifiedSnapshot read(Path snapshot) {
    var parent = Objects.requireNonNullElse(snapshot.getParent(), snapshot);
    var name = parent.relativize(snapshot).toString();
    try (var env = OfflineEnv.over(parent)) {
      LsmCheckpoint.restore(env.files(), name, STATE);
      try (var engine = LsmEngine.open(env, STATE, LsmOptions.DEFAULT)) {
        var omitted = OmittedData.read(engine);
        return new VerifiedSnapshot(
            LsmCheckpoint.read(env.files(), name),
            NodeSnapshots.isComplete(env.files(), name) ? omitted.withoutTransactions() : omitted);
      }
    }
  }
}
