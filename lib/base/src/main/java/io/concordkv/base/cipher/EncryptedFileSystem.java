package io.concordkv.base.cipher;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import io.concordkv.base.real.EncryptedNames;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A file system that encrypts the content of every file that it writes; see
/// `docs/formats/encryption.md`.
///
/// An encrypted file has a suffix in its name, so no content decides how a file is read. Files
/// without the suffix are older than the encryption. They stay readable, and are encrypted when
/// they are opened for writing. So are files of an older key. If a file has both names, the
/// encrypted one counts, and the other one is a remainder of its replacement.
///
/// [BackgroundEncryption] replaces the remaining plain files while their store is open.
///
/// Names, sizes and lock files are not encrypted.
public final class EncryptedFileSystem implements FileSystem {
  /// The name of a copy that is not complete. Only this class sees such files.
  static final String UNFINISHED = EncryptedNames.SUFFIX + "-new";

  private static final int COPY_BYTES = 1 << 20;

  private final FileSystem files;
  private final KeyRing keys;
  private final IntFunction<byte[]> entropy;
  private final CipherPool ciphers = new CipherPool();

  /// Each operation that depends on the form of a file shares this lock. [#tryExclusively] changes
  /// that form, and never waits for the lock, so that it delays no operation behind a slow one.
  private final ReentrantReadWriteLock forms = new ReentrantReadWriteLock();

  /// The plain files that are open for reading.
  private final Set<PlainFile> plainReaders = ConcurrentHashMap.newKeySet();

  /// @param entropy draws unpredictable bytes, in any thread
  public EncryptedFileSystem(FileSystem files, KeyRing keys, IntFunction<byte[]> entropy) {
    this.files = files;
    this.keys = keys;
    this.entropy = entropy;
  }

  @Override
  public boolean encrypts() {
    return true;
  }

  /// Throws if a file in or below `directory` needs a key that is missing. So a store is refused
  /// before anything in it changes.
  public void requireKeys(String directory) {
    KeyUsage.of(files, directory)
        .forEach((id, count) -> {
          if (!id.equals(KeyUsage.PLAIN)
              && !id.equals(KeyUsage.UNREADABLE)
              && keys.find(id) == null) {
            throw FileHeader.missingKey(id, keys, files.describe(count.example()), count.files());
          }
        });
  }

  /// Encrypts all plain files, and those of older keys, in and below `directory` with the newest
  /// key. No store there may be open. Returns their number.
  ///
  /// @param locks names of lock files, which stay plain
  public int renew(String directory, List<String> locks) {
    return changeEach(
        directory,
        locks,
        path -> {
          boolean changes = !isSealed(path) || isOld(path);
          if (changes) {
            encryptAgain(path);
          }
          return changes;
        });
  }

  /// Makes all files in and below `directory` plain. No store there may be open. Returns the number
  /// of files that were encrypted. A repetition continues after a crash.
  ///
  /// @param locks names of lock files, which are plain already
  public int decrypt(String directory, List<String> locks) {
    return changeEach(
        directory,
        locks,
        path -> {
          boolean changes = isSealed(path);
          if (changes) {
            decryptFile(path);
          }
          return changes;
        });
  }

  /// Applies `change` to all files in and below `directory`. Returns how often it was true.
  private int changeEach(String directory, List<String> locks, Predicate<String> change) {
    int changed = 0;
    for (var name : list(directory)) {
      var path = directory.isEmpty() ? name : directory + "/" + name;
      if (locks.contains(name)) {
        continue;
      }
      if (!isSealed(path) && KeyUsage.isDirectory(files, path)) {
        changed += changeEach(path, locks, change);
      } else if (change.test(path)) {
        changed++;
      }
    }
    return changed;
  }

  private <T extends @Nullable Object> T shared(Supplier<T> operation) {
    forms.readLock().lock();
    try {
      return operation.get();
    } finally {
      forms.readLock().unlock();
    }
  }

  private void runShared(Runnable operation) {
    var _ =
        shared(() -> {
          operation.run();
          return true;
        });
  }

  /// Runs `change` unless another operation is in progress. Returns whether it ran.
  boolean tryExclusively(Runnable change) {
    if (!forms.writeLock().tryLock()) {
      return false;
    }
    try {
      change.run();
      return true;
    } finally {
      forms.writeLock().unlock();
    }
  }

