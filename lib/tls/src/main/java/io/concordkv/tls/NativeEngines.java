package io.concordkv.tls;

import io.concordkv.tls.TlsContext.Side;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ReferenceCountedOpenSslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// Creates the BoringSSL engines of a [TlsContext], and decides which connections use the JDK.
///
/// | event | connections that use the JDK |
/// |---|---|
/// | the library, the files or the settings have an obstacle | all, until the files change |
/// | the other side sends no certificate or ends the handshake, perhaps because of its key type | the next few of that address |
/// | BoringSSL rejects a message that the JDK might accept | all of that address |
/// | a trusted certificate of the other side has an obstacle | all, until the restart |
///
/// An engine retains its context, and its `SslHandler` releases it. A server keeps its contexts
/// until the files change or it closes. A client dials rarely and builds a context for each
/// connection, so it needs no closing.
///
/// Thread-safe.
final class NativeEngines {
  /// Other clients at the same address may connect before the failed one retries.
  static final int ACCEPTS_AFTER_FAILURE = 32;

  private static final int DIALS_AFTER_FAILURE = 2;
  private static final int MAX_ADDRESSES = 1024;

  private final Side side;
  private final LongConsumer signatures;
  private final Consumer<String> log;
  private final RefusalLog failures;

  /// A client's last engine whose handler belongs to gRPC.
  private volatile @Nullable SSLEngine unobserved;

  // The fields below are guarded by this.

  /// A server's contexts by their application protocols.
  private final Map<List<String>, ReferenceCountedOpenSslContext> contexts = new HashMap<>();

  /// The remaining JDK connections of each address, oldest failure first.
  private final Map<String, Integer> retries = new LinkedHashMap<>();

  /// Null while all connections use the JDK.
  private @Nullable BoringSsl provider;

  /// Whether new files no longer select BoringSSL.
  private boolean closed;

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
    if (consumeRetry(peer)) {
      return null;
    }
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
              retryWithJdk(peer, TlsFailure.isUnsupportedInput(done.cause()));
            }
          });
    }
    return handler;
  }

  /// Returns the engine of a connection, or null if it must use the JDK. gRPC asks for it once the
  /// socket is connected, and does not report the handshake's result.
  @Nullable SSLEngine engine(
      ByteBufAllocator memory, @Nullable String peer, int port, List<String> alpn) {
    // Outside the lock: an engine holds its own lock while it calls `trusted`.
    var previous = unobserved;
    if (previous != null && BoringSsl.hasFailed(previous)) {
      retryWithJdk(previous.getPeerHost(), false);
    }
    var engine =
        consumeRetry(peer)
            ? null
            : create(alpn, each -> each.newEngine(memory, peer, port), each -> each);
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

  private synchronized void retryWithJdk(@Nullable String peer, boolean permanent) {
    var address = String.valueOf(peer);
    int count = side == Side.CLIENT ? DIALS_AFTER_FAILURE : ACCEPTS_AFTER_FAILURE;
    if (!retries.containsKey(address)) {
      failures.report(
          "provider=JDK address=%s connections=%s reason=\"a handshake with BoringSSL failed\""
              .formatted(peer == null ? "local" : peer, permanent ? "all" : count));
    }
    retries.merge(address, permanent ? Integer.MAX_VALUE : count, Math::max);
    if (retries.size() > MAX_ADDRESSES) {
      retries.remove(retries.keySet().iterator().next());
    }
  }

  private synchronized boolean consumeRetry(@Nullable String peer) {
    var address = String.valueOf(peer);
    boolean found = retries.containsKey(address);
    retries.computeIfPresent(address, (ignored, left) -> left == 1 ? null : left - 1);
    return found;
  }

  /// Takes note of a certificate that has passed the [PeerCheck].
  void trusted(X509Certificate leaf) {
    var obstacle = BoringSsl.obstacle(leaf);
    if (obstacle != null) {
      synchronized (this) {
        if (provider != null) {
          closed = true;
          fallBack(obstacle);
        }
      }
    }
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
