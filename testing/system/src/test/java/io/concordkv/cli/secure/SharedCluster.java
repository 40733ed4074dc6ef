package io.concordkv.cli.secure;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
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
    // Several processes run tests.
    var directory = TestCluster.fresh("shared-" + ProcessHandle.current().pid());
    var cluster = new SecureCluster(directory, SIZE, SecureCluster.ALSO_PLAIN, "--bcrypt-cost=4");
    cluster.found();
    return cluster;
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
    var urls = IntStream.range(0, SIZE).mapToObj(servers()::url).toArray(String[]::new);
    return ClientOptions.of(urls)
        .withCallTimeout(LIMIT)
        .withTls(servers().certificates().clientSettings());
  }

  /// Returns the flags of a client program, with the user.
  List<String> flags() {
    var flags = new ArrayList<>(servers().certificates().clientFlags());
    flags.add("--user=" + USER + ":" + PASSWORD);
    return flags;
  }
}
