package io.concordkv.tls.context;

import io.concordkv.tls.TlsException;
import io.concordkv.tls.TlsSettings;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/// Creates the TLS engines of one side, with the certificates that its files have at that moment.
///
/// Each connection reads the files again, which takes some 10 µs each. If their content has
/// changed, it replaces the old one. While the new files are unusable, the previous certificates
/// stay in use and the problem is reported once.
///
/// No session is resumed, because that would skip the check of the other side's certificate.
///
/// The engines are those of the JDK, unless the program calls [#preferNative].
///
/// Thread-safe.
public final class TlsContext extends SslContext {
  /// With `true` in this system property, clients accept all certificates of servers that Go can
  /// parse. This adds a security provider to the process.
  public static final String LENIENT_PROPERTY = "concord.tls.lenient";

  private static final String HTTP_2 = "h2";
  private static final String HTTP_1 = "http/1.1";

  /// The same limit as in etcd.
  private static final long HANDSHAKE_MILLIS = 10_000;

  /// The side of a connection, and its demands.
  enum Side {
    /// A server that asks clients for no certificate.
    OPEN_SERVER,
    /// A server that demands a valid certificate.
    STRICT_SERVER,
    CLIENT
  }

  private final TlsSettings settings;
  private final Side side;
  private final String host;
  private final List<String> protocols;
  private final Consumer<String> problems;
  private final OpenPeers open;

  /// The certificate that is presented in place of that in the files, or null if there is none.
  private final @Nullable IssuedCertificate substitute;

  /// Accepts further certificates, beside those of the authorities; see [#alsoTrust].
  private volatile Predicate<X509Certificate> known = ignored -> false;

  /// The last usable content of the files.
  private volatile Loaded current;

  /// The reason why the files are unusable, or empty. Each reason is logged once.
  private volatile String lastProblem = "";

  /// The source of BoringSSL engines, or null if the JDK provides all.
  private volatile @Nullable NativeEngines nativeEngines;

  /// The content of the files, and the objects that were made of it.
  private final class Loaded {
    final List<PemFile> files;
    final @Nullable TlsIdentity identity;
    final PeerCheck check;

    /// The JDK's context for these files, or null until a connection needs it.
    private @Nullable JdkSslContext jdk;

    Loaded(List<PemFile> files, @Nullable TlsIdentity identity, PeerCheck check) {
      this.files = files;
      this.identity = identity;
      this.check = check;
    }

    /// The JDK cannot turn resumption off for one context. But session caches and ticket keys
    /// belong to a context, so a connection with a new one has nothing to resume.
    JdkSslContext jdkForConnection() {
      return jdkContext(identity, check);
    }

    /// Describes the settings, and serves no connection. Most members never need it.
    synchronized JdkSslContext jdk() {
      if (jdk == null) {
        jdk = jdkContext(identity, check);
      }
      return jdk;
    }

    boolean isOf(List<PemFile> others) {
      for (int i = 0; i < files.size(); i++) {
        if (!Arrays.equals(files.get(i).bytes(), others.get(i).bytes())) {
          return false;
        }
      }
      return true;
    }
  }

  private TlsContext(
      TlsSettings settings,
      Side side,
      String host,
      List<String> protocols,
      @Nullable IssuedCertificate substitute,
      Consumer<String> problems) {
    this.substitute = substitute;
    this.settings = settings;
    this.side = side;
    this.host = host;
    this.protocols = protocols;
    this.problems = problems;
    open = new OpenPeers(() -> latest().check, side == Side.CLIENT, problems);
    if (settings.certFile().isEmpty() != settings.keyFile().isEmpty()) {
      throw new TlsException(
          settings.certFile().isEmpty()
              ? "the key %s needs its certificate, too".formatted(settings.keyFile())
              : "the certificate %s needs its key, too".formatted(settings.certFile()));
    }
    if (side != Side.CLIENT || Boolean.getBoolean(LENIENT_PROPERTY)) {
      LenientParsers.acceptMoreCertificates();
    }
    if (side != Side.CLIENT) {
      LenientParsers.ignoreStrictExtensions();
    }
    current = load(read());
    var own = current.identity;
    if (own != null && own.certificate().getNotAfter().toInstant().isBefore(Instant.now())) {
      problems.accept(
          "the certificate in %s expired on %s: replace the file, no restart is needed"
              .formatted(settings.certFile(), own.certificate().getNotAfter().toInstant()));
    }
  }

  /// Creates the context of a server that speaks HTTP. A client that offers HTTP/2 gets it, since
  /// gRPC needs it.
  ///
  /// @param strict whether clients need a valid certificate
  /// @param problems receives messages about unusable new files
  /// @throws TlsException if the files are unusable
  public static TlsContext server(TlsSettings settings, boolean strict, Consumer<String> problems) {
    if (settings.certFile().isEmpty()) {
      throw new TlsException("a server needs a certificate and its key for TLS");
    }
    return new TlsContext(
        settings,
        strict ? Side.STRICT_SERVER : Side.OPEN_SERVER,
        "",
        List.of(HTTP_2, HTTP_1),
        null,
        problems);
  }

