package io.concordkv.cli.maintenance;

import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Credentials;
import org.jspecify.annotations.Nullable;

/// Lets the root of the cluster save or inspect a keyspace that has users of its own. `--user` may
/// name a user of either kind.
public final class ClusterRootLogin {
  private static final String DEFAULT = "default";

  private ClusterRootLogin() {}

  /// Returns `options` with a token of the default keyspace, if their user cannot log in to the
  /// selected keyspace, but to that one. Otherwise returns them unchanged.
  public static ClientOptions ifNeeded(ClientOptions options) {
    if (options.keyspace().isEmpty()
        || options.keyspace().equals(DEFAULT)
        || !(options.credentials() instanceof Credentials.Password user)) {
      return options;
    }
    var token = token(options, user);
    if (token == null) {
      token = token(options.withKeyspace(DEFAULT), user);
    }
    return token == null ? options : options.withCredentials(new Credentials.Token(token));
  }

  /// Returns null if the keyspace refuses the login.
  private static @Nullable String token(ClientOptions options, Credentials.Password user) {
    try (var client = ConcordClient.open(options)) {
      return client.auth().login(user.user(), user.password());
    } catch (ClientException.Rejected _) {
      return null;
    }
  }
}
