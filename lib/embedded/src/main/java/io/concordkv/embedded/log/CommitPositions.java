package io.concordkv.embedded.log;

import java.util.ArrayDeque;

/// Maps commits to positions in the log, with one entry per given number of bytes. So the log can
/// be trimmed up to the commit that the engine has made durable.
public final class CommitPositions {
  private record CommitPosition(long sequence, long position) {}

  private final long everyBytes;
  private final ArrayDeque<CommitPosition> pending = new ArrayDeque<>();

  /// The log position of the newest entry.
  private long lastPosition;

  /// The position before which the log has only durable commits.
  private long trimPosition;

  public CommitPositions(long everyBytes) {
    this.everyBytes = everyBytes;
  }

  /// The log starts at `position`.
  public void start(long position) {
    trimPosition = position;
  }

  /// The commit `sequence` ends at `position`.
  public void add(long sequence, long position) {
    if (position - lastPosition >= everyBytes) {
      lastPosition = position;
      pending.add(new CommitPosition(sequence, position));
    }
  }

  /// The engine no longer needs the log for the commits up to `sequence`.
  ///
  /// @param durable the position up to which the log is synced
  public void advance(long sequence, long durable) {
    for (var next = pending.peek();
        next != null && next.sequence <= sequence && next.position <= durable;
        next = pending.peek()) {
      trimPosition = pending.remove().position;
    }
  }

  /// The engine does not need the log before this position.
  public long trimPosition() {
    return trimPosition;
  }
}
