package io.concordkv.embedded.store;

import io.concordkv.storage.engine.View;

/// Receives new views from the loop of a [Store], for readers on any thread. Called on the loop.
public interface ViewPublisher {
  /// Makes `view` the latest: the content after the commit `sequence`. Runs `closed`, on any
  /// thread, when the view is closed.
  void publish(View view, long sequence, Runnable closed);

  /// Closes the latest view if it has no readers. The next one must be published before the current
  /// task ends. Returns whether the view was closed.
  boolean closeIfUnused();

  /// Whether open transactions read an older view and may commit later.
  boolean hasOpenTransactions();

  /// The reader with the oldest view, for messages.
  default String oldestReader() {
    return "unknown";
  }

  /// No open view is older than this commit.
  default long oldestSequence() {
    return 0;
  }
}
