package io.concordkv.junit;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// A single member on free ports of the loopback address, with its data in a temporary directory.
final class TemporaryServer implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String HOST = "127.0.0.1";

  private final Path directory;
  private final AutoCloseable member;
  private final ClientOptions options;
  private final ConcordClient admin;
  private final AtomicInteger keyspaces = new AtomicInteger();

  /// A keyspace that is dropped at its close.
  record OwnKeyspace(ClientOptions options, ConcordClient client, ConcordClient admin)
      implements AutoCloseable {
    @Override
    public void close() {
      client.close();
      admin.keyspaces().dropByForce(options.keyspace());
    }
  }

  /// @param command starts the server. If it is empty, the server runs in this process if possible,
  ///   and otherwise as `concord`
  TemporaryServer(String command) {
    try {
      directory = Files.createTempDirectory("concord-test");
      var ports = freePorts();
      var url = "http://" + HOST + ":" + ports.get(0);
      var flags =
          List.of(
              "--data-dir=" + directory.resolve("data"),
              "--listen-client-urls=" + url,
              "--advertise-client-urls=" + url,
              "--listen-peer-urls=http://" + HOST + ":" + ports.get(1));
      member =
          command.isEmpty() && canRunInProcess()
              ? MemberInProcess.start(flags)
              : new LaunchedMember(
                      command.isEmpty() ? "concord" : command, flags, directory.resolve("log"))
                  .awaitPort(HOST, ports.get(0), PATIENCE);
      options =
          ClientOptions.of(List.of(Endpoint.parse(url)))
              .withDialTimeout(PATIENCE)
              .withCallTimeout(PATIENCE)
              .withProxy("none");
      admin = ConcordClient.open(options);
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  private static List<Integer> freePorts() throws IOException {
    var loopback = InetAddress.getLoopbackAddress();
    try (var first = new ServerSocket(0, 1, loopback);
        var second = new ServerSocket(0, 1, loopback)) {
      return List.of(first.getLocalPort(), second.getLocalPort());
    }
  }

  /// A member uses packages that the client does not export on the module path.
  private static boolean canRunInProcess() {
    return !ConcordClient.class.getModule().isNamed()
        && TemporaryServer.class.getResource("/io/concordkv/member/process/RunningServer.class")
            != null;
  }

  /// @param shards the number of shards, or 0 for an etcd keyspace
  OwnKeyspace newKeyspace(int shards) {
    var name = "test-" + keyspaces.incrementAndGet();
    var settings = KeyspaceSettings.newBuilder().setTransactions(true).build();
    if (shards == 0) {
      admin.keyspaces().create(name, settings);
    } else {
      admin.keyspaces().createSharded(name, settings, shards, Partitioning.getDefaultInstance());
    }
    var own = options.withKeyspace(name);
    return new OwnKeyspace(own, ConcordClient.open(own), admin);
  }

  @Override
  public void close() throws Exception {
    admin.close();
    member.close();
    try (var files = Files.walk(directory)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
