package io.concordkv.cli.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.Ran;
import io.concordkv.cli.config.ServerSettings;
import io.concordkv.cli.options.ServerOptions;
import io.concordkv.cli.process.RunningServer;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// A cluster in this process. Each member has a plugin directory of its own.
final class PluginMembers implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofSeconds(60);
  static final Path SHIPPED =
      Path.of(System.getProperty("concord.root"), "plugins/target/shipped").toAbsolutePath();

  private final Path directory;
  private final int size;
  private final List<Integer> ports;
  private final Map<Integer, RunningServer> running = new HashMap<>();
  private final List<ConcordClient> clients = new CopyOnWriteArrayList<>();
  private final List<Object> ends = new CopyOnWriteArrayList<>();

  PluginMembers(Path directory, int size) throws IOException {
    this.directory = directory;
    this.size = size;
    ports = LoopbackPorts.free(2 * size);
    for (int i = 0; i < size; i++) {
      Files.createDirectories(plugins(i));
    }
    System.setProperty("concord.plugins", SHIPPED.toString());
  }

  Path plugins(int member) {
    return directory.resolve("plugins" + member);
  }

  String url(int member) {
    return "http://127.0.0.1:" + ports.get(member);
  }

  ServerOptions settings(int member, String... more) {
    var flags = new ArrayList<>(List.of(more));
    flags.add("--name=n" + member);
    flags.add("--bcrypt-cost=4");
    flags.add("--data-dir=" + directory.resolve("n" + member));
    flags.add("--plugin-dir=" + plugins(member));
    flags.add("--listen-client-urls=" + url(member));
    flags.add("--listen-peer-urls=" + url(size + member));
    flags.add(
        "--initial-cluster="
            + IntStream.range(0, size)
                .mapToObj(i -> "n" + i + "=" + url(size + i))
                .collect(Collectors.joining(",")));
    return ServerOptions.of(ServerSettings.of(flags, Map.of(), List.of()), "");
  }

  void start(int member, String... more) {
    running.put(member, RunningServer.start(settings(member, more), ends::add, ends::add));
  }

  void stop(int member) {
    Objects.requireNonNull(running.remove(member)).close();
  }

  ClientOptions options(int member) {
    return new ClientOptions(List.of(Endpoint.parse(url(member))), PATIENCE, PATIENCE);
  }

  /// Returns a client that ends with the cluster.
  ConcordClient client(ClientOptions options) {
    var client = ConcordClient.open(options);
    clients.add(client);
    return client;
  }

  /// Runs a command at the first member. Its words have no blanks.
  Ran run(String words) {
    return LocalCommand.run(
        (words + " --dial-timeout=60s --command-timeout=60s --endpoints=" + url(0)).split(" "));
  }

  @Override
  public void close() {
    clients.forEach(ConcordClient::close);
    running.values().forEach(RunningServer::close);
    assertThat(ends).isEmpty();
  }
}
