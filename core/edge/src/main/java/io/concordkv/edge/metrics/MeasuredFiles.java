package io.concordkv.edge.metrics;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.FileUse;
import io.concordkv.base.env.Clock;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// The files of a member. Counts the open ones, and measures each sync and the writes of the log.
final class MeasuredFiles implements FileSystem {
  private static final String LOG = "wal/";

  private final FileSystem files;
  private final Clock clock;
  private final MemberMetrics metrics;
  private final FileBudget budget;

  MeasuredFiles(FileSystem files, Clock clock, MemberMetrics metrics, FileBudget budget) {
    this.budget = budget;
    this.files = files;
    this.clock = clock;
    this.metrics = metrics;
  }

  @Override
  public StoredFile open(String path, Mode mode) {
    var file = files.open(path, mode);
    budget.charge(FileUse.STORE);
    return new Measured(file, path.startsWith(LOG));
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
  public void rename(String from, String to) {
    files.rename(from, to);
  }

  @Override
  public void recycle(String from, String to) {
    files.recycle(from, to);
  }

  @Override
  public void link(String from, String to) {
    files.link(from, to);
  }

  @Override
  public void delete(String path) {
    files.delete(path);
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
  public boolean encrypts() {
    return files.encrypts();
  }

  @Override
  public String describe(String path) {
    return files.describe(path);
  }

  private final class Measured implements StoredFile {
    private final StoredFile file;
    private final boolean log;
    private final AtomicBoolean closed = new AtomicBoolean();

    Measured(StoredFile file, boolean log) {
      this.file = file;
      this.log = log;
    }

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
      long bytes = 0;
      for (var source : sources) {
        bytes += source.remaining();
      }
      long start = clock.nanos();
      file.write(position, sources);
      if (log) {
        metrics.logWritten(bytes, clock.nanos() - start);
      }
    }

    @Override
    public void preallocate(long bytes) {
      file.preallocate(bytes);
    }

    @Override
    public void truncate(long size) {
      file.truncate(size);
    }

    @Override
    public void sync() {
      long start = clock.nanos();
      file.sync();
      long nanos = clock.nanos() - start;
      (log ? metrics.logSyncs() : metrics.stateSyncs()).add(nanos);
      if (log) {
        metrics.fineLogSyncs().add(nanos);
      }
    }

    @Override
    public void close() {
      if (!closed.getAndSet(true)) {
        budget.release(FileUse.STORE);
      }
      file.close();
    }
  }
}
