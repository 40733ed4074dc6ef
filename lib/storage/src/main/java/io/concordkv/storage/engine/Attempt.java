package io.concordkv.storage.engine;

import io.concordkv.base.env.FileException;
import java.util.Optional;
import java.util.function.Supplier;

/// A task that is abandoned when the disk is full. The first run fails with the error of the disk,
/// and the task's runner decides what follows. A second run does nothing and has no result: the
/// owner starts a new task on the current state, which may need less space.
///
/// @param <T> the result of the task
public final class Attempt<T> implements Supplier<Optional<T>> {
  private final Supplier<T> work;

  /// Whether a run has failed because the disk was full.
  private boolean over;

  /// Wraps a task without starting it.
  ///
  /// @param work frees the disk space that it took when it fails on a full disk
  public Attempt(Supplier<T> work) {
    this.work = work;
  }

  @Override
  public Optional<T> get() {
    if (over) {
      return Optional.empty();
    }
    try {
      return Optional.of(work.get());
    } catch (FileException failed) {
      over = failed.kind() == FileException.Kind.NO_SPACE;
      throw failed;
    }
  }
}
