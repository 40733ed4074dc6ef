package io.concordkv.transport.peer;

import static io.concordkv.transport.peer.PeerTransportContract.anyPort;
import static io.concordkv.transport.peer.PeerTransportContract.freeAddress;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.env.Timer;
import io.concordkv.tls.context.TlsContext;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import io.concordkv.transport.TestLoop;
import io.concordkv.transport.peer.PeerTransport.Expulsion;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Two nodes work together if either can dial the other, at any of its addresses.
public abstract class ReachabilityContract {
  private static final int PROBE = 1;

  private final TestLoop loop = new TestLoop();
  private final Function<PeerTls, Wire.Maker> wire;
  private final List<PeerTransport> opened = new ArrayList<>();
  private final ConcurrentLinkedQueue<String> problems = new ConcurrentLinkedQueue<>();
  private final Map<String, List<String>> names = new ConcurrentHashMap<>();
  private final List<Frame> received = new ArrayList<>();
  private final List<Expulsion> expulsions = new ArrayList<>();
  private final InetSocketAddress nobody = freeAddress();
  private int probes;

  protected ReachabilityContract(Function<PeerTls, Wire.Maker> wire) {
    this.wire = wire;
  }

  @AfterEach
  void close() {
    opened.forEach(PeerTransport::close);
  }

  /// The real sockets, with the names of the test.
  private final class NamedHost implements PeerHost {
    private final Sockets sockets = new Sockets();

    @Override
    public void post(Runnable task) {
      sockets.post(task);
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
      return sockets.after(delay, task);
    }

    @Override
    public void resolve(
        InetSocketAddress name, Consumer<List<InetSocketAddress>> found, Consumer<String> failed) {
      var hosts = names.get(name.getHostString());
      if (hosts == null) {
        post(() -> failed.accept("unknown name"));
      } else {
        var all = hosts.stream().map(InetAddress::ofLiteral);
        post(() -> found.accept(all.map(ip -> new InetSocketAddress(ip, name.getPort())).toList()));
      }
    }

    @Override
    public void await(Runnable task) {
      sockets.await(task);
    }

    @Override
    public void close() {
      sockets.close();
    }
  }

  private PeerTransport open(long node) {
    return open(node, PeerTls.NONE);
  }

  private PeerTransport open(long node, PeerTls tls) {
    var config =
        new PeerConfig(
            node,
            42,
            node * 100,
            "moved:" + node,
            List.of(anyPort()),
            new TreeMap<>(),
            8 << 20,
            1 << 10,
            16 << 20,
            Duration.ofMillis(5),
            Duration.ofMillis(200),
            Duration.ofSeconds(60),
            new SplittableRandom(node),
            problems::add);
    var host = new NamedHost();
    var made = wire.apply(tls).on(host.sockets, config);
    var transport = PeerTransport.open(loop, config, host, made, FileBudget.unlimited());
    transport.onFrame((_, frame) -> received.add(frame));
    transport.onExpelled(expulsions::add);
    opened.add(transport);
    return transport;
  }

  private static Roster roster(long peer, long directoryId, InetSocketAddress... addresses) {
    return new Roster(
        new TreeMap<>(Map.of(peer, addresses[0])),
        new TreeMap<>(Map.of(peer, directoryId)),
        new TreeSet<>(),
        Roster.Page.withoutProbes(42, "[]"),
        new TreeMap<>(Map.of(peer, List.of(addresses).subList(1, addresses.length))));
  }

  /// Lets node 2 dial node 1, which has a wrong address of node 2.
  private void oneWay(PeerTransport one, PeerTransport two) {
    one.roster(roster(2, 200, nobody));
    two.roster(roster(1, 100, one.localAddress()));
  }

  /// Repeats a frame until it arrives.
  private void deliver(PeerTransport from, long to, Lane lane) {
    var probe = new Frame(lane, ++probes, PROBE, Bytes.EMPTY);
    loop.repeatUntil(() -> from.send(to, probe), () -> received.contains(probe));
  }

  private List<Frame> payloads() {
    return received.stream().filter(frame -> frame.kind() != PROBE).toList();
  }

  private void awaitProblem(String part) {
    loop.runUntil(() -> problems.stream().anyMatch(problem -> problem.contains(part)));
  }

  @Test
  void a_node_that_cannot_dial_sends_each_frame_once_on_the_connections_of_its_peer() {
    var one = open(1);
    var two = open(2);
    oneWay(one, two);
    var sent = new ArrayList<Frame>();
    for (var lane : Lane.values()) {
      deliver(one, 2, lane);
      deliver(two, 1, lane);
      sent.add(new Frame(lane, 1, 2, Bytes.of("reverse")));
      one.send(2, sent.getLast());
    }
    loop.runUntil(() -> payloads().size() == sent.size());
    assertThat(payloads()).containsExactlyInAnyOrderElementsOf(sent);
    loop.runUntil(() -> one.inboundOnly(2) != null);
    assertThat(Objects.requireNonNull(one.inboundOnly(2)).advertised()).isEqualTo("moved:2");
    assertThat(two.inboundOnly(1)).isNull();
  }

