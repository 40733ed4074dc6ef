package io.concordkv.cli;

import io.concordkv.client.ConcordClient;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Servers in this process, with a client, that all tests of a class share.
public final class RunningCluster implements BeforeAllCallback, AfterAllCallback {
  private final String name;
  private final int size;
  private final String[] flags;
  private @Nullable ProcessCluster cluster;
  private @Nullable ConcordClient client;

  /// @param name name of the directory with its files
  /// @param size number of servers
  public RunningCluster(String name, int size, String... flags) {
    this.name = name;
    this.size = size;
    this.flags = flags.clone();
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    var started = ProcessCluster.inProcess(name, size, flags);
    cluster = started;
    client = started.client(ProcessCluster.READY);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    if (client != null) {
      client.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  public ProcessCluster cluster() {
    return Objects.requireNonNull(cluster);
  }

  /// Returns a client of all servers.
  public ConcordClient client() {
    return Objects.requireNonNull(client);
  }
}
