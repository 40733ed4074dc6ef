package io.concordkv.spring;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Credentials;
import io.concordkv.client.Endpoint;
import io.concordkv.tls.TlsSettings;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.util.StringUtils;

/// Opens clients as the properties describe them.

public final class ClientConnector {
  private final ClientOptions options;
  private final @Nullable SslContext tls;

  /// Resolves the properties without connecting.
  ///
  /// @param bundles called only if the properties name an SSL bundle
  /// @throws IllegalArgumentException if an endpoint or the bundle is unusable, or the user does
  ///   not come with exactly one of password and password file
  public ClientConnector(ConcordProperties properties, Supplier<SslBundles> bundles) {
    var bundle = properties.sslBundle().strip();
    var endpoints =
        properties.endpoints().stream().filter(StringUtils::hasText).map(Endpoint::parse).toList();
    tls = bundle.isEmpty() ? null : context(bundles.get().getBundle(bundle));
    var all =
        ClientOptions.of(endpoints)
            .withDialTimeout(properties.timeout())
            .withCallTimeout(properties.timeout())
            .withCredentials(credentials(properties))
            .withProxy(properties.proxy().strip())
            .withMemberRefresh(properties.memberRefresh())
            .withTls(tls == null ? null : TlsSettings.DEFAULT);
    var keyspace = properties.keyspace().strip();
    options = keyspace.isEmpty() ? all : all.withKeyspace(keyspace);
  }

  /// As the constructor, but in a `@ConcordTest`, the test server replaces the configured cluster.
  /// The test uses separate properties, because beans, imports and refreshes order their property
  /// sources differently.
  public static ClientConnector of(
      ConcordProperties properties, Supplier<SslBundles> bundles, Binder binder) {
    var endpoint = binder.bind("concord.test.endpoint", String.class);
    if (!endpoint.isBound()) {
      return new ClientConnector(properties, bundles);
    }
    var keyspace = binder.bind("concord.test.keyspace", String.class).get();
    var test =
        new ConcordProperties(
            List.of(endpoint.get()),
            keyspace,
            "",
            "",
            "",
            "",
            properties.timeout(),
            "none",
            Duration.ZERO);
    return new ClientConnector(test, bundles);
  }

  /// Opens a new client, which the caller must close. The customizers run in order, after the SSL
  /// bundle is applied.
  public ConcordClient open(List<ConcordChannelCustomizer> customizers) {
    return ConcordClient.open(
        options,
        channel -> {
          if (tls != null) {
            channel.sslContext(tls);
          }
          customizers.forEach(each -> each.customize(channel));
        });
  }

  private static Credentials credentials(ConcordProperties properties) {
    var user = properties.user().strip();
    var file = properties.passwordFile().strip();
    int passwords = (file.isEmpty() ? 0 : 1) + (properties.password().isEmpty() ? 0 : 1);
    if (passwords != (user.isEmpty() ? 0 : 1)) {
      throw new IllegalArgumentException(
          "set concord.user together with either concord.password or concord.password-file");
    }
    return user.isEmpty()
        ? Credentials.none()
        : new Credentials.Supplied(
            user, file.isEmpty() ? properties::password : () -> firstLine(file));
  }

  private static String firstLine(String file) {
    try {
      var text = Files.readString(Path.of(file)).replaceFirst("^\\x{FEFF}", "");
      return text.lines().findFirst().orElse("");
    } catch (CharacterCodingException e) {
      throw new UncheckedIOException("cannot read concord.password-file: save it as UTF-8", e);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read concord.password-file: " + e, e);
    }
  }

  private static SslContext context(SslBundle bundle) {
    var builder =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
            .keyManager(bundle.getManagers().getKeyManagerFactory())
            .trustManager(bundle.getManagers().getTrustManagerFactory())
            .protocols(bundle.getOptions().getEnabledProtocols());
    var ciphers = bundle.getOptions().getCiphers();
    try {
      return (ciphers == null ? builder : builder.ciphers(List.of(ciphers))).build();
    } catch (SSLException e) {
      throw new IllegalArgumentException("concord.ssl-bundle is unusable: " + e.getMessage(), e);
    }
  }
}
