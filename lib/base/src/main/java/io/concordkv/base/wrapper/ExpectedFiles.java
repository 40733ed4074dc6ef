package io.concordkv.base.wrapper;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A file system that notices when another program deletes or replaces the files of a store.
///
/// Writes to an open file succeed after it has lost its name, but no restart finds them. So this
/// class remembers each file that its owner has opened and not deleted, and [#findLoss] looks for
/// it. No file may shrink. A file that is open for writing, or locked, must also keep its identity.
///
/// Any thread may use it. The owner must rename and delete these files only through it.
public final class ExpectedFiles implements FileSystem {
  /// Limit of the files that one check looks for, beside the urgent ones.
  private static final int FILES_PER_CHECK = 500;

  private final FileSystem files;
  private final Predicate<String> matters;
  private final ConcurrentSkipListMap<String, Expected> expected = new ConcurrentSkipListMap<>();

  /// The changes of `expected` that have begun, and those that are complete.
  private final AtomicLong begun = new AtomicLong();

  private final AtomicLong ended = new AtomicLong();

  /// The check continues after this path. Only [#findLoss] uses it.
  private volatile String cursor = "";

  private static final class Expected {
    /// Null if any file with this name will do.
    volatile @Nullable String identity;

    /// Its size at the last check. Only its owner makes it shorter.
    volatile long leastBytes;

    /// Null unless it is open for writing.
    volatile @Nullable StoredFile writer;
  }

  /// @param missing true if no file has its name, and false if another file has it
  public record Loss(String path, boolean missing) {
    /// What happened to the file, for messages.
    public String how() {
      return missing ? "deleted" : "replaced";
    }
  }

  /// @param matters selects the paths that no other program may change
  public ExpectedFiles(FileSystem files, Predicate<String> matters) {
    this.files = files;
    this.matters = matters;
  }

  /// Checks the files with the prefixes `urgent`, and the next 500 of all files. Blocks. Concurrent
  /// calls may check the same files.
  public Optional<Loss> findLoss(List<String> urgent) {
    var first = urgent.stream().flatMap(prefix -> below(prefix).keySet().stream());
    var next = expected.tailMap(cursor, false).keySet().stream().limit(FILES_PER_CHECK).toList();
    cursor = next.size() < FILES_PER_CHECK ? "" : next.getLast();
    return Stream.concat(first, next.stream())
        .distinct()
        .map(this::check)
        .filter(Objects::nonNull)
        .findFirst();
  }

  /// Checks all files. Waits for the owner's changes of names if the result depends on them.
  /// Blocks.
  public Optional<Loss> findAnyLoss() {
    return expected.keySet().stream()
        .map(path -> settled(() -> compare(path)))
        .filter(Objects::nonNull)
        .findFirst();
  }

  /// Checks the identity of the locked and written files with this prefix. It costs one system call
  /// for each.
  public Optional<Loss> findLossInUse(String prefix) {
    for (var path : below(prefix).keySet()) {
      var loss = settled(() -> compareIdentity(path));
      if (loss != null) {
        return Optional.of(loss);
      }
    }
    return Optional.empty();
  }

  /// Repeats a failed `comparison` until the owner has changed no name during it.
  private @Nullable Loss settled(Supplier<@Nullable Loss> comparison) {
    while (true) {
      long complete = ended.get();
      var loss = comparison.get();
      if (loss == null || begun.get() == complete) {
        return loss;
      }
    }
  }

  /// Expects the files in `directory`, also those that the owner has not opened yet. Blocks.
  public void expectAll(String directory) {
    for (var name : files.exists(directory) ? files.list(directory) : List.<String>of()) {
      var path = directory.isEmpty() ? name : directory + "/" + name;
      if (matters.test(path) && !expected.containsKey(path)) {
        var _ = expect(path, false);
      }
    }
  }

  /// Expects the file `path` to keep its identity, because the owner has locked it. Blocks.
  public void expectLocked(String path) {
    var _ = expect(path, true);
  }

  private Map<String, Expected> below(String prefix) {
    return expected.subMap(prefix, prefix + Character.MAX_VALUE);
  }

  /// The result counts only if the owner has changed no name meanwhile.
  private @Nullable Loss check(String path) {
    long complete = ended.get();
    var loss = compare(path);
    return begun.get() == complete ? loss : null;
  }

  private @Nullable Loss compare(String path) {
    long complete = ended.get();
    var file = expected.get(path);
    if (file == null) {
      return null;
    }
    var identity = file.identity;
    long leastBytes = file.leastBytes;
    String found;
    long bytes;
    try {
      found = files.identity(path);
      bytes = found == null ? leastBytes : files.size(path);
    } catch (FileException _) {
      // Nothing is known. The next read or write of the file reports the error.
      return null;
    }
    if (found == null || bytes < leastBytes || (identity != null && !identity.equals(found))) {
      return new Loss(path, found == null);
    }
    file.leastBytes = bytes;
    if (begun.get() != complete) {
      // The owner may have truncated it since.
      file.leastBytes = 0;
    }
    return null;
  }

