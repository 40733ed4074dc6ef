package io.concordkv.embedded.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Workers;
import io.concordkv.base.wrapper.ExpectedFiles;
import io.concordkv.base.wrapper.ForwardingEnv;
import io.concordkv.embedded.files.DirectoryLock;
import io.concordkv.embedded.files.StoreLayout;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/// The environment of an open store, which stops when another program deletes or replaces one of
/// its files. Writes to an open file still succeed then, but no later opening finds them.
///
/// | moment | checked files |
/// |---|---|
/// | before each job that writes | the lock, since another process may own the directory without it |
/// | after each sync of the log, before its commits are acknowledged | the lock, the segment and the marker |
/// | once a second | the log, and the next 500 of the other files |
/// | at a flush and at the close | all |
///
/// A failed check throws on its worker, which stops the store.
final class WatchedStoreEnv implements ForwardingEnv, Workers {
  /// The files that the next opening needs.
  private static final Predicate<String> NEEDED =
      Pattern.compile("STORE|HISTORY|log/(acked|\\d+\\.seg)|engine(-\\d+)?/.*").asMatchPredicate();

  private static final String LOG = StoreLayout.LOG + "/";

  private final Env env;
  private final ExpectedFiles files;

  /// Whether the periodic check is in progress. Only the loop uses it.
  private boolean checking;

  /// Blocks.
  WatchedStoreEnv(Env env) {
    this.env = env;
    files = new ExpectedFiles(env.files(), NEEDED);
    files.expectLocked(DirectoryLock.NAME);
  }

  /// Adds the files that the opening has not read. Blocks.
  void expectAll(String engineDirectory) {
    List.of("", StoreLayout.LOG, engineDirectory).forEach(files::expectAll);
  }

  /// Starts the periodic check, unless the previous one is in progress.
  void tick() {
    if (!checking) {
      checking = true;
      check(() -> files.findLoss(List.of(DirectoryLock.NAME, LOG)), () -> checking = false);
    }
  }

  /// Runs `then` on the loop if all files are there.
  void checkAll(Runnable then) {
    check(files::findAnyLoss, then);
  }

  private void check(Supplier<Optional<ExpectedFiles.Loss>> search, Runnable then) {
    env.workers()
        .run(
            Lane.READ,
            () -> {
              search.get().ifPresent(this::stop);
              return true;
            },
            env.loop(),
            _ -> then.run());
  }

  private void stop(ExpectedFiles.Loss loss) {
    throw new ConcordException(
        ErrorCode.FILES_LOST,
        "the file %s was %s while the store was open"
            .formatted(files.describe(loss.path()), loss.how()));
  }

  @Override
  public <T> void run(Lane lane, Supplier<T> work, Scheduler home, Consumer<T> then) {
    env.workers().run(lane, guarded(lane, work), home, then);
  }

  @Override
  public <T> void runSteps(
      Lane lane, Supplier<Optional<T>> step, Scheduler home, Consumer<T> then) {
    env.workers().runSteps(lane, guarded(lane, step), home, then);
  }

  private <T> Supplier<T> guarded(Lane lane, Supplier<T> work) {
    if (lane != Lane.LOG && lane != Lane.BACKGROUND) {
      return work;
    }
    return () -> {
      files.findLossInUse(DirectoryLock.NAME).ifPresent(this::stop);
      T result = work.get();
      if (lane == Lane.LOG) {
        files.findLossInUse(DirectoryLock.NAME).ifPresent(this::stop);
        files.findLossInUse(LOG).ifPresent(this::stop);
      }
      return result;
    };
  }

  @Override
  public Env env() {
    return env;
  }

  @Override
  public FileSystem files() {
    return files;
  }

  @Override
  public Workers workers() {
    return this;
  }
}
