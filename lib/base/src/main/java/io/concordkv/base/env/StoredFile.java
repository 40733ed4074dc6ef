package io.concordkv.base.env;

import java.nio.ByteBuffer;

/// An open file without a cursor. Several threads may read it at once; only one writes.
public interface StoredFile extends AutoCloseable {
  /// The file's path, for messages.
  String path();

  /// The current length in bytes, including preallocated space.
  long size();

  /// Fills `target` from `position` on and returns the number of bytes read. It is smaller than the
  /// free space of `target` only at the end of the file.
  int read(long position, ByteBuffer target);

  /// Writes all sources in order, from `position` on.
  void write(long position, ByteBuffer... sources);

  /// Extends the file to `bytes` with zeros that occupy disk space, so that later writes below this
  /// size change no metadata.
  void preallocate(long bytes);

  /// Discards everything after the first `size` bytes. The change is durable after [#sync()].
  void truncate(long size);

  /// Waits until all written data is durable. After a failure, the state of all data since the last
  /// successful sync is unknown: the node stops and never repeats the sync (Rebello et al., "Can
  /// Applications Recover from fsync Failures?", ATC 2020).
  void sync();

  @Override
  void close();
}
