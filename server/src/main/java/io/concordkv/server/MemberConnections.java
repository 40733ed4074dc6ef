package io.concordkv.server;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.edge.keyspace.KnownMembers;
import io.concordkv.edge.keyspace.MemberResolver;
import io.concordkv.edge.keyspace.MemberTrust;
import io.concordkv.edge.keyspace.NodeChannels;
import io.concordkv.edge.keyspace.PassedClients;
import io.concordkv.edge.wire.NetworkLimits;
import io.concordkv.node.Node;
import io.concordkv.node.members.MemberCalls;
import io.concordkv.node.table.Member;
import io.concordkv.tls.TlsSettings;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// The connections of this member to the client ports of the others, and the proofs of its calls
/// there. They carry passed calls and the questions of `Inspection`.
final class MemberConnections implements AutoCloseable {
  private static final long IDLE_MINUTES = 5;

  /// A machine that fails closes no connection: without pings, calls would wait for it for minutes.
  private static final long PING_SECONDS = 10;

  private static final long PING_TIMEOUT_SECONDS = 3;

  private final IoLoop loop;
  private final MemberCalls frames;
  private final KnownMembers members;
  private final NodeChannels channels;
  private final MemberTrust trust;
  private final PassedClients clients;

  /// The members at the last [#tick].
  private List<Member> retained = List.of();

  MemberConnections(Node node, ServerConfig config, IoLoop loop) {
    this.loop = loop;
    frames = node.calls();
    members = new KnownMembers(node.defaultShard().membership());
    node.observeMembers(members::refresh);
    channels = new NodeChannels(members, this::dial);
    var tls = config.tls();
    var dialing = Objects.requireNonNullElse(config.keyspaces().tls(), TlsSettings.DEFAULT);
    trust = new MemberTrust(node.introductions(), tls == null ? null : tls.context(), dialing);
    clients = new PassedClients(node.id(), trust);
  }

  KnownMembers members() {
    return members;
  }

  NodeChannels channels() {
    return channels;
  }

  /// Describes the clients of calls to other members, and finds those of calls from them.
  PassedClients clients() {
    return clients;
  }

  private ManagedChannel dial(NetworkUrl url) {
    var builder =
        MemberResolver.channel(url)
            .eventLoopGroup(loop.group())
            .channelType(loop.connecting())
            .directExecutor()

            // The budget of a passed call assumes this window. An adaptive one grows to 8 MiB.
            .flowControlWindow(NetworkLimits.GRPC_WINDOW_BYTES)
            .disableRetry()
            .disableServiceConfigLookUp()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .maxInboundMetadataSize(NetworkLimits.GRPC_HEADER_BYTES)
            .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(PING_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .idleTimeout(IDLE_MINUTES, TimeUnit.MINUTES);
    if (url.scheme().equals("https")) {
      builder.sslContext(trust.dialing(url.host()));
    } else {
      builder.usePlaintext();
    }
    return builder.build();
  }

  /// Call it once per election timeout.
  void tick() {
    members.refresh();
    var current = members.all();
    if (!current.equals(retained)) {
      retained = current;
      channels.retain(current.stream().map(Member::id).toList());
    }
    if (members.all().size() > 1 && trust.refresh()) {
      channels.renew();
    }
  }

  /// Declines further calls in frames. The result opens when all earlier ones have ended.
  CountDownLatch drain() {
    var drained = new CountDownLatch(1);
    frames.drain(drained::countDown);
    return drained;
  }

  @Override
  public void close() {
    channels.close();
  }
}
