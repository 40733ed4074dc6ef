package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.env.FileException;
import io.concordkv.base.real.RealEnv;
import io.concordkv.embedded.access.LoopCalls;
import io.concordkv.embedded.backup.BackupLocation;
import io.concordkv.embedded.backup.BackupManifest;
import io.concordkv.embedded.backup.BackupSequence;
import io.concordkv.embedded.backup.RestoreJob;
import io.concordkv.embedded.backup.RestoreResult;
import io.concordkv.embedded.backup.RestoreTarget;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.log.ArchiveLocation;
import io.concordkv.embedded.log.LogArchive;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Lists, verifies and restores the backups made by [ConcordDb#backup]. No store has to be open.
///
/// A backup is a directory. One that is based on another needs that directory beside it, under the
/// same name, and so on. Together, the directories can be copied elsewhere by any tool.
public final class Backups {
  private Backups() {}

  /// The engine of the store in `directory`, open or not.
  public static String engineOf(Path directory) {
    requireNonNull(directory, "directory");
    return StoreIdentity.read(RealEnv.filesIn(directory), StoreIdentity.NAME).current().engine();
  }

  /// Throws if `directory` is a backup, or among the files of another store.
  static void checkPlaceOfStore(Path directory) {
    StoreLayout.checkOutsideStores(directory);
    if (Files.isRegularFile(directory.resolve(BackupManifest.NAME))
        && !Files.exists(directory.resolve(StoreIdentity.NAME))) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          directory + " is a backup: restore it to a new directory, and open that one");
    }
  }

  /// The directory to which the store in `directory` archives its log, or did when it was last
  /// open.
  public static Optional<Path> archiveOf(Path directory) {
    requireNonNull(directory, "directory");
    return Optional.ofNullable(
            ArchiveLocation.recordedIn(new FileSystemDirectory(RealEnv.filesIn(directory), "")))
        .map(Path::of);
  }

  /// A backup, or the remains of one.
  ///
  /// @param problem why it cannot be used; empty if no problem is known
  public record Entry(String name, Optional<BackupInfo> info, String problem) {}

  /// The backups in `parent`, oldest first, then the incomplete ones. Does not read the backed-up
  /// files; [#verify] does.
  public static List<Entry> list(Path parent) {
    requireNonNull(parent, "parent");
    if (!Files.isDirectory(parent)) {
      throw new FileException(FileException.Kind.NOT_FOUND, "list", parent.toString(), null);
    }
    var directory = FileSystemDirectory.of(parent);
    var entries = new ArrayList<Entry>();
    for (var name : directory.files().list("")) {
      var backup = directory.child(name);
      if (backup.contains(BackupManifest.NAME)) {
        entries.add(entry(directory, name));
      } else if (backup.contains(BackupManifest.NAME + FileSystemDirectory.UNFINISHED)) {
        entries.add(new Entry(name, Optional.empty(), "it was never completed"));
      }
    }
    entries.sort(
        Comparator.comparing(
            entry -> entry.info().map(info -> info.time().toEpochMilli()).orElse(Long.MAX_VALUE)));
    var names = BackupSequence.order(directory, entries.stream().map(Entry::name).toList());
    entries.sort(Comparator.comparingInt(entry -> names.indexOf(entry.name())));
    return entries;
  }

  private static Entry entry(FileSystemDirectory parent, String name) {
    try {
      var info = info(name, BackupManifest.read(parent, name));
      try {
        var _ = BackupManifest.chain(parent, name);
      } catch (ConcordException | CorruptionError broken) {
        return new Entry(name, Optional.of(info), String.valueOf(broken.getMessage()));
      }
      return new Entry(name, Optional.of(info), "");
    } catch (CorruptionError damaged) {
      return new Entry(name, Optional.empty(), String.valueOf(damaged.getMessage()));
    }
  }

  /// The description of the backup `name`.
  static BackupInfo info(String name, BackupManifest manifest) {
    var kind =
        switch (manifest.kind()) {
          case FULL -> BackupInfo.Kind.FULL;
          case FILES -> BackupInfo.Kind.FILES;
          case LOG -> BackupInfo.Kind.LOG;
        };
    return new BackupInfo(
        name,
        kind,
        manifest.engine(),
        manifest.from(),
        manifest.to(),
        Instant.ofEpochMilli(manifest.time()),
        manifest.ownBytes(),
        Optional.ofNullable(manifest.base()).map(BackupManifest.Base::name));
  }

  static RestoreTarget target(Until until) {
    return switch (until) {
      case Until.Newest _ -> RestoreTarget.LATEST;
      case Until.Commit(var number) -> RestoreTarget.commit(number);
      case Until.Time(var instant) -> RestoreTarget.time(instant);
    };
  }

  static Restored restored(RestoreResult result) {
    return new Restored(result.engine(), result.commit(), result.time(), result.atEnd());
  }

  /// Verifies the backup and the needed parts of its bases. First it compares every byte with the
  /// digests in the manifests. Then the engine checks its files, as [Verification] does, since an
  /// exact copy of a damaged store is no good backup. So all files are read twice. Throws a
  /// [CorruptionError] for damage.
  public static BackupInfo verify(Path backup) {
    var at = BackupLocation.of(backup);
    new RestoreJob(at.parent(), at.name(), null, RestoreTarget.LATEST, (_, _) -> {}).verify();
    return info(at.name(), BackupManifest.read(at.parent(), at.name()));
  }

  /// Creates a store in the new directory `target` with the whole content of the backup.
  public static Restored restore(Path backup, Path target) {
    return restore(backup, target, null, Until.NEWEST, _ -> {});
  }

  /// Creates a store in the new directory `target` from the backup and the log archive, up to
  /// `until`. `target` appears when the store is complete.
  ///
  /// The result is a different store than the original: it needs another archive directory, and a
  /// full backup before its first incremental one.
  ///
  /// Throws a [CorruptionError] if the backup is damaged or incomplete, if a base is missing, or if
  /// commits are missing in between. Throws a [ConcordException] if `until` cannot be reached,
  /// since the backup is newer or the log ends before, or if a wrong clock makes its time doubtful.
  ///
  /// @param archive the log archive; null for none
  /// @param progress receives updates in another thread
  public static Restored restore(
      Path backup,
      Path target,
      @Nullable Path archive,
      Until until,
      Consumer<BackupProgress> progress) {
    requireNonNull(until, "until");
    requireNonNull(progress, "progress");
    var from = BackupLocation.of(backup);
    var to = BackupLocation.of(target);
    StoreLayout.checkOutsideStores(target);
    var unfinished = target.resolveSibling(to.name() + FileSystemDirectory.UNFINISHED);
    Encryption.checkCopy(Path.of(from.parent().describe()), unfinished);
    if (archive != null) {
      Encryption.checkCopy(archive, unfinished);
    }
    if (Files.exists(target)) {
      throw new FileException(FileException.Kind.EXISTS, "restore to", target.toString(), null);
    }
    if (archive != null && !Files.isDirectory(archive)) {
      throw new FileException(
          FileException.Kind.NOT_FOUND, "read the archive", archive.toString(), null);
    }
    var restore =
        new RestoreJob(
            from.parent(),
            from.name(),
            archive == null ? null : LogArchive.of(FileSystemDirectory.of(archive)),
            target(until),
            BackupProgress.to(progress));
    if (archive != null) {
      restore.compareFileTimes(name -> archive.resolve(name).toFile().lastModified());
    }
    return restore(restore, unfinished, target);
  }

  /// Restores to `unfinished` and renames that to `target`. The lock moves with the directory.
  private static Restored restore(RestoreJob restore, Path unfinished, Path target) {
    var calls = new LoopCalls();
    var env =
        RealEnv.open(
            unfinished, "concord-restore", escaped -> calls.stop(StoppedException.failed(escaped)));
    var directory = new FileSystemDirectory(env.files(), "");
    try (var _ = env.files().lock(RestoreJob.LOCK)) {
      boolean done = false;
      try {
        RestoreJob.clear(directory);
        RestoreResult restored =
            calls.call(
                env.loop(),
                answer -> {
                  try {
                    restore.run(env, answer::complete);
                  } catch (RuntimeException | Error failed) {
                    answer.completeExceptionally(failed);
                  }
                });
        env.close();
        FileSystemDirectory.move(unfinished, target, "move the restored store to");
        done = true;
        return restored(restored);
      } finally {
        env.close();
        if (!done && directory.exists()) {
          RestoreJob.clear(directory);
          directory.deleteFile(RestoreJob.LOCK);
          directory.files().delete("");
        }
      }
    } catch (RuntimeException failed) {
      throw failed;
    } catch (Exception failed) {
      throw new FileException(FileException.Kind.FAILED, "unlock", RestoreJob.LOCK, failed);
    }
  }

  /// Removes the segments of the archive that no restore of that backup or a newer one needs.
  /// Returns their number.
  public static int prune(Path archive, Path backup) {
    requireNonNull(archive, "archive");
    var at = BackupLocation.of(backup);
    return BackupManifest.prune(
        LogArchive.of(FileSystemDirectory.of(archive)), at.parent(), at.name());
  }
}