  /// Creates the context of connections to one server.
  ///
  /// @param host name or address that the certificate of the server must be for
  /// @param http2 whether the connection speaks HTTP/2
  /// @param problems receives messages about unusable new files
  /// @throws TlsException if the files are unusable
  public static TlsContext client(
      TlsSettings settings, String host, boolean http2, Consumer<String> problems) {
    return new TlsContext(
        settings, Side.CLIENT, host, http2 ? List.of(HTTP_2) : List.of(), null, problems);
  }

  /// Creates the context of HTTP/2 connections to one server.
  ///
  /// @param substitute a certificate to present in place of that in `settings`, or null
  public static TlsContext client(
      TlsSettings settings,
      String host,
      @Nullable IssuedCertificate substitute,
      Consumer<String> problems) {
    return new TlsContext(settings, Side.CLIENT, host, List.of(HTTP_2), substitute, problems);
  }

  /// Uses BoringSSL where possible, and otherwise the JDK. Internal: members call it once, before
  /// the first connection. Each engine must then be released, as an `SslHandler` in a pipeline
  /// does, and a server must call [#releaseNative].
  ///
  /// @param signatures sets the signature algorithms of an `SSL*`, for which Netty has no method.
  ///   Its [IllegalStateException] selects the JDK
  /// @param log receives the provider whenever it changes, with the reason for a fallback
  public synchronized TlsContext preferNative(LongConsumer signatures, Consumer<String> log) {
    nativeEngines = new NativeEngines(side, signatures, log);
    loadNative(current);
    if (!isNative()) {
      // Spares the connection thread the loading of the classes.
      current.jdk();
    }
    return this;
  }

  /// Frees a server's native memory as soon as its connections have closed. Internal.
  public void releaseNative() {
    var engines = nativeEngines;
    if (engines != null) {
      engines.close();
    }
  }

  private boolean isNative() {
    var engines = nativeEngines;
    return engines != null && engines.isActive();
  }

  private void loadNative(Loaded loaded) {
    var engines = nativeEngines;
    if (engines != null) {
      boolean ownAuthorities = verifiesPeer() && !settings.authoritiesFile().isEmpty();
      engines.load(
          settings.protocols(),
          loaded.identity,
          loaded.check,
          ownAuthorities ? List.of(loaded.check.getAcceptedIssuers()) : List.of(),
          protocols);
    }
  }

  /// Accepts the certificates for which `known` is true, whatever their authority, names and uses.
  /// They must be neither expired nor revoked.
  public void alsoTrust(Predicate<X509Certificate> known) {
    this.known = known;
  }

  /// Returns the certificate that the files have now, or null if this side has none.
  public @Nullable X509Certificate certificate() {
    latest();
    var identity = current.identity;
    return identity == null ? null : identity.certificate();
  }

  /// Returns the expiry of the certificates in use, after a look at the files. Internal.
  public ChainExpiry expiry() {
    return ChainExpiry.of(
        chain(),
        settings.authoritiesFile().isEmpty() ? List.of() : List.of(check().getAcceptedIssuers()));
  }

  /// Returns the reason why the files are unusable now, which would fail a start. Internal.
  public Optional<String> fileProblem() {
    latest();
    return Optional.of(lastProblem).filter(problem -> !problem.isEmpty());
  }

  /// Returns this side's certificate and its chain, after a look at the files. The list is empty
  /// without a certificate.
  List<X509Certificate> chain() {
    var identity = latest().identity;
    return identity == null ? List.of() : List.of(identity.getCertificateChain(""));
  }

  PeerCheck check() {
    return current.check;
  }

  boolean checksAddress() {
    return settings.addressChecked();
  }

  /// Whether the other side needs a valid certificate.
  public boolean verifiesPeer() {
    return side == Side.CLIENT ? settings.verified() : side == Side.STRICT_SERVER;
  }

  /// Whether this server refuses a client that presents the certificate of the server.
  public boolean refusesOwnCertificate() {
    var loaded = current;
    try {
      if (side == Side.STRICT_SERVER && loaded.identity != null) {
        loaded.check.checkClientTrusted(loaded.identity.getCertificateChain(""), "");
      }
      return false;
    } catch (CertificateException ignored) {
      return true;
    }
  }

  private List<PemFile> read() {
    return Stream.of(
            settings.certFile(),
            settings.keyFile(),
            settings.authoritiesFile(),
            settings.revocationFile())
        .map(path -> path.isEmpty() ? new PemFile("", new byte[0]) : PemFile.read(path))
        .toList();
  }

  private Loaded load(List<PemFile> files) {
    var identity =
        substitute != null
            ? TlsIdentity.of(substitute)
            : settings.certFile().isEmpty() ? null : TlsIdentity.of(files.get(0), files.get(1));
    var authorities =
        !settings.authoritiesFile().isEmpty()
            ? new TrustedAuthorities(CertificateFile.usable(files.get(2), problems))
            : side == Side.OPEN_SERVER || !settings.verified()
                ? new TrustedAuthorities(List.of())
                : TrustedAuthorities.ofSystem(problems);
    var revoked =
        settings.revocationFile().isEmpty()
            ? RevocationList.EMPTY
            : RevocationList.parse(files.getLast());
    var check = new PeerCheck(authorities, revoked, settings, host, each -> known.test(each));
    return new Loaded(files, identity, check);
  }