  /// The files as they are on disk.
  FileSystem raw() {
    return files;
  }

  /// Creates the encrypted file `name` for the content of `path`.
  StoredFile createCopy(String path, String name) {
    return opened(path, name, Mode.CREATE);
  }

  /// Moves the readers of the plain file with this identity to its encrypted copy, so that the
  /// plain file takes no more space after its deletion.
  void moveReaders(String path, String identity) {
    for (var reader : List.copyOf(plainReaders)) {
      if (reader.reads(path, identity)) {
        reader.switchTo(opened(path, sealed(path), Mode.READ));
        plainReaders.remove(reader);
      }
    }
  }

  private StoredFile openPlain(String path) {
    var file =
        new PlainFile(files.open(path, Mode.READ), files.identity(path), plainReaders::remove);
    plainReaders.add(file);
    return file;
  }

  KeyRing keys() {
    return keys;
  }

  CipherPool ciphers() {
    return ciphers;
  }

  byte[] entropy(int bytes) {
    return entropy.apply(bytes);
  }

  FileHeader.Opened newHeader(boolean reused) {
    return FileHeader.create(keys.newest(), reused, entropy);
  }

  static String sealed(String path) {
    return path + EncryptedNames.SUFFIX;
  }

  private boolean isSealed(String path) {
    return files.exists(sealed(path));
  }

  static String parent(String path) {
    int slash = path.lastIndexOf('/');
    return slash < 0 ? "" : path.substring(0, slash);
  }

  @Override
  public StoredFile open(String path, Mode mode) {
    return shared(() -> openInItsForm(path, mode));
  }

  private StoredFile openInItsForm(String path, Mode mode) {
    return switch (mode) {
      case READ -> isSealed(path) ? opened(path, sealed(path), Mode.READ) : openPlain(path);
      case CREATE -> {
        if (files.exists(path)) {
          throw new FileException(FileException.Kind.EXISTS, "create", path, null);
        }
        yield opened(path, sealed(path), Mode.CREATE);
      }
      case WRITE -> {
        if (isSealed(path) ? isOld(path) : files.exists(path)) {
          encryptAgain(path);
        }
        yield opened(path, sealed(path), Mode.WRITE);
      }
    };
  }

  private EncryptedFile opened(String path, String name, Mode mode) {
    var stored = files.open(name, mode);
    boolean opened = false;
    try {
      var file = new EncryptedFile(path, stored, this, mode != Mode.READ);
      opened = true;
      return file;
    } finally {
      if (!opened) {
        stored.close();
      }
    }
  }

  private boolean isOld(String path) {
    try (var stored = files.open(sealed(path), Mode.READ)) {
      var header = stored.size() == 0 ? null : FileHeader.read(stored);
      return header != null && !header.keyId().equals(keys.newest().id());
    }
  }

  /// Replaces a plain file, or one of an older key, by a copy with the newest key.
  private void encryptAgain(String path) {
    var unfinished = path + UNFINISHED;
    if (files.exists(unfinished)) {
      files.delete(unfinished);
    }
    copy(path, unfinished);
    files.rename(unfinished, sealed(path));
    files.syncDirectory(parent(path));
    deletePlain(path);
  }

  /// Replaces an encrypted file by a plain copy. While both exist, the encrypted one counts.
  private void decryptFile(String path) {
    var unfinished = path + UNFINISHED;
    if (files.exists(unfinished)) {
      files.delete(unfinished);
    }
    copy(path, unfinished, () -> files.open(unfinished, Mode.CREATE));
    files.rename(unfinished, path);
    files.syncDirectory(parent(path));
    files.delete(sealed(path));
    files.syncDirectory(parent(path));
  }

  /// Writes the content of `path`, encrypted and durably, to the new file `name`.
  private void copy(String path, String name) {
    copy(path, name, () -> opened(path, name, Mode.CREATE));
  }

