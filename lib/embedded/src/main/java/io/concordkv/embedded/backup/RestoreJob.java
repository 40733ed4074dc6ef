package io.concordkv.embedded.backup;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.embedded.backup.BackupManifest.FileEntry;
import io.concordkv.embedded.backup.BackupManifest.Named;
import io.concordkv.embedded.files.CodecFile;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreIdentity.EngineDirectory;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.log.ArchivedSegment;
import io.concordkv.embedded.log.CommitHistory;
import io.concordkv.embedded.log.LogArchive;
import io.concordkv.embedded.store.OpenEngine;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Builds a store from a backup, the backups that it is based on, and optionally the log archive.
/// Every byte is compared with its digest.
///
/// The new store has an empty log and an id of its own. Its commits reuse numbers of the old store,
/// so it must not use the same archive.
public final class RestoreJob {
  public static final String LOCK = "LOCK";

  /// Files that an interrupted restore may leave.
  private static final Set<String> RESTORED_FILES =
      Set.of(
          LOCK,
          StoreLayout.ENGINE,
          CodecFile.NAME,
          CodecFile.NAME + FileSystemDirectory.UNFINISHED,
          CommitHistory.NAME,
          CommitHistory.NAME + FileSystemDirectory.UNFINISHED,
          StoreIdentity.NAME,
          StoreIdentity.NAME + FileSystemDirectory.UNFINISHED);

  private final List<Named> chain;
  private final FileSystemDirectory parent;

  /// The history of each backup of the chain.
  private final List<CommitHistory> histories;

  private final @Nullable LogArchive archive;
  private final RestoreTarget target;
  private final ProgressMeter meter;
  private final FileCopier copier;

  /// Returns the time at which a segment was archived, or 0 if it is unknown.
  private ToLongFunction<String> archivedMillis = _ -> 0;

