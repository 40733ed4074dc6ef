package io.concordkv.base.real;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.StoredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A file of the platform.
///
/// Java closes a channel for all threads if a thread is interrupted while it reads. Any thread of a
/// program may read a file here. So reads have their own channel, which is opened again after such
/// a close, and the interrupt is restored for the caller. Writes and syncs use a second channel,
/// which ignores interrupts ([RealChannels]).
final class RealStoredFile implements StoredFile {

  /// Linux caches a file in units of the size of its first writes. Each later sync of a few bytes
  /// walks a whole unit, and counts it as written.
  private static final int ZEROS_BYTES = 16 << 10;

  /// The JDK copies a heap buffer through native memory of the same size, which each thread keeps.
  private static final int PIECE_BYTES = 256 << 10;

  private final String path;
  private final Path place;
  private final RealOpenFiles owner;
  private final ReentrantLock opening = new ReentrantLock();

  /// Null if the file is read-only.
  private final @Nullable AsynchronousFileChannel writes;

  /// Null until the first read.
  private volatile @Nullable FileChannel reads;

  private volatile boolean closed;

  private RealStoredFile(
      RealOpenFiles owner,
      String path,
      Path place,
      @Nullable AsynchronousFileChannel writes,
      @Nullable FileChannel reads) {
    this.owner = owner;
    this.path = path;
    this.place = place;
    this.writes = writes;
    this.reads = reads;
  }

  /// Opens the file at `place`, with the name `path` in messages. A writable file must keep its
  /// name while it is read here, because a closed channel is opened again.
  ///
  /// @param options null for a read-only file
  static RealStoredFile open(
      RealOpenFiles owner, String path, Path place, @Nullable Set<OpenOption> options)
      throws IOException {
    var file =
        options == null
            ? new RealStoredFile(
                owner, path, place, null, FileChannel.open(place, StandardOpenOption.READ))
            : new RealStoredFile(owner, path, place, RealChannels.open(place, options), null);
    owner.add(file, options != null);
    return file;
  }

  @Override
  public String path() {
    return path;
  }

  /// An operation on a channel.
  private interface Reading<T> {
    T from(FileChannel channel) throws IOException;
  }

  private <T> T read(Reading<T> reading) throws IOException {
    boolean interrupted = Thread.interrupted();
    try {
      while (true) {
        var channel = reads;
        if (channel == null || !channel.isOpen()) {
          channel = reopen();
        }
        try {
          return reading.from(channel);
        } catch (ClosedChannelException e) {
          // This thread or another reader was interrupted.
          interrupted |= Thread.interrupted();
          if (closed) {
            throw e;
          }
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private FileChannel reopen() throws IOException {
    opening.lock();
    try {
      if (closed) {
        throw new ClosedChannelException();
      }
      var channel = reads;
      if (channel == null || !channel.isOpen()) {
        channel = FileChannel.open(place, StandardOpenOption.READ);
        reads = channel;
      }
      return channel;
    } finally {
      opening.unlock();
    }
  }

  private AsynchronousFileChannel writes() {
    return Objects.requireNonNull(writes, "the file is read-only");
  }

  @Override
  public long size() {
    try {
      return read(FileChannel::size);
    } catch (IOException e) {
      throw RealFileSystem.failure("measure", path, e);
    }
  }

  @Override
  public int read(long position, ByteBuffer target) {
    int start = target.position();
    try {
      return read(channel -> {
        target.position(start);
        int total = 0;
        while (target.hasRemaining()) {
          int count = channel.read(nextPiece(target), position + total);
          if (count < 0) {
            break;
          }
          target.position(start + total + count);
          total += count;
        }
        return total;
      });
    } catch (IOException e) {
      throw RealFileSystem.failure("read", path, e);
    }
  }

  @Override
  public void write(long position, ByteBuffer... sources) {
    long next = position;
    try {
      for (var source : sources) {
        while (source.hasRemaining()) {
          int start = source.position();
          int count = RealChannels.bytesOf(writes().write(nextPiece(source), next));
          source.position(start + count);
          next += count;
        }
      }
    } catch (IOException e) {
      throw FullDisk.refused("write", path, place, left(sources), e);
    }
  }

  private static ByteBuffer nextPiece(ByteBuffer buffer) {
    return buffer.isDirect() || buffer.remaining() <= PIECE_BYTES
        ? buffer
        : buffer.slice(buffer.position(), PIECE_BYTES);
  }

  private static long left(ByteBuffer... sources) {
    long left = 0;
    for (var source : sources) {
      left += source.remaining();
    }
    return left;
  }

  @Override
  public void preallocate(long bytes) {
    try {
      var zeros = ByteBuffer.allocateDirect((int) Math.min(ZEROS_BYTES, Math.max(bytes, 1)));
      long next = writes().size();
      while (next < bytes) {
        zeros.clear().limit((int) Math.min(zeros.capacity(), bytes - next));
        next += RealChannels.bytesOf(writes().write(zeros, next));
      }
      writes().force(true);
    } catch (IOException e) {
      throw FullDisk.refused("preallocate", path, place, ZEROS_BYTES, e);
    }
  }

  @Override
  public void truncate(long size) {
    try {
      writes().truncate(size);
    } catch (IOException e) {
      throw RealFileSystem.failure("truncate", path, e);
    }
  }

  @Override
  public void sync() {
    try {
      writes().force(false);
    } catch (IOException e) {
      // After any failed sync the durable content is unknown, so the cause is never reported as a
      // full disk.
      throw new FileException(FileException.Kind.FAILED, "sync", path, e);
    }
  }

  @Override
  public void close() {
    closed = true;
    owner.remove(this);
    opening.lock();
    try (var reading = reads;
        var writing = writes) {
      // Closes both channels.
    } catch (IOException e) {
      throw RealFileSystem.failure("close", path, e);
    } finally {
      opening.unlock();
    }
  }
}