  /// Together they exceed the limits of gRPC's messages, of the unsent bytes, and of the bytes that
  /// wait for the loop.
  @Test
  void large_frames_arrive_in_the_reverse_direction() {
    var one = open(1);
    oneWay(one, open(2));
    deliver(one, 2, Lane.DATA);
    var large = new Frame(Lane.DATA, 1, 2, Bytes.wrap(new byte[5 << 20]));
    for (int i = 0; i < 3; i++) {
      one.send(2, large);
    }
    loop.runUntil(() -> payloads().size() == 3);
    deliver(one, 2, Lane.BULK);
    one.send(2, new Frame(Lane.BULK, 1, 2, Bytes.wrap(new byte[3 << 20])));
    loop.runUntil(() -> payloads().size() == 4);
    var aboveTheLimit = new Frame(Lane.BULK, 1, 3, large.payload());
    loop.repeatUntil(() -> one.send(2, aboveTheLimit), () -> received.contains(aboveTheLimit));
    deliver(one, 2, Lane.BULK);
  }

  @Test
  void a_node_dials_again_once_it_has_the_right_address() {
    var one = open(1);
    var two = open(2);
    oneWay(one, two);
    deliver(one, 2, Lane.CONTROL);
    one.roster(roster(2, 200, two.localAddress()));
    loop.runUntil(() -> one.inboundOnly(2) == null);
    deliver(one, 2, Lane.CONTROL);
  }

  @Test
  void the_end_of_a_peer_that_cannot_be_dialed_is_reported() {
    var one = open(1);
    var two = open(2);
    var lost = new ArrayList<Long>();
    one.onDisconnect(lost::add);
    oneWay(one, two);
    loop.runUntil(() -> one.connected(2));
    two.close();
    loop.runUntil(() -> !lost.isEmpty());
    assertThat(one.connected(2)).isFalse();
    assertThat(one.inboundOnly(2)).isNull();
  }

  @Test
  void a_node_that_lost_its_data_is_refused_in_the_reverse_direction() {
    var one = open(1);
    one.roster(roster(2, 200, nobody));
    open(2).roster(roster(1, 101, one.localAddress()));
    loop.runUntil(() -> !expulsions.isEmpty() || one.connected(2));
    assertThat(expulsions).containsOnly(Expulsion.LOST_ITS_DATA);
    assertThat(one.connected(2)).isFalse();
  }

  @Test
  void the_reverse_direction_ends_when_another_directory_id_becomes_known() {
    var one = open(1);
    one.roster(roster(2, 0, nobody));
    open(2).roster(roster(1, 100, one.localAddress()));
    loop.runUntil(() -> one.connected(2));
    one.roster(roster(2, 201, nobody));
    loop.runUntil(() -> !one.connected(2));
  }

  @Test
  void a_removed_node_that_cannot_dial_is_informed() {
    var one = open(1);
    var two = open(2);
    oneWay(one, two);
    loop.runUntil(() -> one.connected(2));
    var page = Roster.Page.withoutProbes(42, "[]");
    two.roster(
        new Roster(
            new TreeMap<>(), new TreeMap<>(), new TreeSet<>(List.of(1L)), page, new TreeMap<>()));
    loop.runUntil(() -> !expulsions.isEmpty() && !one.connected(2));
    assertThat(expulsions).containsOnly(Expulsion.REMOVED);
  }

  private record Certificates(@Nullable TlsContext accepting, @Nullable TlsContext dialing)
      implements PeerTls {
    @Override
    public @Nullable TlsContext accepting(InetSocketAddress listen) {
      return accepting;
    }

    @Override
    public @Nullable TlsContext dialing(InetSocketAddress peer) {
      return dialing;
    }
  }

  /// Whether node 1 sends on the connections of node 2, if its own dials would check a certificate.
  private boolean sendsInReverse(@Nullable TlsContext accepting) {
    var client = TestTls.ALL.dialing(nobody);
    var one = open(1, new Certificates(accepting, client));
    var two = open(2, new Certificates(null, accepting == null ? null : client));
    oneWay(one, two);
    loop.runUntil(() -> one.inboundOnly(2) != null);
    // A permitted hello has left by now. These frames give it and its response the time to arrive.
    for (int i = 0; i < 20; i++) {
      deliver(two, 1, Lane.CONTROL);
    }
    one.send(2, new Frame(Lane.CONTROL, 1, 2, Bytes.of("secret")));
    for (int i = 0; i < 20; i++) {
      deliver(two, 1, Lane.CONTROL);
    }
    return !payloads().isEmpty();
  }

  @Test
  void frames_for_a_peer_with_tls_never_take_a_plain_connection() {
    assertThat(sendsInReverse(null)).isFalse();
  }

  @Test
  void frames_for_a_checked_peer_never_go_to_a_client_without_a_checked_certificate() {
    assertThat(sendsInReverse(TestTls.ALL.acceptingAnybody())).isFalse();
  }

  @Test
  void mutual_tls_has_a_reverse_direction() {
    var one = open(1, TestTls.ALL);
    oneWay(one, open(2, TestTls.ALL));
    deliver(one, 2, Lane.BULK);
  }

  @Test
  void all_addresses_of_a_peer_are_tried() {
    var one = open(1);
    var unknown = InetSocketAddress.createUnresolved("unknown", 1);
    one.roster(roster(2, 200, nobody, unknown, open(3).localAddress(), open(2).localAddress()));
    deliver(one, 2, Lane.DATA);
  }

  @Test
  void a_name_is_looked_up_after_each_failure_and_all_its_addresses_are_tried() {
    var one = open(1);
    int port = open(2).localAddress().getPort();
    one.roster(roster(2, 200, InetSocketAddress.createUnresolved("two", port)));
    awaitProblem("cannot resolve");
    names.put("two", List.of("::1"));
    awaitProblem("address=two:" + port + ": cannot connect");
    names.put("two", List.of("::1", "127.0.0.1"));
    deliver(one, 2, Lane.DATA);
  }
}
