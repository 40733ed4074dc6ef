package io.concordkv.storage.engine.jsonfile;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.checkpoint.UnfinishedCopy;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;

/// The file of an engine. Both the loop and a worker may save it; a lock serializes them. A save
/// with an older content than the file does nothing.
final class JsonFile {
  private static final String NAME = "engine.json";
  private static final String UNFINISHED = "engine.json.new";

  private static final int MAX_BYTES = 1 << 30;

  private final FileSystem files;
  private final String directory;
  private final ReentrantLock lock = new ReentrantLock();

  /// The sequence number of the content in the file. An older content never replaces it.
  private long saved;

  JsonFile(FileSystem files, String directory) {
    this.files = files;
    this.directory = directory;
  }

  boolean exists() {
    return files.exists(path());
  }

  String path() {
    return directory + "/" + NAME;
  }

  Bytes read() {
    try (var file = files.open(path(), FileSystem.Mode.READ)) {
      if (file.size() > MAX_BYTES) {
        throw new CorruptionError(path(), 0, "no store is so large: " + file.size() + " bytes");
      }
      var buffer = ByteBuffer.allocate((int) file.size());
      file.read(0, buffer);
      return Bytes.wrap(buffer.array(), 0, buffer.position());
    }
  }

  /// Replaces the file by the pairs of `view`, durably and atomically. `sequence` rises from one
  /// content to the next. Blocks. Returns the size of the file, or 0 if the file was newer. On a
  /// full disk it throws the error and changes nothing.
  long save(View view, long sequence, long mark) {
    lock.lock();
    try {
      if (sequence <= saved) {
        return 0;
      }
      var content = JsonWriter.write(view, mark);
      var unfinished = directory + "/" + UNFINISHED;
      try (var file = files.open(unfinished, FileSystem.Mode.WRITE)) {
        file.truncate(0);
        file.write(0, content.toByteBuffer());
        file.sync();
      } catch (FileException failed) {
        if (failed.kind() == FileException.Kind.NO_SPACE && files.exists(unfinished)) {
          files.delete(unfinished);
        }
        throw failed;
      }
      files.rename(unfinished, path());
      files.syncDirectory(directory);
      saved = sequence;
      return content.length();
    } finally {
      lock.unlock();
    }
  }

  /// Saves the pairs of `view` in the new directory `directory`. Blocks. Returns the file error
  /// that stopped it; the directory is removed then.
  static Optional<FileException> copy(FileSystem files, String directory, View view, long mark) {
    try {
      files.createDirectories(directory);
      new JsonFile(files, directory).save(view, 1, mark);
      return Optional.empty();
    } catch (FileException failed) {
      UnfinishedCopy.remove(files, directory, failed);
      return Optional.of(failed);
    }
  }

  /// Waits for the current save and prevents later ones.
  void close() {
    lock.lock();
    try {
      saved = Long.MAX_VALUE;
    } finally {
      lock.unlock();
    }
  }

  static void destroy(FileSystem files, String directory) {
    for (var name : files.list(directory)) {
      if (name.equals(NAME) || name.equals(UNFINISHED)) {
        files.delete(directory + "/" + name);
      }
    }
    files.syncDirectory(directory);
  }
}
