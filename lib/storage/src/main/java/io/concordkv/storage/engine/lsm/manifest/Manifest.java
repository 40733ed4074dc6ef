package io.concordkv.storage.engine.lsm.manifest;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// The log of the engine's tables. Calls block, so they run while a store opens or closes, or by
/// workers. A lock admits one at a time.
///
/// Each edit is durable before [#append(Edit)] returns. A confirmation record follows it. So a
/// damaged edit can be told from one that a power cut tore off: a torn edit was never confirmed.
/// When the file is much larger than its content needs, a new one replaces it by an atomic rename
/// of `CURRENT`.
public final class Manifest implements AutoCloseable {
  /// The id of the tree with all pairs of an engine.
  public static final long MAIN_TREE = 0;

  /// Smaller files are not replaced.
  private static final long REWRITE_BYTES = 4096;

  private static final int REWRITE_FACTOR = 8;

  /// A start reads the whole file, which is large with long keys. So it grows by at most this, or
  /// by half.
  private static final long MAX_GROWTH_BYTES = 4 << 20;

  private final ReentrantLock lock = new ReentrantLock();
  private final FileSystem files;
  private final String directory;
  private final TreeMap<Long, TreeState> trees;

  /// The number of the current manifest file.
  private long number;

  /// The lowest file number that no edit has used.
  private long nextFile;

  /// Whether this process has written the file. A deferred manifest begins without that.
  private volatile boolean begun;

  /// Whether the file stays open between edits.
  private boolean keptOpen = true;

  /// The open manifest file, or null.
  private @Nullable StoredFile file;

  /// Written under the lock, which is held while the disk works.
  private volatile long size;

  /// The size at which a new file with a summary replaces the edits.
  private long rewriteAt;

  private boolean closed;

  /// Applied in memory but not written, because the disk was full.
  private @Nullable ManifestEdit unwritten;

  private Manifest(
      FileSystem files, String directory, long number, Map<Long, TreeState> trees, long next) {
    this.files = files;
    this.directory = directory;
    this.trees = new TreeMap<>(trees);
    this.nextFile = next;
    this.number = number;
  }

  /// Opens the manifest in `directory`, or creates one.
  ///
  /// The content is always rewritten and made durable first: after a crash of the process alone,
  /// readable bytes may not be on the medium yet.
  public static Manifest open(FileSystem files, String directory) {
    files.syncDirectory(directory);
    var manifest = read(files, directory, files.list(directory));
    manifest.replace();
    return manifest;
  }

  /// Opens the manifest in a process with thousands of engines, most of which get no table for a
  /// long time. Writes nothing if the content is certainly durable, or if there is none; then not
  /// even the directory has to exist. Call [#begin()] before any file is created in the directory.
  /// The file is open only during an edit.
  public static Manifest openDeferred(FileSystem files, String directory) {
    var manifest = readDeferred(files, directory);
    manifest.keptOpen = false;
    manifest.release();
    return manifest;
  }

  private static Manifest readDeferred(FileSystem files, String directory) {
    if (!files.exists(directory)) {
      return new Manifest(files, directory, 0, Collections.emptySortedMap(), 1);
    }
    var names = files.list(directory);
    // After an interrupted change of `CURRENT`, an older or newer manifest is left.
    boolean clean = names.stream().filter(ManifestFile::isManifest).count() <= 1;
    if (!clean || !names.contains(CurrentFile.NAME)) {
      return open(files, directory);
    }
    var manifest = read(files, directory, names);
    if (ManifestFile.isConfirmed(files, directory, manifest.number)) {
      manifest.size = files.size(ManifestFile.path(directory, manifest.number));
    } else {
      manifest.replace();
    }
    return manifest;
  }

  /// The content of the valid manifest, not yet written again.
  private static Manifest read(FileSystem files, String directory, List<String> names) {
    var trees = new TreeMap<Long, TreeState>();
    if (!names.contains(CurrentFile.NAME)) {
      refuseTablesAlone(directory, names);
      deleteOthers(files, directory, 0);
      return new Manifest(files, directory, 0, trees, 1);
    }
    long number = CurrentFile.read(files, directory);
    deleteOthers(files, directory, number);
    long nextFile = 1;
    for (var edit : ManifestFile.read(files, directory, number)) {
      apply(edit, trees.computeIfAbsent(edit.tree(), _ -> new TreeState()), directory, number);
      nextFile = next(nextFile, edit);
    }
    return new Manifest(files, directory, number, trees, nextFile);
  }

  /// Reads `tree` without writing anything.
  public static TreeState look(FileSystem files, String directory, long tree) {
    var state = new TreeState();
    var _ = read(files, directory, tree, state);
    return state;
  }

  /// One edit with the whole content of `tree` in the manifest of `directory`. Only reads.
  public static ManifestEdit summary(FileSystem files, String directory, long tree) {
    var state = new TreeState();
    long nextFile = read(files, directory, tree, state);
    return state.summary(tree, nextFile);
  }