  private JdkSslContext jdkContext(@Nullable TlsIdentity identity, PeerCheck check) {
    try {
      var java = SSLContext.getInstance("TLS");
      java.init(
          identity == null ? new KeyManager[0] : new KeyManager[] {identity},
          new TrustManager[] {check},
          null);
      var suites = settings.protocols().cipherSuites();
      return new JdkSslContext(
          java,
          side == Side.CLIENT,
          suites.isEmpty() ? null : suites,
          SupportedCipherSuiteFilter.INSTANCE,
          alpn(protocols),
          side == Side.STRICT_SERVER ? ClientAuth.REQUIRE : ClientAuth.NONE,
          settings.protocols().versions().toArray(String[]::new),
          false);
    } catch (GeneralSecurityException e) {
      throw new TlsException("Java rejects the TLS settings: " + e.getMessage(), e);
    }
  }

  static ApplicationProtocolConfig alpn(List<String> protocols) {
    return protocols.isEmpty()
        ? ApplicationProtocolConfig.DISABLED
        : new ApplicationProtocolConfig(
            Protocol.ALPN,
            SelectorFailureBehavior.NO_ADVERTISE,
            SelectedListenerFailureBehavior.ACCEPT,
            protocols);
  }

  /// Reads the files under the lock, so that older content never replaces newer content.
  private synchronized void reload() {
    var files = read();
    if (!current.isOf(files)) {
      var loaded = load(files);
      loadNative(loaded);
      current = loaded;
    }
  }

  private Loaded latest() {
    try {
      if (!current.isOf(read())) {
        reload();
      }
      lastProblem = "";
    } catch (TlsException e) {
      var problem = String.valueOf(e.getMessage());
      if (!problem.equals(lastProblem)) {
        lastProblem = problem;
        problems.accept(problem + ". The previous certificates stay in use");
      }
    }
    return current;
  }

  @Override
  public boolean isClient() {
    return side == Side.CLIENT;
  }

  @Override
  public List<String> cipherSuites() {
    return current.jdk().cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // gRPC asks for it
  public ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return isNative() ? () -> protocols : current.jdk().applicationProtocolNegotiator();
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator memory) {
    return newEngine(memory, null, -1);
  }

  /// @param peer for a server, the address of the client
  @Override
  public SSLEngine newEngine(ByteBufAllocator memory, @Nullable String peer, int port) {
    var loaded = latest();
    var engines = nativeEngines;
    var engine = engines == null ? null : engines.engine(memory, peer, port, protocols);
    return engine != null ? engine : loaded.jdkForConnection().newEngine(memory, peer, port);
  }

  /// Returns the handler of one connection. It closes the connection if the handshake takes more
  /// than ten seconds, or if a new CA file or revocation list rejects the other side.
  public SslHandler handler(Channel channel) {
    return handler(channel, true);
  }

  /// Returns the [handler][#handler(Channel)] of one connection, with or without HTTP/2.
  ///
  /// @param http2 if false, a server declines HTTP/2
  public SslHandler handler(Channel channel, boolean http2) {
    String peer = null;
    int port = -1;
    if (isClient()) {
      peer = host;
      port = 0;
    } else if (channel.remoteAddress() instanceof InetSocketAddress client) {
      peer = client.getAddress().getHostAddress();
      port = client.getPort();
    }
    var loaded = latest();
    var engines = nativeEngines;
    var alpn = http2 ? protocols : List.of(HTTP_1);
    var handler = engines == null ? null : engines.handler(channel.alloc(), peer, port, alpn);
    if (handler == null) {
      var engine = loaded.jdkForConnection().newEngine(channel.alloc(), peer, port);
      handler = new JdkHandler(engine);
      if (!http2) {
        withoutHttp2(handler);
      }
    }
    handler.setHandshakeTimeoutMillis(HANDSHAKE_MILLIS);
    if (verifiesPeer()) {
      open.follow(channel, handler, loaded.check);
    }
    return handler;
  }

  /// Changes the handler of a server's connection, before its handshake, to decline HTTP/2. It
  /// needs an engine of the JDK.
  public static SslHandler withoutHttp2(SslHandler handler) {
    handler
        .engine()
        .setHandshakeApplicationProtocolSelector(
            (ignored, offered) -> offered.contains(HTTP_1) ? HTTP_1 : "");
    return handler;
  }

  /// Returns a new Java context for clients that do not use Netty, with the current certificates.
  /// Its connections can resume each other's sessions.
  public SSLContext java() {
    return latest().jdkForConnection().context();
  }

  @Override
  public SSLSessionContext sessionContext() {
    return current.jdk().sessionContext();
  }
}