  /// @param parent the directory of the backup and its bases
  public RestoreJob(
      FileSystemDirectory parent,
      String backup,
      @Nullable LogArchive archive,
      RestoreTarget target,
      ProgressMeter.Listener progress) {
    this.parent = parent;
    this.archive = archive;
    this.target = target;
    chain = BackupManifest.chain(parent, backup);
    histories = chain.stream().map(each -> BackupOrigin.of(parent, each).history()).toList();
    meter = new ProgressMeter(progress);
    copier = new FileCopier(meter::add);
    if (archive != null && archive.store() != newest().manifest().store()) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "the archive in "
              + archive.directory().describe()
              + " does not belong to the store of the backup "
              + backup);
    }
  }

  /// Lets a restore to a time compare the timestamps of commits with those of the archive's files.
  ///
  /// @param modifiedMillis returns the modification time for a file name, or 0 if it is unknown
  public void compareFileTimes(ToLongFunction<String> modifiedMillis) {
    archivedMillis = modifiedMillis;
  }

  private Named newest() {
    return chain.getLast();
  }

  /// The newest backup of the chain with files of an engine.
  private int contentIndex() {
    int at = chain.size() - 1;
    while (chain.get(at).manifest().kind() == BackupManifest.Kind.LOG) {
      at--;
      if (at < 0) {
        throw new CorruptionError(
            "neither " + newest().name() + " nor its bases contain the files of an engine");
      }
    }
    return at;
  }

  /// Compares all needed files with their digests, and verifies the engine and the log. Blocks.
  public void verify() {
    int content = contentIndex();
    meter.expect(2 * bytes(content, chain.size() - 1));
    var directories = new TreeMap<String, FileSystemDirectory>();
    for (var file : chain.get(content).manifest().files()) {
      var holder = directoryOf(content, file);
      FileCopier.check(holder, file, copier.digest(existing(holder, file), file.name()));
      directories.put(file.name(), holder);
    }
    verifyLogs(content + 1);
    CodecFile.verify(parent.child(newest().name()));
    BackupVerifier.verifyEngine(chain.get(content).manifest().engine(), directories, meter::add);
    var overlap = new SegmentOverlap(newest().manifest().store());
    for (var each : chain.subList(content + 1, chain.size())) {
      var files = parent.child(each.name()).child(BackupManifest.FILES);
      for (var segment : ArchivedSegment.list(files)) {
        overlap.add(files, segment);
        BackupVerifier.verifySegment(files, segment, each.manifest().store());
        meter.add(files.size(segment.name()));
      }
    }
  }

  private void verifyLogs(int from) {
    for (var each : chain.subList(from, chain.size())) {
      var files = parent.child(each.name()).child(BackupManifest.FILES);
      for (var file : each.manifest().files()) {
        FileCopier.check(files, file, copier.digest(existing(files, file), file.name()));
      }
    }
  }

  private static FileSystemDirectory existing(FileSystemDirectory directory, FileEntry file) {
    if (!directory.contains(file.name())) {
      throw new CorruptionError(
          directory.files().describe(directory.pathOf(file.name())),
          0,
          "it is missing. Use another backup");
    }
    return directory;
  }

  /// The directory with the copy of `file`, which the backup `at` of the chain lists.
  private FileSystemDirectory directoryOf(int at, FileEntry file) {
    for (int i = at; i >= 0; i--) {
      var named = chain.get(i);
      for (var each : named.manifest().files()) {
        if (each.own() && each.name().equals(file.name()) && each.sameContent(file)) {
          return parent.child(named.name()).child(BackupManifest.FILES);
        }
      }
    }
    throw new CorruptionError(
        "the backup " + newest().name() + " and its bases lack the file " + file.name());
  }

  /// Builds the store at the root of the files of `env`, on its loop. Calls `done` when it is
  /// durable. On an exception, the files do not open as a store. Blocks, except for the last step.
  public void run(Env env, Consumer<RestoreResult> done) {
    int content = contentIndex();
    var manifest = chain.get(content).manifest();
    expect(content);
    verifyLogs(content + 1);
    var codecs = new RestoredCodecs(parent, newest());
    var directory = new EngineDirectory(manifest.engine(), 0);
    var target = new FileSystemDirectory(env.files(), directory.path());
    target.create();
    for (var file : manifest.files()) {
      var holder = directoryOf(content, file);
      FileCopier.check(holder, file, copier.copy(existing(holder, file), target, file.name()));
    }
    target.sync();
    var current = OpenEngine.open(env, directory, manifest.settings());
    @Nullable RestoreResult restored = null;
    try {
      restored = replay(current, codecs, content, env.clock().wall().toEpochMilli());
    } finally {
      if (restored == null) {
        current.engine.close();
      }
    }
    var result = restored;
    long commit = current.engine.mark();
    current.flushNow(() -> {
      current.engine.close();
      var store = StoreIdentity.openOrCreate(env, "", directory.engine());
      var root = new FileSystemDirectory(env.files(), "");
      codecs.write(root, store.id());
      CommitHistory.recordCommit(root, store.id(), commit);
      done.accept(result);
    });
  }

  /// The engine is copied once. The log is verified and then replayed, so it counts twice.
  private void expect(int content) {
    meter.expect(bytes(content, content) + 2 * bytes(content + 1, chain.size() - 1));
    if (archive != null) {
      archive.segments().forEach(segment -> meter.expect(archive.directory().size(segment.name())));
    }
  }

  /// The size of the files in a part of the chain.
  private long bytes(int from, int to) {
    return chain.subList(from, to + 1).stream()
        .flatMap(each -> each.manifest().files().stream())
        .mapToLong(FileEntry::length)
        .sum();
  }

  private RestoreResult replay(
      OpenEngine current, RestoredCodecs codecs, int content, long nowMillis) {
    var manifest = chain.get(content).manifest();
    var replay =
        new LogReplay(
            current.engine, codecs, target, manifest.store(), histories.get(content), nowMillis);
    replay.begin(chain.get(content).name(), Instant.ofEpochMilli(manifest.time()));
    for (int i = content + 1; i < chain.size(); i++) {
      var files = parent.child(chain.get(i).name()).child(BackupManifest.FILES);
      long savedMillis = chain.get(i).manifest().time();
      add(replay, files, ArchivedSegment.list(files), histories.get(i), _ -> savedMillis);
    }
    if (archive != null) {
      add(replay, archive.directory(), archive.segments(), archive.history(), archivedMillis);
    }
    replay.end();
    return replay.restored(current.directory.engine());
  }

  private void add(
      LogReplay replay,
      FileSystemDirectory files,
      List<ArchivedSegment> segments,
      CommitHistory history,
      ToLongFunction<String> writtenMillis) {
    for (var segment : segments) {
      replay.add(files, segment, history, writtenMillis.applyAsLong(segment.name()));
      meter.add(files.size(segment.name()));
    }
  }

  /// Removes the files of an interrupted restore.
  public static void clear(FileSystemDirectory directory) {
    var names = directory.files().list("");
    if (!RESTORED_FILES.containsAll(names)) {
      throw new FileException(
          FileException.Kind.EXISTS,
          "restore with the temporary directory",
          directory.describe(),
          null);
    }
    for (var name : names) {
      if (name.equals(StoreLayout.ENGINE)) {
        directory.child(name).deleteAll();
      } else if (!name.equals(LOCK)) {
        directory.deleteFile(name);
      }
    }
  }
}
