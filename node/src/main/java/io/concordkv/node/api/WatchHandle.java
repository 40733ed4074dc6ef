package io.concordkv.node.api;

import io.concordkv.mvcc.watch.WatchRequest;

/// A watch stream as seen by the server. Any thread may call it.
public interface WatchHandle extends AutoCloseable {
  void create(WatchRequest request);

  void cancel(long watchId);

  /// Runs `task` after all earlier calls took effect, and after other tasks that wait by now.
  void after(Runnable task);

  void progress();

  /// The sink can accept more events again.
  void drained();

  @Override
  void close();
}
