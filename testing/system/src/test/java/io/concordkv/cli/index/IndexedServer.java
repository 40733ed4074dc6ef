package io.concordkv.cli.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.Ran;
import io.concordkv.cli.config.ServerSettings;
import io.concordkv.cli.options.ServerOptions;
import io.concordkv.cli.process.RunningServer;
import io.concordkv.cli.text.WordSplitter;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.transport.LoopbackPorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// A single server in this process.
final class IndexedServer implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofMinutes(2);

  private final Path directory;
  private final List<Integer> ports = LoopbackPorts.free(2);
  private final List<Object> ends = new CopyOnWriteArrayList<>();
  private final List<ConcordClient> clients = new ArrayList<>();
  private RunningServer server;

  IndexedServer(Path directory, String... flags) throws Exception {
    this.directory = directory;
    server = start(flags);
  }

  private RunningServer start(String... more) {
    var flags =
        Stream.of(
            "--data-dir=" + directory,
            "--bcrypt-cost=4",
            "--listen-client-urls=http://" + address(),
            "--listen-peer-urls=http://127.0.0.1:" + ports.get(1));
    return RunningServer.start(
        ServerOptions.of(
            ServerSettings.of(Stream.concat(flags, Stream.of(more)).toList(), Map.of(), List.of()),
            ""),
        ends::add,
        ends::add);
  }

  String address() {
    return "127.0.0.1:" + ports.getFirst();
  }

  ClientOptions options() {
    return new ClientOptions(List.of(Endpoint.parse(address())), PATIENCE, PATIENCE);
  }

  /// It is closed with the server.
  ConcordClient client(UnaryOperator<ClientOptions> change) {
    clients.add(ConcordClient.open(change.apply(options())));
    return clients.getLast();
  }

  ConcordClient client() {
    return client(same -> same);
  }

  Ran concord(String line) {
    return LocalCommand.run(
        Map.of("ETCDCTL_ENDPOINTS", address(), "ETCDCTL_COMMAND_TIMEOUT", "120s"),
        "",
        WordSplitter.of(line));
  }

  /// Starts it again after [#close].
  void restart(String... flags) {
    server = start(flags);
  }

  static List<Path> indexFiles(Path dataDirectory) {
    return Stream.ofNullable(dataDirectory.resolve("indexes").toFile().listFiles())
        .flatMap(Stream::of)
        .flatMap(index -> Stream.ofNullable(index.listFiles()).flatMap(Stream::of))
        .map(File::toPath)
        .toList();
  }

  /// Changes a byte in each block of the files of all indexes.
  static void damage(Path dataDirectory) throws IOException {
    for (var file : indexFiles(dataDirectory)) {
      try {
        var bytes = Files.readAllBytes(file);
        for (int at = bytes.length - 1; at > 0; at -= 500) {
          bytes[at] ^= 1;
        }
        Files.write(file, bytes, StandardOpenOption.WRITE);
      } catch (NoSuchFileException _) {
        // A merge has replaced it.
      }
    }
  }

  @Override
  public void close() {
    clients.forEach(ConcordClient::close);
    clients.clear();
    server.close();
    assertThat(ends).isEmpty();
  }
}