  private @Nullable Loss compareIdentity(String path) {
    var file = expected.get(path);
    var identity = file == null ? null : file.identity;
    if (file == null || identity == null) {
      return null;
    }
    var found = files.identity(path);
    boolean isClosed = file.identity == null;
    return isClosed || identity.equals(found) ? null : new Loss(path, found == null);
  }

  private void change(Runnable change) {
    begun.incrementAndGet();
    try {
      change.run();
    } finally {
      ended.incrementAndGet();
    }
  }

  /// Another thread may have deleted the file since it was opened.
  private Expected expect(String path, boolean pinned) {
    var file = new Expected();
    change(() -> {
      expected.put(path, file);
      var identity = files.identity(path);
      if (identity == null) {
        expected.remove(path, file);
      } else if (pinned) {
        file.identity = identity;
      } else {
        file.leastBytes = sizeOrZero(path);
      }
    });
    return file;
  }

  private long sizeOrZero(String path) {
    try {
      return files.size(path);
    } catch (FileException _) {
      return 0;
    }
  }

  @Override
  public StoredFile open(String path, Mode mode) {
    if (mode == Mode.READ || !matters.test(path)) {
      var file = files.open(path, mode);
      if (!expected.containsKey(path) && matters.test(path)) {
        var _ = expect(path, false);
      }
      return file;
    }
    // Opening may replace the file by an encrypted copy.
    change(() -> expected.remove(path));
    var file = files.open(path, mode);
    var writable = new Writable(this, file, expect(path, true));
    writable.expected.writer = writable;
    return writable;
  }

  /// Closes the files below `directory` that are open for writing. Their writers must have ended.
  public void closeWriters(String directory) {
    below(directory + "/").values().stream()
        .map(file -> file.writer)
        .filter(Objects::nonNull)
        .forEach(StoredFile::close);
  }

  @Override
  public AutoCloseable lock(String path) {
    var lock = files.lock(path);
    if (matters.test(path)) {
      expectLocked(path);
    }
    return () -> {
      change(() -> expected.remove(path));
      lock.close();
    };
  }

  @Override
  public void rename(String from, String to) {
    change(() -> {
      try {
        files.rename(from, to);
        expected.remove(to);
        var file = expected.get(from);
        if (file != null && matters.test(to)) {
          expected.put(to, file);
        } else if (matters.test(to)) {
          var _ = expect(to, false);
        }
      } finally {
        forget(from);
      }
    });
  }

  @Override
  public void recycle(String from, String to) {
    change(() -> {
      try {
        files.recycle(from, to);
      } finally {
        forget(from);
        forget(to);
      }
    });
  }

  private void forget(String path) {
    below(path + "/").clear();
    expected.remove(path);
  }

  @Override
  public void delete(String path) {
    change(() -> {
      try {
        files.delete(path);
      } finally {
        forget(path);
      }
    });
  }

  @Override
  public boolean exists(String path) {
    return files.exists(path);
  }

  @Override
  public @Nullable String identity(String path) {
    return files.identity(path);
  }

  @Override
  public long size(String path) {
    return files.size(path);
  }

  @Override
  public void createDirectories(String path) {
    files.createDirectories(path);
  }

  @Override
  public List<String> list(String directory) {
    return files.list(directory);
  }

  @Override
  public boolean encrypts() {
    return files.encrypts();
  }

  @Override
  public void link(String from, String to) {
    files.link(from, to);
  }

  @Override
  public void syncDirectory(String directory) {
    files.syncDirectory(directory);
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
    return files.describe(path);
  }

  /// Some file systems give a closed file another identity, so it counts only until the close.
  private record Writable(ExpectedFiles owner, StoredFile file, Expected expected)
      implements StoredFile {
    @Override
    public String path() {
      return file.path();
    }

    @Override
    public long size() {
      return file.size();
    }

    @Override
    public int read(long position, ByteBuffer target) {
      return file.read(position, target);
    }

    @Override
    public void write(long position, ByteBuffer... sources) {
      file.write(position, sources);
    }

    @Override
    public void preallocate(long bytes) {
      file.preallocate(bytes);
    }

    @Override
    public void truncate(long size) {
      owner.change(() -> {
        expected.leastBytes = 0;
        file.truncate(size);
      });
    }

    @Override
    public void sync() {
      file.sync();
    }

    @Override
    public void close() {
      expected.identity = null;
      expected.writer = null;
      file.close();
      if (expected.equals(owner.expected.get(file.path()))) {
        expected.leastBytes = Math.max(expected.leastBytes, owner.sizeOrZero(file.path()));
      }
    }
  }
}
