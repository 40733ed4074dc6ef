package io.concordkv.index;

import io.concordkv.base.env.FileSystem;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.lucene.store.BaseDirectory;
import org.apache.lucene.store.IOContext;
import org.apache.lucene.store.IndexInput;
import org.apache.lucene.store.IndexOutput;
import org.apache.lucene.store.NoLockFactory;
import org.apache.lucene.store.OutputStreamIndexOutput;

/// Lucene's directory on the file system of the node, so that encryption at rest covers an index.
/// It needs no lock, because the node locks its whole directory.
final class StoredDirectory extends BaseDirectory {
  private static final int BUFFER_BYTES = 1024;

  private final IndexFiles shared;
  private final FileSystem files;
  private final String directory;
  private final AtomicLong temporaries = new AtomicLong();

  StoredDirectory(IndexFiles shared, String directory) {
    super(NoLockFactory.INSTANCE);
    this.shared = shared;
    this.directory = directory;
    files = shared.system();
    files.createDirectories(directory);
  }

  private String path(String name) {
    return directory + "/" + name;
  }

  /// Lucene expects this exception for a missing file.
  private String existing(String name) throws NoSuchFileException {
    if (!files.exists(path(name))) {
      throw new NoSuchFileException(path(name));
    }
    return path(name);
  }

  @Override
  public String[] listAll() {
    return files.list(directory).toArray(String[]::new);
  }

  @Override
  public void deleteFile(String name) {
    // An output that failed early has no file.
    if (files.exists(path(name))) {
      files.delete(path(name));
    }
  }

  @Override
  public long fileLength(String name) throws IOException {
    return CheckedBlocks.contentBytes(files.size(existing(name)));
  }

  @Override
  public IndexOutput createOutput(String name, IOContext context) {
    return new OutputStreamIndexOutput(
        path(name), name, new CheckedBlocks.Output(shared, path(name)), BUFFER_BYTES);
  }

  @Override
  public IndexOutput createTempOutput(String prefix, String suffix, IOContext context) {
    return createOutput(getTempFileName(prefix, suffix, temporaries.getAndIncrement()), context);
  }

  @Override
  public void sync(Collection<String> names) throws IOException {
    for (var name : names) {
      try (var file = files.open(existing(name), FileSystem.Mode.WRITE)) {
        file.sync();
      }
    }
  }

  @Override
  public void syncMetaData() {
    files.syncDirectory(directory);
  }

  @Override
  public void rename(String from, String to) {
    files.rename(path(from), path(to));
  }

  @Override
  public IndexInput openInput(String name, IOContext context) throws IOException {
    return new CheckedBlocks.Input(path(name), shared.new Handle(path(name)), fileLength(name));
  }

  @Override
  public Set<String> getPendingDeletions() {
    return Set.of();
  }

  @Override
  public void close() {
    isOpen = false;
  }
}