  /// Writes the content of `path` durably to the new file `name`.
  ///
  /// @param create creates that file
  private void copy(String path, String name, Supplier<StoredFile> create) {
    try (var source = open(path, Mode.READ);
        var copy = create.get()) {
      var buffer = ByteBuffer.allocate(COPY_BYTES);
      for (long at = 0; source.read(at, buffer.clear()) > 0; at += buffer.limit()) {
        copy.write(at, buffer.flip());
      }
      copy.sync();
    } catch (FileException failed) {
      if (failed.kind() == FileException.Kind.NO_SPACE && files.exists(name)) {
        files.delete(name);
      }
      throw failed;
    }
  }

  /// Deletes the plain remainder of an encrypted file.
  private void deletePlain(String path) {
    if (files.exists(path)) {
      files.delete(path);
      files.syncDirectory(parent(path));
    }
  }

  @Override
  public boolean exists(String path) {
    return shared(() -> isSealed(path) || files.exists(path));
  }

  @Override
  public @Nullable String identity(String path) {
    return this.<@Nullable String>shared(() -> {
      var identity = files.identity(sealed(path));
      return identity == null ? files.identity(path) : identity;
    });
  }

  @Override
  public long size(String path) {
    return shared(() ->
        isSealed(path) ? BlockLayout.contentSize(files.size(sealed(path))) : files.size(path));
  }

  @Override
  public void createDirectories(String path) {
    files.createDirectories(path);
  }

  @Override
  public List<String> list(String directory) {
    return shared(() -> files.list(directory)).stream()
        .filter(name -> !name.endsWith(UNFINISHED))
        .map(EncryptedNames::plain)
        .sorted()
        .distinct()
        .toList();
  }

  @Override
  public void rename(String from, String to) {
    runShared(() -> renameInItsForm(from, to));
  }

  private void renameInItsForm(String from, String to) {
    if (!isSealed(from)) {
      if (!isSealed(to)) {
        files.rename(from, to);
        return;
      }
      encryptAgain(from);
    }
    deletePlain(from);
    files.rename(sealed(from), sealed(to));
    if (files.exists(to)) {
      files.syncDirectory(parent(to));
      deletePlain(to);
    }
  }

  /// The new content gets a data key of its own, so that no block of the old content is valid.
  @Override
  public void recycle(String from, String to) {
    runShared(() -> recycleInItsForm(from, to));
  }

  private void recycleInItsForm(String from, String to) {
    if (!isSealed(from)) {
      long size = files.size(from);
      files.delete(from);
      try (var fresh = open(to, Mode.WRITE)) {
        fresh.preallocate(size);
      }
    } else {
      rename(from, to);
      files.syncDirectory(parent(to));
      try (var stored = files.open(sealed(to), Mode.WRITE)) {
        newHeader(true).header().write(stored);
      }
    }
    files.syncDirectory(parent(to));
  }

  /// An old plain file is copied, so that its second name is encrypted.
  @Override
  public void link(String from, String to) {
    runShared(() -> linkInItsForm(from, to));
  }

  private void linkInItsForm(String from, String to) {
    if (exists(to)) {
      throw new FileException(FileException.Kind.EXISTS, "link to", to, null);
    }
    if (isSealed(from)) {
      files.link(sealed(from), sealed(to));
    } else {
      copy(from, sealed(to));
    }
  }

  @Override
  public void delete(String path) {
    runShared(() -> deleteInItsForm(path));
  }

  private void deleteInItsForm(String path) {
    if (isSealed(path)) {
      deletePlain(path);
      files.delete(sealed(path));
      return;
    }
    try {
      files.delete(path);
    } catch (FileException failed) {
      if (failed.kind() != FileException.Kind.EXISTS || !list(path).isEmpty()) {
        throw failed;
      }
      // The directory has only incomplete copies, which its owner cannot see.
      files.list(path).forEach(name -> files.delete(path + "/" + name));
      files.syncDirectory(path);
      files.delete(path);
    }
  }

  @Override
  public void syncDirectory(String directory) {
    files.syncDirectory(directory);
  }

  @Override
  public AutoCloseable lock(String path) {
    return files.lock(path);
  }

  @Override
  public AutoCloseable lockForReading(String path) {
    return files.lockForReading(path);
  }

  @Override
  public long usableSpace() {
    return files.usableSpace();
  }

  @Override
  public String describe(String path) {
    return files.describe(isSealed(path) ? sealed(path) : path);
  }
}
