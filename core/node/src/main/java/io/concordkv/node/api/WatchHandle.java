package io.concordkv.node.api;

import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchStatus;
import java.util.List;

/// A watch stream as seen by the server. Any thread may call it, except where noted.
public interface WatchHandle extends AutoCloseable {
  void create(WatchRequest request);

  void cancel(long watchId);

  /// Runs `task` after all earlier calls took effect, and after other tasks that wait by now.
  void after(Runnable task);

  void progress();

  /// Sends the position of each watch, because the stream is about to end. See
  /// [io.concordkv.mvcc.watch.WatchStream#reportPositions].
  default void reportPositions() {}

  /// The consumer can accept more events again.
  void drained();

  /// Returns at most `limit` watches that get events, in the order of their ids from `fromId` on.
  /// Only on the loop.
  List<WatchStatus> list(long fromId, int limit);

  /// Ends a watch with a reason for its client. Returns false if there is none. Only on the loop.
  boolean evict(long watchId, String reason);

  @Override
  void close();
}
