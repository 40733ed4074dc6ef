package io.concordkv.server;

import io.concordkv.base.Check;
import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.edge.keyspace.KeyspaceRules;
import io.concordkv.edge.secure.MemberTls;
import io.concordkv.edge.secure.ServerTls;
import io.concordkv.edge.trace.TracingRules;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.edge.wire.SettingValue;
import io.concordkv.edge.wire.SlowCallRules;
import io.concordkv.plugin.host.PluginDirectory;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Addresses and limits of a server.
///
/// @param listen client addresses
/// @param http additional addresses for probes and metrics only; may be empty
/// @param limits limits of one request
/// @param connections limits of a client connection
/// @param electionTimeout after three election timeouts without a leader, streams that require one
///   end
/// @param drain time limit for pending calls when the server stops
/// @param tls certificates for the secure addresses; null if there are none
/// @param auth logins of users
/// @param httpRules rules for HTTP requests
/// @param keyspaces how calls select a keyspace
/// @param slowCalls the calls that the log reports as slow
/// @param settings all settings that the server was started with, for display
/// @param plugins the plugins that validators may name
/// @param tracing the export of traces, or null if there is none
/// @param memberTls the TLS of connections to other members and clusters
public record ServerConfig(
    List<ListenAddress> listen,
    List<ListenAddress> http,
    RequestLimits limits,
    ConnectionRules connections,
    Duration electionTimeout,
    Duration drain,
    @Nullable ServerTls tls,
    AuthOptions auth,
    HttpRules httpRules,
    KeyspaceRules keyspaces,
    SlowCallRules slowCalls,
    List<SettingValue> settings,
    PluginDirectory plugins,
    @Nullable TracingRules tracing,
    MemberTls memberTls) {
  public ServerConfig {
    listen = List.copyOf(listen);
    http = List.copyOf(http);
    settings = List.copyOf(settings);
    Check.that(
        tls != null
            || Stream.concat(listen.stream(), http.stream()).allMatch(each -> !each.secure()),
        "a secure address needs a certificate");
    Check.that(electionTimeout.isPositive(), "the election timeout must be positive");
  }

  /// Returns a builder with the default values.
  public static Builder builder() {
    return new Builder();
  }

  /// Returns a builder with these values.
  public Builder toBuilder() {
    var copy = new Builder();
    copy.listen = listen;
    copy.http = http;
    copy.limits = limits;
    copy.connections = connections;
    copy.electionTimeout = electionTimeout;
    copy.drain = drain;
    copy.tls = tls;
    copy.auth = auth;
    copy.httpRules = httpRules;
    copy.keyspaces = keyspaces;
    copy.slowCalls = slowCalls;
    copy.settings = settings;
    copy.plugins = plugins;
    copy.tracing = tracing;
    copy.memberTls = memberTls;
    return copy;
  }

  /// Each method sets the component of the same name. [#build] checks the values.
  public static final class Builder {
    private List<ListenAddress> listen = List.of();
    private List<ListenAddress> http = List.of();
    private RequestLimits limits = RequestLimits.DEFAULT;
    private ConnectionRules connections = ConnectionRules.DEFAULT;
    private Duration electionTimeout = Duration.ofSeconds(1);
    private Duration drain = Duration.ofSeconds(2);
    private @Nullable ServerTls tls;
    private AuthOptions auth = AuthOptions.DEFAULT;
    private HttpRules httpRules = HttpRules.DEFAULT;
    private KeyspaceRules keyspaces = KeyspaceRules.DEFAULT;
    private SlowCallRules slowCalls = SlowCallRules.DEFAULT;
    private List<SettingValue> settings = List.of();
    private PluginDirectory plugins = PluginDirectory.of("");
    private @Nullable TracingRules tracing;
    private MemberTls memberTls = MemberTls.DEFAULT;

    private Builder() {}

    public Builder listen(List<ListenAddress> listen) {
      this.listen = listen;
      return this;
    }

    public Builder http(List<ListenAddress> http) {
      this.http = http;
      return this;
    }

    public Builder limits(RequestLimits limits) {
      this.limits = limits;
      return this;
    }

    public Builder connections(ConnectionRules connections) {
      this.connections = connections;
      return this;
    }

    public Builder electionTimeout(Duration electionTimeout) {
      this.electionTimeout = electionTimeout;
      return this;
    }

    public Builder drain(Duration drain) {
      this.drain = drain;
      return this;
    }

    public Builder tls(@Nullable ServerTls tls) {
      this.tls = tls;
      return this;
    }

    public Builder auth(AuthOptions auth) {
      this.auth = auth;
      return this;
    }

    public Builder httpRules(HttpRules httpRules) {
      this.httpRules = httpRules;
      return this;
    }

    public Builder keyspaces(KeyspaceRules keyspaces) {
      this.keyspaces = keyspaces;
      return this;
    }

    public Builder slowCalls(SlowCallRules slowCalls) {
      this.slowCalls = slowCalls;
      return this;
    }

    public Builder settings(List<SettingValue> settings) {
      this.settings = settings;
      return this;
    }

    public Builder plugins(PluginDirectory plugins) {
      this.plugins = plugins;
      return this;
    }

    public Builder tracing(@Nullable TracingRules tracing) {
      this.tracing = tracing;
      return this;
    }

    public Builder memberTls(MemberTls memberTls) {
      this.memberTls = memberTls;
      return this;
    }

    public ServerConfig build() {
      return new ServerConfig(
          listen,
          http,
          limits,
          connections,
          electionTimeout,
          drain,
          tls,
          auth,
          httpRules,
          keyspaces,
          slowCalls,
          settings,
          plugins,
          tracing,
          memberTls);
    }
  }
}
