package io.concordkv.member.process;

import io.concordkv.base.real.RealEnv;
import io.concordkv.member.join.JoinPort;
import io.concordkv.member.join.WaitingProbes;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.members.MemberIdentity;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The start of an empty member with the setting `join`. Only the peer port and the probes are open
/// until it has a cluster.
public final class JoinWait {
  private static final Logger LOG = LoggerFactory.getLogger(JoinWait.class);
  private static final long LOG_PAUSE_NANOS = Duration.ofSeconds(3).toNanos();

  private final WaitingProbes probes;
  private String logged = "";
  private long loggedNanos = System.nanoTime() - LOG_PAUSE_NANOS;

  private JoinWait(WaitingProbes probes) {
    this.probes = probes;
  }

  /// Blocks until the member has an identity.
  static Bootstrap await(RealEnv env, ServerOptions options, PeerDialer dialer, JoinPort port) {
    // A directory that cannot be used must not cost the cluster a member.
    env.files().createDirectories("");
    MemberIdentity.refuseForeign(env.files(), false);
    var member = port.begin(options.name(), options.advertisePeer(), options.advertiseClient());
    var listener = dialer.listenWithoutCluster();
    try (var probes = probes(options)) {
      return port.await(member, new JoinWait(probes)::report);
    } finally {
      listener.close();
    }
  }

  /// Opens the probes at the plain addresses for metrics.
  public static WaitingProbes probes(ServerOptions options) {
    var plain = options.listenHttp().stream().filter(url -> !url.secure() && !url.unix()).toList();
    return new WaitingProbes(ListenAddresses.of(plain));
  }

  private void report(String reason) {
    probes.explain(reason);
    if (!reason.equals(logged) && System.nanoTime() - loggedNanos >= LOG_PAUSE_NANOS) {
      logged = reason;
      loggedNanos = System.nanoTime();
      LOG.info("waiting to join: {}", reason);
    }
  }
}
