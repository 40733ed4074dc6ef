package io.concordkv.cli.backup;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.Bytes;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.journal.TrialItems;
import io.concordkv.proto.v1.BackupStatusResponse;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The plan of a restore command. A repeated command continues the stored one, although the
/// repository has grown and `-15m` has moved.
///
/// @param stored the plan for which the cluster waits, or null if it waits for none
/// @param options the typed options that select the state and the target
record RestorePlans(RestoreDestination.@Nullable Plan stored, List<String> options) {
  static RestorePlans of(BackupStatusResponse status, @Nullable Object... options) {
    var plan = Bytes.wrap(status.getRestore().getPlan().toByteArray());
    return new RestorePlans(
        plan.isEmpty() ? null : CopyErrors.decode(plan, DestinationState::readPlan),
        Stream.of(options).map(String::valueOf).toList());
  }

  private @Nullable RestoreRequest request() {
    return stored == null ? null : RestoreRequest.ofPlanId(stored.id());
  }

  /// The request of an earlier command with the same options, or null if none waits.
  @Nullable RestoreRequest interrupted() {
    var request = request();
    return request != null && request.options().equals(digest(options)) ? request : null;
  }

  /// Returns the stored plan if it has the same time and shards. Its cut may lack changes from just
  /// before that time, which the restore then appends.
  ///
  /// @param plain the plan without a request
  /// @param revision the revision to restore, or null if the time selects the state
  /// @param highestPosition the highest position in the repository, whose history clients may know
  RestoreDestination.Plan plan(
      RestorePoint point,
      RestoreDestination.Plan plain,
      String original,
      RestoreRequest.Users users,
      @Nullable Long revision,
      long highestPosition) {
    var names = point.catalog().keyspaces().stream().map(ClusterCatalog.Keyspace::name).toList();
    var shards =
        digest(
            List.of(
                names,
                point.catalog().shardIds(),
                plain.scope(),
                plain.bump(),
                // Two branches have other items at the same positions.
                revision + point.branch().substring(point.backup().length())));
    Function<String, RestoreRequest> wanted =
        typed -> new RestoreRequest(point.backup(), point.millis(), original, users, typed, shards);
    var earlier = request();
    // Without an earlier bump, the least bump exceeds all positions.
    long floor =
        highestPosition < ShardJournal.LEAST_BUMP ? 0 : ShardJournal.bumped(highestPosition, 0);
    return stored != null
            && earlier != null
            && earlier.equals(wanted.apply(earlier.options()).withFloor(earlier.floor()))
        ? stored
        : TrialItems.shorten(
            new RestoreDestination.Plan(
                wanted.apply(digest(options)).withFloor(floor).planId(),
                plain.scope(),
                plain.bump(),
                plain.sizeBytes()),
            point);
  }

  private static String digest(List<?> values) {
    return HexFormat.of().formatHex(BlockSeal.digest(Bytes.of(values.toString())).toArray(), 0, 8);
  }
}
