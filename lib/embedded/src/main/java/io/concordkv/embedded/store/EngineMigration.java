package io.concordkv.embedded.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreIdentity.EngineDirectory;
import io.concordkv.storage.engine.WriteBatch;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Moves a store to another engine while it is in use.
///
/// 1. The file STORE names the new engine as the inactive one.
/// 2. [EngineCopy] copies the content and catches up with the commits made meanwhile.
/// 3. Commits pause. The file STORE is replaced: the new engine is active, the old one inactive.
/// 4. When no reader uses the old engine, it is removed and STORE names one engine only.
///
/// An opening removes the inactive engine. So after an interruption at any point, the active engine
/// has all data.
///
/// Owned by the store's loop.
public final class EngineMigration implements EngineCopy.Listener {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
  private static final Duration READER_TIMEOUT = Duration.ofSeconds(5);

  /// The engine to move to, and the listeners. Exactly one of `done` and `failed` is called.
  ///
  /// @param progress receives updates on the loop
  /// @param failed receives the reason why the store keeps its engine: data that the other engine
  ///   rejected, a full disk, or damage
  public record Request(
      String engine,
      Map<String, String> settings,
      EngineCopy.Progress progress,
      Runnable done,
      Consumer<Throwable> failed) {}

  /// The store that moves.
  interface Host extends EngineEnv.DiskFullHandler {
    /// The id in the file STORE.
    long id();

    long sequence();

    /// Runs `done` when every commit so far is durable in the log.
    void flush(Runnable done);

    /// Makes `next` the engine of the store.
    void moveTo(OpenEngine next);

    /// The migration has ended, with nothing left to remove.
    void ended();
  }

  private final Env env;
  private final OpenEngine source;
  private final EngineDirectory directory;
  private final Request request;
  private final Host host;

  /// The new engine, or null until it is open.
  private @Nullable OpenEngine next;

  /// The running copy, or null.
  private @Nullable EngineCopy copying;

  /// The reason for the cancellation, or null.
  private @Nullable ConcordException canceled;

  /// Whether the copy has caught up, and writes wait for the switch.
  private boolean switching;

  /// Whether the store uses the new engine.
  private boolean moved;

  /// Whether the old engine waits for its last reader.
  private boolean awaitingReaders;

  /// Whether the old engine is discarded.
  private boolean ended;

  EngineMigration(Env env, OpenEngine source, Request request, Host host) {
    this.env = env;
    this.source = source;
    this.request = request;
    this.host = host;
    directory = new EngineDirectory(request.engine(), source.directory.number() + 1);
  }

  /// No checkpoint may be in progress.
  void begin() {
    try {
      OpenEngine.check(request.engine(), request.settings());
    } catch (ConcordException wrong) {
      host.ended();
      request.failed().accept(wrong);
      return;
    }
    var files = env.files();
    env.workers()
        .run(
            Lane.BACKGROUND,
            () -> {
              // Only the old engine can remove an incomplete checkpoint of its own.
              CheckpointJob.discard(files, source);
              return files;
            },
            env.loop(),
            _ -> write(new StoreIdentity(host.id(), source.directory, directory), this::open));
  }

  /// Passes on a commit that was written to the current engine.
  void add(WriteBatch batch) {
    if (copying != null) {
      copying.add(batch);
    }
  }

  /// Whether commits have to wait.
  boolean isStalled() {
    return switching || (copying != null && copying.isOverloaded());
  }

  /// The log after this commit must be kept.
  long logNeededFrom() {
    return copying == null ? Long.MAX_VALUE : copying.logNeededFrom();
  }

  /// Cancels the copy.
  void cancel(ConcordException reason) {
    canceled = reason;
    if (copying != null) {
      copying.stop(reason);
    }
  }

  /// Whether the store uses the new engine, and only the old one has to be removed.
  boolean hasMoved() {
    return moved;
  }

  /// Runs `then` when the old engine is removed. The next migration needs that, since the file
  /// STORE has space for two engines. Fails `request` if readers use the old engine for more than 5
  /// seconds.
  void awaitEnd(Request request, Runnable then) {
    awaitEnd(request, then, env.clock().nanos() + READER_TIMEOUT.toNanos());
  }

