package io.concordkv.cli.index;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.text.WordSplitter;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// A single server in this process.
final class IndexedServer implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofMinutes(2);

  private final TestCluster member;

  IndexedServer(Path directory, String... flags) {
    member = TestCluster.single(directory, "--bcrypt-cost=4");
    restart(flags);
  }

  String address() {
    return member.address(0);
  }

  /// It is closed with the server.
  ConcordClient client(UnaryOperator<ClientOptions> change) {
    var options =
        ClientOptions.of(List.of(member.endpoint(0)))
            .withDialTimeout(PATIENCE)
            .withCallTimeout(PATIENCE);
    return member.client(change.apply(options));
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
    member.startInProcess(0, flags);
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
    member.close();
  }
}
