package io.concordkv.cli.secure;

import io.concordkv.cli.ProcessCluster;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.tls.TlsSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Three servers with TLS that several test classes share. They start with the first class and run
/// until the last one has ended. Each port also accepts connections without TLS.
final class SharedCluster implements BeforeAllCallback, AfterAllCallback {
  static final String USER = "root";
  static final String PASSWORD = "secret";

  private static final int SIZE = 3;
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final boolean users;
  private @Nullable SecureCluster servers;

  /// @param users whether the tests of this class need permissions
  SharedCluster(boolean users) {
    this.users = users;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    servers =
        context
            .getStore(
                ExtensionContext.StoreScope.LAUNCHER_SESSION,
                ExtensionContext.Namespace.create(SharedCluster.class))
            .computeIfAbsent(SharedCluster.class, _ -> start(), SecureCluster.class);
    if (users) {
      enableUsers();
    }
  }

  private static SecureCluster start() {
    try {
      // Several processes run tests.
      var name = "shared-" + ProcessHandle.current().pid();
      var directory = Path.of("target", "clusters", name).toAbsolutePath();
      ProcessCluster.delete(directory);
      var cluster =
          new SecureCluster(Files.createDirectories(directory), SIZE, true, "--bcrypt-cost=4");
      for (int i = 0; i < SIZE; i++) {
        cluster.start(i, cluster.members(SIZE), "new");
      }
      for (int i = 0; i < SIZE; i++) {
        cluster.server(i).awaitReady(ProcessCluster.READY);
      }
      return cluster;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Adds the user [#USER] and requires a login from then on.
  void enableUsers() {
    try (var client = ConcordClient.open(options())) {
      var auth = client.auth();
      if (!auth.users().getUsersList().contains(USER)) {
        var _ = auth.addUser(USER, PASSWORD);
        var _ = auth.grantRole(USER, "root");
      }
      var _ = auth.enable();
    }
  }

  void disableUsers() {
    try (var client = ConcordClient.open(options().withUser(USER, PASSWORD))) {
      var _ = client.auth().disable();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    if (users && servers != null) {
      disableUsers();
    }
  }

  SecureCluster servers() {
    return Objects.requireNonNull(servers);
  }

  /// Returns the options of a client with TLS and all endpoints.
  ClientOptions options() {
    var urls = IntStream.range(0, SIZE).mapToObj(servers()::clientUrl).toArray(String[]::new);
    return ClientOptions.of(urls)
        .withCallTimeout(LIMIT)
        .withTls(
            TlsSettings.DEFAULT
                .withAuthorities(servers().file("authority.pem"))
                .withCertificate(servers().file("client.pem"), servers().file("client.key")));
  }

  /// Returns the flags of a client program, with the user.
  List<String> flags() {
    var flags = new ArrayList<>(servers().clientFlags());
    flags.add("--user=" + USER + ":" + PASSWORD);
    return flags;
  }
}
