package io.concordkv.tls.context;

import io.concordkv.tls.TlsProtocols;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.ReferenceCountedOpenSslContext;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.internal.tcnative.SSL;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// Builds Netty's BoringSSL contexts for one version of the certificate files. An obstacle is a
/// reason to use the JDK instead, as text for the log.
///
/// @param identity null for a client without a certificate
/// @param signatures sets the signature algorithms of an `SSL*`
record BoringSsl(
    TlsProtocols protocols,
    @Nullable TlsIdentity identity,
    PeerCheck check,
    LongConsumer signatures) {
  /// The suites that Netty enables for the JDK. Its defaults for BoringSSL add RSA key exchange,
  /// which has no forward secrecy.
  private static final List<String> DEFAULT_SUITES =
      List.of(
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
          "TLS_AES_128_GCM_SHA256",
          "TLS_AES_256_GCM_SHA384",
          "TLS_CHACHA20_POLY1305_SHA256");

  /// The JDK's limit. It bounds the native memory of an unauthenticated client.
  private static final int MAX_MESSAGE_BYTES =
      Integer.getInteger("jdk.tls.maxHandshakeMessageSize", 32 << 10);

  private static final Set<Integer> CURVE_BITS = Set.of(256, 384, 521);
  private static final int MIN_RSA_BITS = 1024;
  private static final int MAX_RSA_BITS = 8192;

  /// More than the records and tasks of any handshake.
  private static final int SELF_TEST_STEPS = 64;

  /// Returns the obstacle of the library or of this side's certificate, or null.
  @Nullable String obstacle() {
    if (!OpenSsl.isAvailable()) {
      return "BoringSSL is not available: " + loadFailure(OpenSsl.unavailabilityCause());
    }
    for (var suite : protocols.cipherSuites()) {
      if (!OpenSsl.availableJavaCipherSuites().contains(suite)) {
        return "BoringSSL lacks the cipher suite " + suite;
      }
    }
    if (identity == null) {
      return null;
    }
    if (identity.certificate().getPublicKey() instanceof EdECPublicKey) {
      return "Netty cannot pass an EdDSA key to BoringSSL";
    }
    var obstacle = obstacle(identity.certificate());
    return obstacle != null ? obstacle : selfTest();
  }

  /// Netty tries several file names. The first failure is that of this platform's library.
  private static String loadFailure(Throwable failure) {
    var first = failure.getSuppressed().length == 0 ? failure : failure.getSuppressed()[0];
    return String.valueOf(first.getCause() == null ? first : first.getCause());
  }

  /// Returns the obstacle of this side's certificate, or null.
  private static @Nullable String obstacle(X509Certificate leaf) {
    var usage = leaf.getKeyUsage();
    return usage == null || usage[0]
        ? keyObstacle(leaf)
        : "BoringSSL requires the key usage digitalSignature, which the certificate %s lacks"
            .formatted(CertificateNames.describe(leaf));
  }

  /// Returns the obstacle of a certificate's key, or null.
  static @Nullable String keyObstacle(X509Certificate certificate) {
    var key = certificate.getPublicKey();
    var type = key.getAlgorithm();
    boolean supported = false;
    if (key instanceof RSAPublicKey rsa && type.equals("RSA")) {
      int bits = rsa.getModulus().bitLength();
      supported = bits >= MIN_RSA_BITS && bits <= MAX_RSA_BITS;
      type = "RSA-" + bits;
    } else if (key instanceof ECPublicKey ec) {
      int bits = ec.getParams().getCurve().getField().getFieldSize();
      supported = CURVE_BITS.contains(bits);
      type = "P-" + bits;
    } else if (key instanceof EdECPublicKey edwards) {
      type = edwards.getParams().getName();
      supported = type.equals("Ed25519");
    }
    return supported
        ? null
        : "BoringSSL does not support the %s key of the certificate %s"
            .formatted(type, CertificateNames.describe(certificate));
  }

  /// Runs a handshake in memory, because Netty passes the key and chain to BoringSSL only then.
  private @Nullable String selfTest() {
    var engines = new ArrayList<SSLEngine>();
    try {
      for (var side : List.of(TlsContext.Side.CLIENT, TlsContext.Side.OPEN_SERVER)) {
        var context =
            new BoringSsl(protocols, identity, PeerCheck.UNVERIFIED, signatures)
                .context(side, List.of());
        try {
          engines.add(configure(context.newEngine(ByteBufAllocator.DEFAULT)));
        } finally {
          context.release();
        }
      }
      handshake(engines.get(0), engines.get(1));
      return null;
    } catch (SSLException e) {
      return "BoringSSL rejects the certificate or the settings: " + TlsFailure.reason(e);
    } catch (IllegalStateException e) {
      return e.getMessage();
    } finally {
      engines.forEach(ReferenceCountUtil::release);
    }
  }

  private static void handshake(SSLEngine client, SSLEngine server) throws SSLException {
    var toServer = ByteBuffer.allocate(MAX_MESSAGE_BYTES);
    var toClient = ByteBuffer.allocate(MAX_MESSAGE_BYTES);
    var plain = ByteBuffer.allocate(MAX_MESSAGE_BYTES);
    for (int i = 0; !isEstablished(client); i++) {
      if (i == SELF_TEST_STEPS) {
        throw new SSLException("the handshake does not end");
      }
      step(client, toServer, toClient, plain);
      step(server, toClient, toServer, plain);
    }
  }

  private static void step(SSLEngine engine, ByteBuffer out, ByteBuffer in, ByteBuffer plain)
      throws SSLException {
    engine.wrap(ByteBuffer.allocate(0), out);
    engine.unwrap(in.flip(), plain);
    in.compact();
    for (var task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
      task.run();
    }
  }

  /// Whether the engine was released before it completed its handshake.
  static boolean hasFailed(SSLEngine engine) {
    return ReferenceCountUtil.refCnt(engine) == 0 && !isEstablished(engine);
  }

  private static boolean isEstablished(SSLEngine engine) {
    return !engine.getSession().getCipherSuite().equals("SSL_NULL_WITH_NULL_NULL");
  }

  /// Returns a new context, which the caller must release. It parses the key once.
  ///
  /// @param alpn the application protocols in order of preference
  ReferenceCountedOpenSslContext context(TlsContext.Side side, List<String> alpn)
      throws SSLException {
    var builder =
        side == TlsContext.Side.CLIENT
            ? SslContextBuilder.forClient().keyManager(identity)
            : SslContextBuilder.forServer(identity);
    var suites = protocols.cipherSuites();
    builder
        .sslProvider(SslProvider.OPENSSL_REFCNT)
        .trustManager(new NativePeerCheck(check))
        .clientAuth(side == TlsContext.Side.STRICT_SERVER ? ClientAuth.REQUIRE : ClientAuth.NONE)
        .protocols(protocols.versions())
        .ciphers(suites.isEmpty() ? DEFAULT_SUITES : suites)
        .applicationProtocolConfig(TlsContext.alpn(alpn))
        .option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, MAX_MESSAGE_BYTES);
    var context = (ReferenceCountedOpenSslContext) builder.build();
    context.sessionContext().setSessionCacheEnabled(false);
    return context;
  }

  /// Sets a new engine's signature algorithms, and disables session tickets. A ticket would skip
  /// the check of the certificate for two days, and Netty cannot shorten that time.
  ///
  /// @throws IllegalStateException if that fails. The engine is released then
  SSLEngine configure(SSLEngine engine) {
    long ssl = ((ReferenceCountedOpenSslEngine) engine).sslPointer();
    SSL.setOptions(ssl, SSL.SSL_OP_NO_TICKET);
    try {
      signatures.accept(ssl);
      return engine;
    } catch (IllegalStateException e) {
      ReferenceCountUtil.release(engine);
      throw e;
    }
  }
}
