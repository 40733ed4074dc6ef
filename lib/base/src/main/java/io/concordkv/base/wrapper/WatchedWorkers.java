package io.concordkv.base.wrapper;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Workers;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Workers whose writes do not stop a node that has lost its files.
///
/// A flush or a new log segment fails if its directory is gone. Such work never completes, as on a
/// disk that hangs, and [#findLoss] reports the loss.
public final class WatchedWorkers implements Workers {
  private final Workers workers;
  private final ExpectedFiles files;
  private final List<String> urgent;

  /// The loss that has ended some work. It counts even if the file returns.
  private volatile Optional<ExpectedFiles.Loss> met = Optional.empty();

  /// @param urgent as for [ExpectedFiles#findLoss]
  public WatchedWorkers(Workers workers, ExpectedFiles files, List<String> urgent) {
    this.urgent = urgent;
    this.workers = workers;
    this.files = files;
  }

  /// Looks for a deleted or replaced file. Blocks.
  public Optional<ExpectedFiles.Loss> findLoss() {
    return met.or(() -> files.findLoss(urgent));
  }

  @Override
  public <T> void run(Lane lane, Supplier<T> work, Scheduler home, Consumer<T> then) {
    if (writes(lane)) {
      workers.run(lane, () -> attempt(work), home, result -> result.ifPresent(then));
    } else {
      workers.run(lane, work, home, then);
    }
  }

  @Override
  public <T> void runSteps(
      Lane lane, Supplier<Optional<T>> step, Scheduler home, Consumer<T> then) {
    if (writes(lane)) {
      Supplier<Optional<Optional<T>>> guarded =
          () -> {
            var result = attempt(step);
            if (result.isEmpty()) {
              return Optional.of(Optional.empty());
            }
            return result.get().isEmpty() ? Optional.empty() : result;
          };
      workers.runSteps(lane, guarded, home, result -> result.ifPresent(then));
    } else {
      workers.runSteps(lane, step, home, then);
    }
  }

  private static boolean writes(Lane lane) {
    return lane == Lane.LOG || lane == Lane.BACKGROUND;
  }

  /// Empty if the work has failed because of the loss.
  private <T> Optional<T> attempt(Supplier<T> work) {
    try {
      return Optional.of(work.get());
    } catch (FileException failed) {
      if (failed.kind() != FileException.Kind.NOT_FOUND) {
        throw failed;
      }
      met = Optional.of(findLoss().orElseThrow(() -> failed));
      return Optional.empty();
    }
  }
}
