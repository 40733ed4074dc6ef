package io.concordkv.junit;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// A member in a process of its own, which ends with this one.
final class LaunchedMember implements AutoCloseable {
  private static final long POLL_MILLIS = 50;

  private final Process process;
  private final Path log;

  LaunchedMember(String command, List<String> flags, Path log) throws IOException {
    this.log = log;
    var builder =
        new ProcessBuilder(command, "server")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.command().addAll(flags);
    // Settings for another server must not make this one join its cluster or use its files.
    builder
        .environment()
        .keySet()
        .removeIf(name -> name.matches("ETCD_.*|CONCORD_(?!JAVA_|PLUGIN_DIR).*"));
    try {
      process = builder.start();
    } catch (IOException e) {
      throw new IOException(
          "@ConcordTest cannot run "
              + command
              + ": install ConcordKV, or set -Dconcord.command=PATH/bin/concord, or add io.concordkv:member",
          e);
    }
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
  }

  /// Returns when the member accepts connections.
  LaunchedMember awaitPort(String host, int port, Duration limit) throws IOException {
    long end = System.nanoTime() + limit.toNanos();
    while (process.isAlive()
        && System.nanoTime() - end < 0
        && !Thread.currentThread().isInterrupted()) {
      try {
        new Socket(host, port).close();
        return this;
      } catch (IOException notYet) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
      }
    }
    close();
    throw new IOException("the server for @ConcordTest did not start:\n" + Files.readString(log));
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
