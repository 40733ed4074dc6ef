package io.concordkv.member.process;

import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.real.RealEnv;
import io.concordkv.base.text.NetworkUrl;
import io.concordkv.edge.wire.ApiLevel;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.node.MemberDialer;
import io.concordkv.node.join.ReturningMember;
import io.concordkv.node.table.Member;
import io.concordkv.transport.Transport;
import io.concordkv.transport.grpc.GrpcWire;
import io.concordkv.transport.peer.PeerConfig;
import io.concordkv.transport.peer.PeerTransport;
import io.concordkv.transport.peer.PeerTransport.Expulsion;
import io.concordkv.transport.peer.Roster;
import io.concordkv.transport.peer.Wire;
import io.concordkv.transport.tcp.TcpWire;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Connects to the other members, and follows changes of the member list and the peer URLs.
final class PeerDialer implements MemberDialer {
  private static final Logger LOG = LoggerFactory.getLogger(PeerDialer.class);

  private final RealEnv env;
  private final @Nullable EventLoop loop;
  private final ServerOptions options;
  private final Consumer<Expulsion> expelled;
  private final PeerCertificates tls;
  private final PeerProblems problems =
      new PeerProblems(
          System::nanoTime,
          (warning, line) -> LOG.atLevel(warning ? Level.WARN : Level.INFO).log("{}", line));
  private final UnaryOperator<String> pages;
  private @Nullable PeerTransport transport;
  private long self;
  private long cluster;
  private @Nullable List<Member> last;
  private List<Long> lastRemoved = List.of();
  private List<Member> found = List.of();

  /// @param loop the thread of the node, if it can also serve connections
  /// @param expelled called on the loop when the other members have removed this node
  /// @param pages returns the response to a further path of the peer port, or an empty text
  PeerDialer(
      RealEnv env,
      @Nullable EventLoop loop,
      ServerOptions options,
      PeerCertificates tls,
      Consumer<Expulsion> expelled,
      UnaryOperator<String> pages) {
    this.pages = pages;
    this.tls = tls;
    this.env = env;
    this.loop = loop;
    this.options = options;
    this.expelled = expelled;
  }

  /// Opens the peer port for its paths alone. It refuses all members.
  PeerTransport listenWithoutCluster() {
    var listen = ListenAddresses.of(options.listenPeer());
    var config = PeerConfig.of(1, 0, 0, "", listen, env.random("wait"), problems::report);
    var opened = PeerTransport.open(env.loop(), config, wire(), env.fileBudget());
    var page = new Roster.Page(0, "[]", this::probe);
    opened.roster(
        new Roster(new TreeMap<>(), new TreeMap<>(), new TreeSet<>(), page, new TreeMap<>()));
    return opened;
  }

  @Override
  public Transport dial(long self, long cluster, long directoryId) {
    this.self = self;
    this.cluster = cluster;
    var advertised = address(options.advertisePeer().getFirst());
    var opened =
        PeerTransport.open(
            env.loop(),
            PeerConfig.of(
                    self,
                    cluster,
                    directoryId,
                    advertised == null
                        ? ""
                        : "%s:%d".formatted(advertised.getHostString(), advertised.getPort()),
                    ListenAddresses.of(options.listenPeer()),
                    env.random("dial"),
                    problems::report)
                .withQueuesUpTo(env.memory().limitBytes(MemoryUse.LOG)),
            wire(),
            env.fileBudget());
    opened.onExpelled(expelled);
    transport = opened;
    return new MeasuredTransport(opened, env.clock(), options.server().httpRules().metrics());
  }

  private Wire.Maker wire() {
    return switch (options.peerWire()) {
      case TCP -> (sockets, config) -> new TcpWire(sockets, config, tls, loop);
      case GRPC -> (sockets, config) -> new GrpcWire(sockets, config, tls);
    };
  }

  @Override
  public void members(List<Member> members, List<Long> removed) {
    if (members.equals(last) && removed.equals(lastRemoved)) {
      return;
    }
    LOG.info(
        "members count={} learners={} removed={}",
        members.size(),
        learners(members),
        removed.size());
    problems.members(members, options.advertisePeer());
    last = members;
    lastRemoved = removed;
    updateRoster(members);
  }

  /// Also dials the URLs that other members have reported. Any thread may call it.
  void found(List<Member> reported) {
    env.loop()
        .post(() -> {
          boolean changed = !reported.equals(found);
          found = reported;
          if (changed && last != null) {
            updateRoster(last);
          }
        });
  }

  private void updateRoster(List<Member> members) {
    var peers = new TreeMap<Long, InetSocketAddress>();
    var further = new TreeMap<Long, List<InetSocketAddress>>();
    var directoryIds = new TreeMap<Long, Long>();
    members.forEach(member -> directoryIds.put(member.id(), member.directoryId()));
    var dialable = ReturningMember.dialable(members, found, options.advertisePeer());
    dialable.forEach((id, urls) -> {
      var addresses =
          urls.stream().flatMap(url -> Stream.ofNullable(address(url))).distinct().toList();
      if (id != self && !addresses.isEmpty()) {
        peers.put(id, addresses.getFirst());
        further.put(id, addresses.subList(1, addresses.size()));
      }
    });
    tls.members(dialable.values().stream().flatMap(List::stream).toList());
    if (transport != null) {
      var page = new Roster.Page(cluster, MembersPage.of(members), this::probe);
      transport.roster(new Roster(peers, directoryIds, new TreeSet<>(lastRemoved), page, further));
    }
  }

  /// The response to a path that monitoring calls at the peer port of etcd, or an empty text if
  /// there is none.
  private String probe(String path) {
    return switch (path) {
      case "/version" -> ApiLevel.JSON;
      case "/raft/probing" -> "{\"OK\":true,\"Now\":\"" + Instant.now() + "\"}\n";
      default -> pages.apply(path);
    };
  }

  private static long learners(List<Member> members) {
    return members.stream().filter(Member::learner).count();
  }

  /// Returns null if the URL has no address to connect to: any text can become the URL of a member.
  static @Nullable InetSocketAddress address(String url) {
    try {
      var parsed = NetworkUrl.parse(url);
      return parsed.port() == NetworkUrl.NO_PORT
          ? null
          : InetSocketAddress.createUnresolved(parsed.host(), parsed.port());
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
