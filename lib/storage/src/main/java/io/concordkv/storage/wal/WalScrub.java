package io.concordkv.storage.wal;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads the complete segments and checks them in small steps. The loop creates and closes it; one
/// worker at a time uses it. A segment may be trimmed and its file reused meanwhile, so ask
/// [Wal#has(WalDamage)] whether a reported damage still matters.
public final class WalScrub implements AutoCloseable {
  private final FileSystem files;

  /// The last element only marks the end of the previous one.
  private final ArrayDeque<OpenSegment> segments;

  private final GroupChain chain = new GroupChain();

  /// The reader of the current segment, or null between segments.
  private @Nullable SegmentReader reader;

  WalScrub(FileSystem files, List<OpenSegment> segments) {
    this.files = files;
    this.segments = new ArrayDeque<>(segments);
  }

  /// The result of a step.
  ///
  /// @param bytes the number of bytes read; 0 at the end
  public record Step(long bytes, @Nullable WalDamage damage) {}

  /// Checks about `bytes` more bytes, or up to the next damage. The next step continues behind it.
  public Step step(long bytes) {
    long read = 0;
    while (read < bytes && segments.size() > 1) {
      var segment = segments.remove();
      long end = segments.element().first();
      if (reader == null) {
        reader = open(segment);
        chain.jump(segment.first());
        if (reader == null) {
          if (!files.exists(segment.path())) {
            continue;
          }
          return new Step(
              read + WalFormat.SEGMENT_HEADER_BYTES,
              new WalDamage(segment.path(), 0, segment.first(), end, "its header is damaged"));
        }
      }
      long from = chain.end();
      chain.read(reader, Math.min(end, from + bytes - read), (_, _) -> {});
      if (chain.end() == from && from < end) {
        // A group may be larger than a step.
        chain.readOne(reader, end);
      }
      read += chain.end() - from;
      if (chain.end() == from && from < end) {
        var group = reader.find(from, behind -> behind.end() <= end);
        long to = group == null ? end : group.position();
        long offset = reader.header().offset(from);
        chain.jump(to);
        requeue(segment, end);
        return new Step(
            read + to - from,
            new WalDamage(segment.path(), offset, from, to, "a group of records is damaged"));
      }
      requeue(segment, end);
    }
    return new Step(read, null);
  }

  /// Keeps the segment for the next step unless its end is reached.
  private void requeue(OpenSegment segment, long end) {
    if (chain.end() < end) {
      segments.addFirst(segment);
    } else {
      close();
    }
  }

  private @Nullable SegmentReader open(OpenSegment segment) {
    try {
      return SegmentReader.open(files, segment.path(), SegmentReader.WINDOW_BYTES);
    } catch (FileException gone) {
      if (gone.kind() != FileException.Kind.NOT_FOUND) {
        throw gone;
      }
      return null;
    }
  }

  @Override
  public void close() {
    if (reader != null) {
      reader.close();
      reader = null;
    }
  }
}
