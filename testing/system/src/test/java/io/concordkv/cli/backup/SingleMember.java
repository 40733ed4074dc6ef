package io.concordkv.cli.backup;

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
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/// A cluster of one member in the process of the test.
final class SingleMember implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofSeconds(60);

  private final List<Object> ends = new CopyOnWriteArrayList<>();
  private final RunningServer server;
  final String address;
  final ConcordClient client;
  final Map<String, String> environment = new HashMap<>();

  SingleMember(Path directory, String... more) {
    var ports = LoopbackPorts.free(2);
    address = "127.0.0.1:" + ports.getFirst();
    var flags = new ArrayList<>(List.of(more));
    flags.addAll(
        List.of(
            "--data-dir=" + directory,
            "--bcrypt-cost=4",
            "--listen-client-urls=http://" + address,
            "--listen-peer-urls=http://127.0.0.1:" + ports.getLast()));
    server =
        RunningServer.start(
            ServerOptions.of(ServerSettings.of(flags, Map.of(), List.of()), ""),
            ends::add,
            ends::add);
    client =
        ConcordClient.open(new ClientOptions(List.of(Endpoint.parse(address)), PATIENCE, PATIENCE));
  }

  /// Runs a command. The words of `line` are separated by spaces; each of `more` is one word.
  Ran run(String line, Object... more) {
    var words =
        new ArrayList<>(
            List.of("--endpoints=" + address, "--command-timeout=60s", "--dial-timeout=60s"));
    words.addAll(List.of(line.split(" ", -1)));
    Stream.of(more).map(Object::toString).forEach(words::add);
    return LocalCommand.run(environment, "", words);
  }

  /// The output of a command that must succeed.
  String ok(String line, Object... more) {
    return run(line, more).succeeded().strip();
  }

  /// The error of a command that must fail.
  String refused(String line, Object... more) {
    var ran = run(line, more);
    assertThat(ran.exit()).as(ran.toString()).isPositive();
    return ran.err();
  }

  String value(String keyspace, String key) {
    return ok("get --print-value-only --keyspace", keyspace, key);
  }

  @Override
  public void close() {
    client.close();
    server.close();
    assertThat(ends).isEmpty();
  }
}
