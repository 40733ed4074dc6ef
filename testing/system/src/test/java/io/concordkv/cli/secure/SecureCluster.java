package io.concordkv.cli.secure;

import io.concordkv.cli.ServerUnderTest;
import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.cli.programs.StartedServer;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.tls.IssuedCertificate;
import io.concordkv.tls.TlsSettings;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Servers that demand certificates of clients and of each other.
final class SecureCluster implements AutoCloseable {
  private final Path directory;
  private final List<Integer> ports;
  private final boolean plain;
  private final List<String> flags;
  private final List<StartedServer> servers = new ArrayList<>();
  private final IssuedCertificate authority = issue("authority", null);

  /// @param size number of servers that may start
  SecureCluster(Path directory, int size, String... flags) {
    this(directory, size, false, flags);
  }

  /// @param plain whether clients may connect without TLS, too
  SecureCluster(Path directory, int size, boolean plain, String... flags) {
    this.directory = directory;
    this.plain = plain;
    this.flags = List.of(flags);
    ports = LoopbackPorts.free(2 * size);
    write("authority", authority);
    write("client", issue("client", authority));
    write("server", issue("server", authority));
  }

  private static IssuedCertificate issue(String name, @Nullable IssuedCertificate issuer) {
    var now = Instant.now();
    return IssuedCertificate.issue(
        new IssuedCertificate.Request(
            name,
            "test",
            List.of("127.0.0.1", "localhost"),
            now.minus(Duration.ofHours(1)),
            now.plus(Duration.ofHours(1)),
            issuer == null),
        issuer);
  }

  private void write(String name, IssuedCertificate issued) {
    try {
      Files.writeString(directory.resolve(name + ".pem"), issued.pem());
      Files.writeString(directory.resolve(name + ".key"), issued.keyPem());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Replaces the certificate of all servers by one of another authority, and the list of trusted
  /// authorities by that one.
  void replaceCertificates() {
    var other = issue("other authority", null);
    write("authority", other);
    write("server", issue("server", other));
    write("client", issue("client", other));
  }

  String file(String name) {
    return directory.resolve(name).toString();
  }

  String clientUrl(int index) {
    return "https://127.0.0.1:" + ports.get(2 * index);
  }

  /// The same port without TLS and certificates.
  String plainUrl(int index) {
    return "http://127.0.0.1:" + ports.get(2 * index);
  }

  String peerUrl(int index) {
    return "https://127.0.0.1:" + ports.get(2 * index + 1);
  }

  /// Returns the value of `--initial-cluster` for the first servers.
  String members(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> "n" + i + "=" + peerUrl(i))
        .collect(Collectors.joining(","));
  }

  /// Starts a server in the process of the test.
  void start(int index, String members, String state) {
    keep(index, new InProcessServer(arguments(index, members, state)));
  }

  /// Starts a server as a process, which [StartedServer#stop] kills.
  void startProcess(int index, String members, String state) {
    var arguments = arguments(index, members, state);
    arguments.addFirst("server");
    keep(index, ServerUnderTest.start(directory.resolve("n" + index + ".log"), arguments));
  }

  private List<String> arguments(int index, String members, String state) {
    var arguments =
        new ArrayList<>(
            List.of(
                "--name=n" + index,
                "--data-dir=" + directory.resolve("n" + index),
                "--listen-client-urls=" + clientUrl(index) + (plain ? "," + plainUrl(index) : ""),
                "--listen-peer-urls=" + peerUrl(index),
                "--initial-cluster=" + members,
                "--initial-cluster-state=" + state,
                "--client-cert-auth",
                "--peer-client-cert-auth"));
    for (var prefix : List.of("--", "--peer-")) {
      arguments.add(prefix + "cert-file=" + file("server.pem"));
      arguments.add(prefix + "key-file=" + file("server.key"));
      arguments.add(prefix + "trusted-ca-file=" + file("authority.pem"));
    }
    arguments.addAll(flags);
    return arguments;
  }

  private void keep(int index, StartedServer server) {
    if (index < servers.size()) {
      servers.set(index, server);
    } else {
      servers.add(server);
    }
  }

  StartedServer server(int index) {
    return servers.get(index);
  }

  /// Returns the URLs for clients with TLS, separated by commas.
  String clientUrls() {
    return IntStream.range(0, servers.size())
        .mapToObj(this::clientUrl)
        .collect(Collectors.joining(","));
  }

  /// Returns the flags of a client program.
  List<String> clientFlags() {
    return List.of(
        "--cacert=" + file("authority.pem"),
        "--cert=" + file("client.pem"),
        "--key=" + file("client.key"));
  }

  ConcordClient client(int index) {
    return ConcordClient.open(
        new ClientOptions(
                GlobalOptions.endpoints(clientUrl(index)),
                Duration.ofSeconds(10),
                Duration.ofSeconds(30))
            .withTls(
                TlsSettings.DEFAULT
                    .withAuthorities(file("authority.pem"))
                    .withCertificate(file("client.pem"), file("client.key"))));
  }

  @Override
  public void close() {
    StartedServer.stopAll(servers);
  }
}
