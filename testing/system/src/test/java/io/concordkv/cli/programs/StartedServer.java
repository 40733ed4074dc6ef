package io.concordkv.cli.programs;

import java.time.Duration;

/// A server that a test has started, as a process or in the process of the test.
public interface StartedServer extends AutoCloseable {
  void awaitReady(Duration limit);

  /// Returns the log so far.
  String output();

  /// Ends the server in any way, and waits until its ports and files are free.
  void stop();

  @Override
  default void close() {
    stop();
  }
}
