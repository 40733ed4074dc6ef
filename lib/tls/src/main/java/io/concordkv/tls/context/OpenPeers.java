package io.concordkv.tls.context;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;

/// The open connections of a context that verifies the other side. Each second it looks for a new
/// CA file or revocation list, and closes the connections whose certificates fail with it.
///
/// Thread-safe.
@SuppressWarnings("FutureReturnValueIgnored") // The futures of Netty report nothing of use here.
final class OpenPeers {
  private static final long INTERVAL_MILLIS = 1000;

  private final Supplier<PeerCheck> latest;
  private final boolean ofServers;
  private final Consumer<String> problems;
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

  /// Whether a review is scheduled. None is while no connection is open.
  private final AtomicBoolean scheduled = new AtomicBoolean();

  private static final class Connection {
    final Channel channel;
    final SslHandler handler;

    /// The rules that the certificate has last been checked with.
    volatile PeerCheck checked;

    Connection(Channel channel, SslHandler handler, PeerCheck checked) {
      this.channel = channel;
      this.handler = handler;
      this.checked = checked;
    }

    /// Bypasses the handlers, because HTTP/2 would first let its open streams finish.
    void abort() {
      var first = channel.pipeline().firstContext();
      if (first != null) {
        first.close();
      }
    }
  }

  /// @param latest returns the rules in the files
  /// @param ofServers whether the other sides are servers
  /// @param problems receives a message for each rejected certificate
  OpenPeers(Supplier<PeerCheck> latest, boolean ofServers, Consumer<String> problems) {
    this.latest = latest;
    this.ofServers = ofServers;
    this.problems = problems;
  }

  /// Follows a connection from the end of its handshake, which uses `check`, until it is closed.
  void follow(Channel channel, SslHandler handler, PeerCheck check) {
    var connection = new Connection(channel, handler, check);
    handler
        .handshakeFuture()
        .addListener(handshake -> {
          if (handshake.isSuccess()) {
            connections.add(connection);
            channel.closeFuture().addListener(closed -> connections.remove(connection));
            schedule();
          }
        });
  }

  private void schedule() {
    var any = connections.stream().findAny().orElse(null);
    if (any != null && scheduled.compareAndSet(false, true)) {
      try {
        any.channel.eventLoop().schedule(this::review, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
      } catch (RejectedExecutionException stopped) {
        scheduled.set(false);
      }
    }
  }

  private void review() {
    scheduled.set(false);
    var check = latest.get();
    var outdated = new ArrayList<Connection>();
    for (var connection : connections) {
      if (!check.trustsLike(connection.checked)) {
        outdated.add(connection);
      }
      connection.checked = check;
    }
    if (!outdated.isEmpty()) {
      // Many connections have the same certificate, and a chain costs signatures.
      var accepted = new HashMap<List<X509Certificate>, Boolean>();
      HandshakeThreads.THREAD_POOL.execute(
          () -> outdated.forEach(connection -> recheck(connection, check, accepted)));
    }
    schedule();
  }

  private void recheck(
      Connection connection, PeerCheck check, Map<List<X509Certificate>, Boolean> known) {
    var chain = new ArrayList<X509Certificate>();
    try {
      for (var each : connection.handler.engine().getSession().getPeerCertificates()) {
        chain.add(LenientParsers.parse(each.getEncoded()));
      }
    } catch (CertificateException | SSLPeerUnverifiedException unknown) {
      connection.abort();
      return;
    }
    if (!known.computeIfAbsent(chain, same -> accepts(check, same))) {
      connection.abort();
    }
  }

  private boolean accepts(PeerCheck check, List<X509Certificate> chain) {
    try {
      if (ofServers) {
        check.checkServerTrusted(chain.toArray(X509Certificate[]::new), "");
      } else {
        check.checkClientTrusted(chain.toArray(X509Certificate[]::new), "");
      }
      return true;
    } catch (CertificateException e) {
      problems.accept("closing open connections: " + e.getMessage());
      return false;
    }
  }
}
