package io.concordkv.mvcc.watch;

import org.jspecify.annotations.Nullable;

/// Receives the responses of a watch stream. Called on the loop.
public interface WatchSink {
  /// Whether the consumer can take another response without unbounded buffering. After it returned
  /// false, the owner of the consumer calls [WatchStream#drained()] once there is room again.
  boolean ready();

  void send(WatchAnswer answer);

  /// Whether the consumer resumes watches on behalf of their clients. Each watch then gets a
  /// progress notification after a compaction and in [WatchStream#reportPositions], with the
  /// compacted revision in [WatchAnswer#compactRevision].
  default boolean tracksPositions() {
    return false;
  }

  /// Reserves the memory of a new watch. Returns the reason if there is none, and else null.
  default @Nullable String reserve(long bytes) {
    return null;
  }

  /// Returns the memory of a cancelled watch. The owner of the consumer returns the rest when it
  /// closes the stream.
  default void release(long bytes) {}

  /// The client must log in again. The consumer passes no further response on, and closes the
  /// stream.
  default void sessionEnded() {}
}
