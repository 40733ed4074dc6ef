package io.concordkv.tls.context;

import io.concordkv.tls.TlsProtocols;
import io.concordkv.tls.context.TlsContext.Side;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ReferenceCountedOpenSslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// Creates the BoringSSL engines of a [TlsContext].
///
/// If the library, the files or the settings have an obstacle, all connections use the JDK until
/// the files change. A handshake never affects that choice, because anybody can let one fail.
///
/// An engine retains its context, and its `SslHandler` releases it. A server keeps its contexts
/// until the files change or it closes. A client dials rarely and builds a context for each
/// connection, so it needs no closing.
///
/// Thread-safe.
final class NativeEngines {
  private static final String UNSUPPORTED =
      "a handshake with BoringSSL failed. If the other side has a certificate, it needs the key"
          + " usage digitalSignature and a key of type P-256, P-384, P-521, Ed25519 or RSA. Reissue"
          + " it, or force the JDK with CONCORD_SERVER_JAVA_OPTS=-Dio.netty.handler.ssl.noOpenSsl=true";

  private final Side side;
  private final LongConsumer signatures;
  private final Consumer<String> log;
  private final RefusalLog failures;

  /// A client's last engine whose handler belongs to gRPC.
  private volatile @Nullable SSLEngine unobserved;

  // The fields below are guarded by this.

  /// A server's contexts by their application protocols.
  private final Map<List<String>, ReferenceCountedOpenSslContext> contexts = new HashMap<>();

  /// Null while all connections use the JDK.
  private @Nullable BoringSsl provider;

  /// Whether new files no longer select BoringSSL.
  private boolean closed;

  /// The last logged line, so that a reload does not repeat it.
  private String logged = "";

  NativeEngines(Side side, LongConsumer signatures, Consumer<String> log) {
    this.signatures = signatures;
    this.side = side;
    this.log = log;
    failures = new RefusalLog(log);
  }

  /// Selects the provider for new files, and releases the contexts of the previous ones.
  ///
  /// @param authorities the configured CAs. Their key types are likely those of the other side.
  synchronized void load(
      TlsProtocols protocols,
      @Nullable TlsIdentity identity,
      PeerCheck check,
      List<X509Certificate> authorities,
      List<String> alpn) {
    if (closed) {
      return;
    }
    release();
    var next = new BoringSsl(protocols, identity, check, signatures);
    var obstacle =
        authorities.stream()
            .map(BoringSsl::keyObstacle)
            .filter(Objects::nonNull)
            .findFirst()
            .orElseGet(next::obstacle);
    if (obstacle != null) {
      fallBack(obstacle);
      return;
    }
    provider = next;
    var trial = create(alpn, each -> each.newEngine(ByteBufAllocator.DEFAULT), engine -> engine);
    if (trial != null) {
      ReferenceCountUtil.release(trial);
      announce("provider=BoringSSL");
    }
  }

  /// Returns the handler of a connection, or null if it must use the JDK.
  @Nullable SslHandler handler(
      ByteBufAllocator memory, @Nullable String peer, int port, List<String> alpn) {
    var handler =
        create(
            alpn,
            each -> each.newHandler(memory, peer, port, HandshakeThreads.THREAD_POOL),
            SslHandler::engine);
    if (handler != null) {
      handler
          .handshakeFuture()
          .addListener(done -> {
            if (!done.isSuccess() && TlsFailure.mayDependOnProvider(done.cause())) {
              failed(peer);
            }
          });
    }
    return handler;
  }

  /// Returns the engine of a connection, or null if it must use the JDK. gRPC asks for it once the
  /// socket is connected, and does not report the handshake's result.
  @Nullable SSLEngine engine(
      ByteBufAllocator memory, @Nullable String peer, int port, List<String> alpn) {
    var previous = unobserved;
    if (previous != null && BoringSsl.hasFailed(previous)) {
      failed(previous.getPeerHost());
    }
    var engine = create(alpn, each -> each.newEngine(memory, peer, port), each -> each);
    unobserved = side == Side.CLIENT ? engine : null;
    return engine;
  }

  /// Returns a configured engine or handler, or null if the connection must use the JDK.
  private synchronized <T> @Nullable T create(
      List<String> alpn,
      Function<ReferenceCountedOpenSslContext, T> factory,
      Function<T, SSLEngine> engineOf) {
    if (provider == null) {
      return null;
    }
    var context = contexts.get(alpn);
    try {
      context = context == null ? provider.context(side, alpn) : context;
    } catch (SSLException e) {
      fallBack("BoringSSL rejects the CAs or the settings: " + TlsFailure.reason(e));
      return null;
    }
    if (side != Side.CLIENT) {
      contexts.put(alpn, context);
    }
    try {
      var created = factory.apply(context);
      provider.configure(engineOf.apply(created));
      return created;
    } catch (IllegalStateException e) {
      fallBack(String.valueOf(e.getMessage()));
      return null;
    } finally {
      if (side == Side.CLIENT) {
        context.release();
      }
    }
  }

  private void failed(@Nullable String peer) {
    failures.report("address=" + peer + " " + UNSUPPORTED);
  }

  synchronized boolean isActive() {
    return provider != null;
  }

  private void fallBack(String obstacle) {
    release();
    announce("provider=JDK reason=\"" + obstacle.replace('"', '\'') + "\"");
  }

  private void announce(String line) {
    if (!line.equals(logged)) {
      logged = line;
      log.accept(line);
    }
  }

  private void release() {
    provider = null;
    contexts.values().forEach(ReferenceCountedOpenSslContext::release);
    contexts.clear();
  }

  synchronized void close() {
    closed = true;
    release();
  }
}
