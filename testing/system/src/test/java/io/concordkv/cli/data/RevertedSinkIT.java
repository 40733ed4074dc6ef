package io.concordkv.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A copy of the disks, with the same ids and other writes, takes the address of a sink's cluster.
@Tag("long")
final class RevertedSinkIT {
  private static final String POSITION = "/concord/sinks/default/orders/position";

  private final List<Integer> ports = LoopbackPorts.free(4);

  @TempDir Path directory;

  private DataServer start(String name) {
    return new DataServer(directory.resolve(name), ports.subList(0, 2));
  }

  /// With many writes, the copy has a higher revision than the sink has seen.
  @ParameterizedTest
  @ValueSource(ints = {0, 30})
  void the_sink_and_its_successors_end_until_a_resync(int writes) throws IOException {
    try (var receiver = new WebhookReceiver()) {
      var file = receiver.sinkFile();
      BackgroundCommand sink;
      try (var server = start("real")) {
        sink = BackgroundCommand.sink(server, file);
        deliver(server, "order/kept", receiver);
      }
      copy(directory.resolve("real"), directory.resolve("copy"));
      try (var server =
          new DataServer(directory.resolve("copy"), List.of(ports.get(2), ports.get(1)))) {
        IntStream.range(0, writes).forEach(i -> server.client("").kv().put("order/" + i, ""));
      }
      try (var server = start("real")) {
        deliver(server, "order/lost", receiver);
      }

      try (var server = start("copy")) {
        assertThat(sink.failure()).contains("earlier state of its disks", "--resync");
        assertThat(BackgroundCommand.sink(server, file).failure())
            .contains("earlier state of its disks");
        try (var _ = BackgroundCommand.sink(server, file, "--resync")) {
          receiver.awaitEqual(server.client(""));
        }
      }
    }
  }

  /// Returns when the sink knows that it has stored a position after the new key.
  private static void deliver(DataServer server, String key, WebhookReceiver receiver) {
    var kv = server.client("").kv();
    long revision = kv.put(key, "").getHeader().getRevision();
    Eventually.holds(
        "a later position",
        DataServer.PATIENCE,
        () ->
            kv.get(POSITION)
                .filter(pair -> pair.getValue().toStringUtf8().contains("cursor"))
                .filter(pair -> pair.getModRevision() > revision)
                .isPresent());
    kv.put(key, "again");
    receiver.awaitEqual(server.client(""));
  }

  private static void copy(Path from, Path to) throws IOException {
    try (var files = Files.walk(from)) {
      for (var file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }
}
