package io.concordkv.bench.soak;

import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.ClusterAccess;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.IssuedCertificate;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Members with mutual TLS and a backup target. Their data, logs and certificates share a
/// directory.
final class SoakCluster implements AutoCloseable {
  /// The time limit of each call. It only ends runs that would never end.
  static final Duration PATIENCE = Duration.ofMinutes(2);

  private final Path launcher;
  private final Path directory;
  private final IssuedCertificate authority;
  private final IssuedCertificate member;
  private final BenchCluster members;

  /// Starts the members, and waits until they serve.
  ///
  /// @param launcher `bin/concord` of any build
  SoakCluster(Path launcher, Path directory, int size) throws IOException {
    this.launcher = launcher;
    this.directory = Files.createDirectories(directory);
    authority = issue("authority", "authority", null);
    member = issue("member", "member", authority);
    var _ = issue("root", "root", authority);
    // Frequent flushes and short logs let the heap reach its level within minutes.
    var flags = new ArrayList<>(List.of("--snapshot-count=2000", "--snapshot-catchup-entries=500"));
    flags.add("--backup-target=soak=" + repository());
    for (var prefix : List.of("--", "--peer-")) {
      flags.add(prefix + "client-cert-auth");
      flags.add(prefix + "cert-file=" + file("member.pem"));
      flags.add(prefix + "key-file=" + file("member.key"));
      flags.add(prefix + "trusted-ca-file=" + file("authority.pem"));
    }
    var https = new ClusterAccess(true, false);
    members =
        BenchCluster.launch(
            "soak",
            launcher.resolveSibling("etcd"),
            directory.resolve("members"),
            size,
            https,
            flags);
    Runtime.getRuntime().addShutdownHook(new Thread(members::close));
    awaitServing();
  }

  private void awaitServing() {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      try (var root = asRoot("default")) {
        root.maintenance().endpoints().forEach(root.maintenance()::status);
        var _ = root.kv().get("any");
        return;
      } catch (ClientException notYet) {
        if (System.nanoTime() - deadline > 0) {
          throw notYet;
        }
        BenchCluster.pause(1000);
      }
    }
  }

  private static IssuedCertificate.Request request(String name, boolean authority) {
    var from = Instant.now().minus(Duration.ofHours(1));
    return new IssuedCertificate.Request(
        name, "soak", List.of("127.0.0.1"), from, from.plus(Duration.ofDays(3650)), authority);
  }

  /// Replaces the certificate of all ports atomically. The key stays.
  void renewCertificate() throws IOException {
    var renewed = IssuedCertificate.issue(request("member", false), member.keys(), authority);
    var draft = Files.writeString(directory.resolve("member.new"), renewed.pem());
    Files.move(draft, directory.resolve("member.pem"), StandardCopyOption.ATOMIC_MOVE);
  }

  private IssuedCertificate issue(String file, String name, @Nullable IssuedCertificate issuer)
      throws IOException {
    var issued = IssuedCertificate.issue(request(name, issuer == null), issuer);
    Files.writeString(directory.resolve(file + ".pem"), issued.pem());
    Files.writeString(directory.resolve(file + ".key"), issued.keyPem());
    return issued;
  }

  private String file(String name) {
    return directory.resolve(name).toString();
  }

  String repository() {
    return file("backups");
  }

  Path dataDirectory(int member) {
    return directory.resolve("members/n" + member);
  }

  List<Long> processIds() {
    return members.processIds();
  }

  ConcordClient asRoot(String keyspace) {
    return ConcordClient.open(options("root").withKeyspace(keyspace));
  }

  /// Opens a client with a new certificate. There is one such client at a time.
  ConcordClient as(String commonName) throws IOException {
    var _ = issue("client", commonName, authority);
    return ConcordClient.open(options("client"));
  }

  private ClientOptions options(String certificate) {
    var endpoints = ClientOptions.of(members.endpoints().split(",", -1)).endpoints();
    return ClientOptions.of(endpoints)
        .withDialTimeout(PATIENCE)
        .withCallTimeout(PATIENCE)
        .withTls(tls(certificate));
  }

  List<URI> clientUrls() {
    return Stream.of(members.endpoints().split(",", -1)).map(URI::create).toList();
  }

  /// Returns the settings of a client with this certificate, such as `root`.
  TlsSettings tls(String certificate) {
    return TlsSettings.DEFAULT
        .withAuthorities(file("authority.pem"))
        .withCertificate(file(certificate + ".pem"), file(certificate + ".key"));
  }

  /// Runs a command of the tested build as `root`, and throws if it fails.
  void run(String... words) throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of(words));
    command.addFirst(launcher.toString());
    command.add("--endpoints=" + members.endpoints());
    command.add("--cacert=" + file("authority.pem"));
    command.add("--cert=" + file("root.pem"));
    command.add("--key=" + file("root.key"));
    command.add("--dial-timeout=" + PATIENCE.toSeconds() + "s");
    command.add("--command-timeout=" + PATIENCE.toSeconds() + "s");
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IllegalStateException(String.join(" ", words) + " has failed: " + output);
    }
  }

  @Override
  public void close() {
    members.close();
  }
}
