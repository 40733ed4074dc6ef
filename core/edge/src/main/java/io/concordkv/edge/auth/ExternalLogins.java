package io.concordkv.edge.auth;

import io.concordkv.plugin.Authenticator;
import io.concordkv.plugin.AuthenticatorFactory;
import io.concordkv.plugin.LoginVerdict;
import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.host.LoadedPlugin;
import io.concordkv.plugin.threads.PluginThreads;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// One configured [Authenticator], with its threads and the roles of its groups. Any thread may
/// call it.
public final class ExternalLogins implements AutoCloseable {
  /// The threads mostly wait for the other system.
  private static final int THREADS = 16;

  private static final int MAX_NAME_CHARS = 256;
  private static final int MAX_SECRET_CHARS = 64 << 10;

  private final String name;
  private final LoadedPlugin plugin;
  private final Authenticator authenticator;
  private final List<Grant> grants;
  private final Duration timeout;
  private final PluginThreads threads;
  private final TokenAges ages = new TokenAges();
  private final AtomicLong warnedSecond = new AtomicLong(Long.MIN_VALUE);

  /// Gives the members of a group a role in a keyspace.
  public record Grant(String keyspace, String group, String role) {}

  /// @param name the part of the user names before the slash
  /// @throws PluginException if the plugin refuses its settings
  public ExternalLogins(
      String name,
      LoadedPlugin plugin,
      PluginSettings settings,
      List<Grant> grants,
      Duration timeout) {
    this.name = name;
    this.plugin = plugin;
    this.grants = List.copyOf(grants);
    this.timeout = timeout;
    var groups = Set.copyOf(grants.stream().map(Grant::group).toList());
    authenticator =
        plugin.call(() -> plugin.factory(AuthenticatorFactory.class).create(settings, groups));
    threads = new PluginThreads(plugin.name(), THREADS);
  }

  public String name() {
    return name;
  }

  public String plugin() {
    return plugin.name();
  }

  /// Asks the plugin, and never blocks.
  ///
  /// @param user the part of the name after the slash
  public CompletableFuture<LoginVerdict> check(String user, String secret) {
    if (user.isEmpty()
        || user.length() > MAX_NAME_CHARS
        || secret.isEmpty()
        || secret.length() > MAX_SECRET_CHARS) {
      return CompletableFuture.completedFuture(
          new LoginVerdict.Refused("the name or the secret is empty or too long"));
    }
    return threads.call(
        timeout,
        () -> plugin.call(() -> Objects.requireNonNull(authenticator.authenticate(user, secret))));
  }

  /// Returns the time at which an accepted secret was issued; see [TokenAges#issuedMillis].
  public long issuedMillis(String secret) {
    return ages.issuedMillis(secret, System.currentTimeMillis());
  }

  /// True once a second. During an outage, clients repeat their logins much more often.
  public boolean mayWarn() {
    long second = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime());
    return warnedSecond.getAndSet(second) != second;
  }

  /// The roles that `groups` have in a keyspace.
  public List<String> roles(String keyspace, Set<String> groups) {
    return grants.stream()
        .filter(each -> each.keyspace.equals(keyspace) && groups.contains(each.group))
        .map(Grant::role)
        .distinct()
        .toList();
  }

  /// Does not wait for the plugin.
  @Override
  public void close() {
    var _ = threads.call(timeout, Executors.callable(() -> plugin.run(authenticator::close)));
  }
}
