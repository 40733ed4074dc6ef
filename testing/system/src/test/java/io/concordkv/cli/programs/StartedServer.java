package io.concordkv.cli.programs;

import static org.junit.jupiter.api.Assertions.assertAll;

import java.time.Duration;
import java.util.List;

/// A server that a test has started, as a process or in the process of the test.
public interface StartedServer {
  void awaitReady(Duration limit);

  /// Returns the log so far.
  String output();

  /// Ends the server in any way, and waits until its ports and files are free.
  void stop();

  /// Stops each server, even if another one reports a failure.
  static void stopAll(List<StartedServer> servers) {
    assertAll(servers.stream().map(server -> server::stop));
  }
}
