package io.concordkv.base.cipher;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.base.real.EncryptedNames;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Encrypts the files that an open store wrote before it had keys. Without it, an old table would
/// stay plain until a compaction, which may never come.
///
/// A pass visits all directories, and rewrites one file at a time ([PlainFileRewrite]). The store
/// may rename files meanwhile, so passes repeat until one finds no plain file. A failure, such as a
/// full disk, never stops the store: the next pass then begins a minute later.
///
/// One worker at a time runs the steps.
public final class BackgroundEncryption {
  private static final Duration RETRY = Duration.ofMinutes(1);

  private final Env env;
  private final EncryptedFileSystem files;
  private final FileSystem raw;
  private final Predicate<String> includes;
  private final Consumer<Pass> observer;

  /// The paths that this pass has yet to visit, as they are on disk.
  private final ArrayDeque<String> paths = new ArrayDeque<>();

  /// The rewrite of the first path; null between files.
  private @Nullable PlainFileRewrite rewrite;

  /// The plain files that the running pass has found.
  private int plainFiles;

  /// The last error of the running pass, or null.
  private @Nullable FileException failure;

  /// The result of a pass.
  ///
  /// @param plainFiles the number of plain files that it found; 0 in the last pass
  /// @param failure the reason why one of them is still plain
  public record Pass(int plainFiles, @Nullable FileException failure) {}

  private BackgroundEncryption(
      Env env, EncryptedFileSystem files, Predicate<String> includes, Consumer<Pass> observer) {
    this.env = env;
    this.files = files;
    raw = files.raw();
    this.includes = includes;
    this.observer = observer;
  }

  /// Starts the work if the files of `env` are encrypted. The store must be locked, and must use
  /// its files only through `env`.
  ///
  /// @param includes selects the names in the top directory
  /// @param observer receives the result of each pass, on the loop
  public static void start(Env env, Predicate<String> includes, Consumer<Pass> observer) {
    if (env.files() instanceof EncryptedFileSystem files) {
      new BackgroundEncryption(env, files, includes, observer).beginPass();
    }
  }

  private void beginPass() {
    plainFiles = 0;
    failure = null;
    paths.add("");
    env.workers().runSteps(Lane.BACKGROUND, this::step, env.loop(), this::endPass);
  }

  private void endPass(Pass pass) {
    observer.accept(pass);
    if (pass.failure != null) {
      var _ = env.loop().after(RETRY, this::beginPass);
    } else if (pass.plainFiles > 0) {
      beginPass();
    }
  }

  private Optional<Pass> step() {
    if (paths.isEmpty()) {
      return Optional.of(new Pass(plainFiles, failure));
    }
    var path = paths.remove();
    try {
      if (!visit(path)) {
        paths.addFirst(path);
      }
    } catch (FileException failed) {
      // The store may delete any file or directory.
      if (failed.kind() != FileException.Kind.NOT_FOUND) {
        failure = failed;
      }
      try {
        endRewrite();
      } catch (FileException _) {
        // The next pass deletes the incomplete copy.
      }
    }
    return Optional.empty();
  }

  /// Does one step for `path`. Returns whether it needs no more.
  private boolean visit(String path) {
    if (rewrite != null) {
      if (rewrite.step()) {
        endRewrite();
        return PlainFileRewrite.tryDeleteRemainder(files, path);
      }
      return false;
    }
    if (KeyUsage.isDirectory(raw, path)) {
      enter(path);
      return true;
    }
    long bytes = raw.size(path);
    plainFiles++;
    if (raw.exists(EncryptedFileSystem.sealed(path))) {
      return PlainFileRewrite.tryDeleteRemainder(files, path);
    }
    // The store needs the free space more.
    if (raw.usableSpace() < 2 * bytes) {
      throw new FileException(FileException.Kind.NO_SPACE, "encrypt", raw.describe(path), null);
    }
    rewrite = new PlainFileRewrite(files, path);
    return false;
  }

  private void enter(String directory) {
    for (var name : raw.list(directory)) {
      var path = directory.isEmpty() ? name : directory + "/" + name;
      boolean isEncrypted =
          name.endsWith(EncryptedNames.SUFFIX) || name.endsWith(EncryptedFileSystem.UNFINISHED);
      if (name.equals(PlainFileRewrite.COPY)) {
        raw.delete(path);
      } else if (!isEncrypted
          && (directory.isEmpty() ? includes.test(name) : !name.equals("lost+found"))) {
        paths.add(path);
      }
    }
  }

  private void endRewrite() {
    var ended = rewrite;
    rewrite = null;
    if (ended != null) {
      ended.close();
    }
  }
}