  /// Applies all edits of `tree` to `state`. Returns the lowest file id that was never assigned.
  private static long read(FileSystem files, String directory, long tree, TreeState state) {
    long nextFile = 1;
    if (files.exists(directory + "/" + CurrentFile.NAME)) {
      long number = CurrentFile.read(files, directory);
      for (var edit : ManifestFile.read(files, directory, number)) {
        nextFile = next(nextFile, edit);
        if (edit.tree() == tree) {
          apply(edit, state, directory, number);
        }
      }
    } else {
      refuseTablesAlone(directory, files.list(directory));
    }
    return nextFile;
  }

  /// Applies a record from the file to `state`.
  private static void apply(ManifestEdit edit, TreeState state, String directory, long number) {
    var refusal = state.apply(edit);
    if (refusal != null) {
      throw ManifestFile.damaged(ManifestFile.path(directory, number), 0, refusal);
    }
  }

  /// Replaced content brings the file ids of its sender, which may be lower.
  private static long next(long known, ManifestEdit edit) {
    return edit.replaced() ? edit.nextFile() : Math.max(known, edit.nextFile());
  }

  /// The state of `tree`.
  public TreeState state(long tree) {
    return trees.computeIfAbsent(tree, _ -> new TreeState());
  }

  /// The lowest id that no table ever had.
  public long nextFile() {
    return nextFile;
  }

  /// Writes a deferred manifest. Any thread may call it.
  public void begin() {
    if (!begun) {
      lock.lock();
      try {
        if (!begun && !closed) {
          replace();
          release();
        }
      } finally {
        lock.unlock();
      }
    }
  }

  /// Makes `edit` durable. Does nothing after [#close()].
  ///
  /// If the disk is full it throws. The caller must repeat the same edit before any other, because
  /// it may be durable already.
  public void append(ManifestEdit edit) {
    lock.lock();
    try {
      if (closed) {
        return;
      }
      if (!edit.equals(unwritten)) {
        Check.that(unwritten == null, "an edit follows the one before it");
        var refusal = state(edit.tree()).apply(edit);
        Check.that(refusal == null, String.valueOf(refusal));
        nextFile = next(nextFile, edit);
        unwritten = edit;
      }
      if (!begun || size >= rewriteAt) {
        replace();
      } else {
        var current =
            file == null
                ? files.open(ManifestFile.path(directory, number), FileSystem.Mode.WRITE)
                : file;
        file = current;
        long end = size + write(current, size, ManifestFile.edit(edit, number, size));
        current.sync();
        size = end + write(current, end, ManifestFile.confirmation(number, end));
        if (!keptOpen) {
          // The next edit opens the file again, and an encrypted file takes its content as synced.
          current.sync();
        }
      }
      release();
      unwritten = null;
    } finally {
      lock.unlock();
    }
  }

  private void release() {
    if (!keptOpen && file != null) {
      file.close();
      file = null;
    }
  }

  private void replace() {
    var old = file;
    if (!begun) {
      files.createDirectories(directory);
    }
    number++;
    try {
      file = rewrite();
    } catch (FileException failed) {
      number--;
      throw failed;
    }
    begun = true;
    if (old != null) {
      old.close();
    }
    if (number > 1) {
      files.delete(ManifestFile.path(directory, number - 1));
    }
  }

  /// The size of the file in bytes. Does not block.
  public long bytes() {
    return size;
  }

  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      var current = file;
      if (current != null) {
        current.close();
      }
    } finally {
      lock.unlock();
    }
  }

  /// Writes the entire content to a new file and makes `CURRENT` name it.
  private StoredFile rewrite() {
    var path = ManifestFile.path(directory, number);
    var fresh = files.open(path, FileSystem.Mode.CREATE);
    try {
      long end = write(fresh, 0, ManifestFile.header(number));
      for (var tree : trees.entrySet()) {
        var summary = tree.getValue().summary(tree.getKey(), nextFile);
        end += write(fresh, end, ManifestFile.edit(summary, number, end));
      }
      end += write(fresh, end, ManifestFile.confirmation(number, end));
      fresh.sync();
      files.syncDirectory(directory);
      CurrentFile.write(files, directory, number);
      size = end;
      long most = size + Math.max(MAX_GROWTH_BYTES, size / 2);
      rewriteAt = Math.clamp(REWRITE_FACTOR * size, REWRITE_BYTES, most);
      return fresh;
    } catch (FileException failed) {
      fresh.close();
      if (failed.kind() == FileException.Kind.NO_SPACE) {
        files.delete(path); // nothing points to it
      }
      throw failed;
    }
  }

  private static void refuseTablesAlone(String directory, List<String> names) {
    if (names.stream().anyMatch(name -> name.endsWith(".sst"))) {
      throw new CorruptionError(
          directory + "/" + CurrentFile.NAME,
          0,
          "it is missing although there are tables" + CorruptionError.ADVICE);
    }
  }

  private static long write(StoredFile file, long position, Bytes bytes) {
    file.write(position, bytes.toByteBuffer());
    return bytes.length();
  }

  private static void deleteOthers(FileSystem files, String directory, long number) {
    for (var name : files.list(directory)) {
      if ((ManifestFile.isManifest(name) && !name.equals(ManifestFile.name(number)))
          || name.equals(CurrentFile.TEMPORARY)) {
        files.delete(directory + "/" + name);
      }
    }
  }
}
