package io.concordkv.backup.job;

import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Runs the blocking work of one repository in order, and replies on the loop.
///
/// @param workers in a server not those of the node, whose log a silent target would block
public record RepositoryWorker(Env env, Workers workers, Repository repository) {
  /// A check takes at most a quarter of the worker's time.
  private static final int CHECK_PAUSE_FACTOR = 3;

  /// A [BackupException] arrives as `BACKUP_DAMAGED` or `BACKUP_FAILED`.
  public <T> void run(Supplier<T> work, Completion<T> reply) {
    workers.<Runnable>run(
        Workers.Lane.LOG,
        () -> {
          try {
            var result = work.get();
            return () -> reply.done(result);
          } catch (BackupException failed) {
            var code =
                failed.kind() == BackupException.Kind.DAMAGED
                    ? ErrorCode.BACKUP_DAMAGED
                    : ErrorCode.BACKUP_FAILED;
            return () -> reply.failed(new ConcordException(code, failed.reason()));
          }
        },
        env.loop(),
        Runnable::run);
  }

  /// Repeats `step` until it returns false. Other work runs between the steps.
  ///
  /// @param wanted asked on the loop before each step; if it is false, no reply follows
  public void repeat(Supplier<Boolean> step, BooleanSupplier wanted, Completion<Boolean> reply) {
    if (wanted.getAsBoolean()) {
      run(
          step,
          reply.after(more -> {
            if (more) {
              repeat(step, wanted, reply);
            } else {
              reply.done(true);
            }
          }));
    }
  }

  /// Repeats `step` until it returns false, with pauses in which uploads have the worker to
  /// themselves.
  public void repeatSlowly(
      Supplier<Boolean> step, BooleanSupplier wanted, Completion<Boolean> reply) {
    if (!wanted.getAsBoolean()) {
      return;
    }
    run(
        () -> {
          long start = env.clock().nanos();
          return step.get()
              ? Optional.of(Duration.ofNanos(env.clock().nanos() - start))
              : Optional.<Duration>empty();
        },
        reply.after(took ->
            took.ifPresentOrElse(
                time ->
                    env.loop()
                        .after(
                            time.multipliedBy(CHECK_PAUSE_FACTOR),
                            () -> repeatSlowly(step, wanted, reply)),
                () -> reply.done(true))));
  }

  long nowMillis() {
    return env.clock().wall().toEpochMilli();
  }
}