  private void awaitEnd(Request request, Runnable then, long until) {
    if (ended) {
      then.run();
    } else if (env.clock().nanos() - until >= 0) {
      request
          .failed()
          .accept(
              new ConcordException(
                  ErrorCode.CANCELED,
                  "the store no longer uses the engine in "
                      + env.files().describe(source.directory.path())
                      + ", but an older snapshot, cursor or transaction still reads from it: close"
                      + " it before the next migration"));
    } else {
      var _ = env.loop().after(POLL_INTERVAL, () -> awaitEnd(request, then, until));
    }
  }

  /// Whether the migration only waits for readers of the old engine.
  boolean isAwaitingReaders() {
    return awaitingReaders;
  }

  /// Closes the old engine if readers still use it.
  void release() {
    if (awaitingReaders) {
      source.engine.close();
    }
  }

  private void open() {
    if (canceled != null) {
      failed(canceled);
      return;
    }
    try {
      var opened = OpenEngine.open(env, directory, request.settings());
      next = opened;
      opened.memory.limit(source.memory.bufferLimit(), 0);
      var copy =
          new EngineCopy(
              env,
              opened,
              source.engine.view(),
              host.sequence(),
              source.engine.count(),
              request.progress(),
              this);
      copying = copy;
      opened.env.onDiskFull((noSpace, _) -> copy.diskFull(noSpace));
      copy.begin();
    } catch (ConcordException | FileException refused) {
      failed(refused);
    }
  }

  @Override
  public void caughtUp() {
    switching = true;
    Objects.requireNonNull(next).env.onDiskFull(host);
    env.reached("embedded/equal");
    host.flush(() -> write(new StoreIdentity(host.id(), directory, source.directory), this::moved));
  }

  private void moved() {
    env.reached("embedded/moved");
    switching = false;
    copying = null;
    moved = true;
    awaitingReaders = true;
    if (next != null) {
      host.moveTo(next);
    }
    source.retire(() -> env.loop().post(this::removeOld));
    request.done().run();
  }

  private void removeOld() {
    awaitingReaders = false;
    source.engine.close();
    source.env.whenIdle(this::discardOld);
  }

  private void discardOld() {
    discard(
        source.directory,
        new StoreIdentity(host.id(), directory, null),
        () -> {
          ended = true;
          host.ended();
        });
  }

  @Override
  public void failed(Throwable reason) {
    env.reached("embedded/not-moved");
    copying = null;
    switching = false;
    if (next == null) {
      discardNew(reason);
    } else {
      next.engine.close();
      next.env.whenIdle(() -> discardNew(reason));
    }
  }

  private void discardNew(Throwable reason) {
    discard(
        directory,
        new StoreIdentity(host.id(), source.directory, null),
        () -> {
          host.ended();
          request.failed().accept(describe(reason));
        });
  }

  private static Throwable describe(Throwable reason) {
    return reason instanceof FileException failed && failed.kind() == FileException.Kind.NO_SPACE
        ? new ConcordException(
            ErrorCode.NO_SPACE,
            "the disk has no space for a second copy in the other engine: "
                + failed.getMessage()
                + ". The store keeps its engine")
        : reason;
  }

  /// If there is no space to rewrite the file STORE, it keeps the name of a removed engine, which
  /// does no harm.
  private void discard(EngineDirectory left, StoreIdentity now, Runnable then) {
    var files = env.files();
    env.workers()
        .run(
            Lane.BACKGROUND,
            () -> {
              OpenEngine.discard(files, left);
              return writeUnlessFull(now);
            },
            env.loop(),
            _ -> then.run());
  }

  private void write(StoreIdentity identity, Runnable then) {
    env.workers()
        .run(
            Lane.BACKGROUND,
            () -> writeUnlessFull(identity),
            env.loop(),
            noSpace -> noSpace.ifPresentOrElse(this::failed, then));
  }

  private Optional<FileException> writeUnlessFull(StoreIdentity identity) {
    try {
      identity.write(env.files(), "");
      return Optional.empty();
    } catch (FileException failed) {
      if (failed.kind() == FileException.Kind.NO_SPACE) {
        return Optional.of(failed);
      }
      throw failed;
    }
  }
}
