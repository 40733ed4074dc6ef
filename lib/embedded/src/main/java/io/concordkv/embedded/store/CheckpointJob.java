package io.concordkv.embedded.store;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.embedded.files.DirectoryLock;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.log.CommitHistory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Makes a copy of the open store in [#DIRECTORY]. The copy opens as a store once its file STORE is
/// written, which follows the data.
public final class CheckpointJob {
  public static final String DIRECTORY = "checkpoint.new";

  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  private final Env env;
  private final OpenEngine current;
  private final CodecCatalog codecs;
  private final BooleanSupplier closing;
  private final Runnable done;
  private final Consumer<Throwable> onFailure;

  /// Whether the engine is writing its copy.
  private boolean copying;

  /// @param done runs when the copy is complete
  /// @param onFailure receives the damage that the engine knows of, since the copy would contain
  ///   it, or the file error that stopped the copy
  CheckpointJob(
      Env env,
      OpenEngine current,
      CodecCatalog codecs,
      BooleanSupplier closing,
      Runnable done,
      Consumer<Throwable> onFailure) {
    this.env = env;
    this.current = current;
    this.codecs = codecs;
    this.closing = closing;
    this.done = done;
    this.onFailure = onFailure;
  }

  void begin() {
    var damage = current.engine.damage();
    if (damage != null) {
      onFailure.accept(damage);
      return;
    }
    runOnWorker(
        () -> {
          discard(env.files(), current);
          env.files().createDirectories(DIRECTORY);
        },
        this::copy);
  }

  private void copy() {
    if (!closing.getAsBoolean()) {
      copying = true;
      long commit = current.engine.mark();
      current.engine.checkpoint(
          DIRECTORY + "/" + StoreLayout.ENGINE,
          () -> copyEnded(() -> writeIdentity(commit)),
          failed ->
              copyEnded(() ->
                  onFailure.accept(
                      failed.getCause() instanceof CorruptionError damage ? damage : failed)));
      watchForDamage();
    }
  }

  private void copyEnded(Runnable then) {
    if (copying) {
      copying = false;
      then.run();
    }
  }

  /// An engine that stops because of damage does not report the end of the checkpoint.
  private void watchForDamage() {
    var damage = current.engine.standsStill() ? current.engine.damage() : null;
    if (damage != null) {
      copyEnded(() -> onFailure.accept(damage));
    } else if (copying && !closing.getAsBoolean()) {
      var _ = env.loop().after(POLL_INTERVAL, this::watchForDamage);
    }
  }

  private void writeIdentity(long commit) {
    runOnWorker(
        () -> {
          var copy = StoreIdentity.openOrCreate(env, DIRECTORY + "/", current.directory.engine());
          var directory = new FileSystemDirectory(env.files(), DIRECTORY);
          codecs.copyTo(directory, copy.id());
          CommitHistory.recordCommit(directory, copy.id(), commit);
        },
        done);
  }

  /// After a file error, the next checkpoint removes the incomplete copy.
  private void runOnWorker(Runnable job, Runnable then) {
    env.workers()
        .run(
            Lane.BACKGROUND,
            () -> failure(job),
            env.loop(),
            failure -> failure.ifPresentOrElse(onFailure, then));
  }

  private static Optional<FileException> failure(Runnable job) {
    try {
      job.run();
      return Optional.empty();
    } catch (FileException failed) {
      return Optional.of(failed);
    }
  }

  /// Removes an incomplete copy, made with the same engine. Blocks.
  static void discard(FileSystem files, OpenEngine current) {
    if (files.exists(DIRECTORY)) {
      current.discardCopy(files, DIRECTORY + "/" + StoreLayout.ENGINE);
      files.list(DIRECTORY).forEach(name -> files.delete(DIRECTORY + "/" + name));
      files.delete(DIRECTORY);
    }
  }

  /// Moves the copy in the directory `store` to `target`, or removes it if that fails. Blocks.
  public static void moveTo(Path target, Path store) {
    boolean moved = false;
    try {
      DirectoryLock.prepare(store.resolve(DIRECTORY));
      FileSystemDirectory.move(store.resolve(DIRECTORY), target, "move a checkpoint to");
      moved = true;
    } finally {
      if (!moved) {
        discard(FileSystemDirectory.of(store.resolve(DIRECTORY)));
      }
    }
  }

  /// Removes a complete copy. Blocks.
  public static void discard(FileSystemDirectory copy) {
    copy.child(StoreLayout.ENGINE).deleteAll();
    copy.deleteAll();
  }
}
