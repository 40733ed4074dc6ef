package io.concordkv.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.FileUse;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import io.concordkv.transport.LoopbackPorts;
import io.concordkv.transport.Transport;
import io.concordkv.transport.TransportContract;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The additional guarantees of every transport over a network.
public abstract class PeerTransportContract extends TransportContract {
  protected final TreeMap<Long, InetSocketAddress> addresses = new TreeMap<>();
  private final ConcurrentLinkedQueue<String> problems = new ConcurrentLinkedQueue<>();
  private final Wire.Maker wire;

  protected PeerTransportContract(Wire.Maker wire) {
    this.wire = wire;
    addresses.put(1L, freeAddress());
    addresses.put(2L, freeAddress());
  }

  @Override
  protected Transport open(long node) {
    return open(node, 42, address(node));
  }

  /// Opens a node that listens on its own port.
  protected PeerTransport open(long node, long cluster, InetSocketAddress listen) {
    return open(node, cluster, listen, FileBudget.unlimited());
  }

  private PeerTransport open(long node, long cluster, InetSocketAddress listen, FileBudget files) {
    return PeerTransport.open(
        loop,
        new PeerConfig(
            node,
            cluster,
            node * 100,
            "",
            List.of(listen),
            addresses,
            8 << 20,
            QUEUE_FRAMES,
            16 << 20,
            Duration.ofMillis(5),
            Duration.ofMillis(50),
            Duration.ofSeconds(60),
            new SplittableRandom(node),
            problems::add),
        wire,
        files);
  }

  protected InetSocketAddress address(long node) {
    return Objects.requireNonNull(addresses.get(node));
  }

  protected static InetSocketAddress freeAddress() {
    return new InetSocketAddress(
        InetAddress.getLoopbackAddress(), LoopbackPorts.free(1).getFirst());
  }

  protected static InetSocketAddress anyPort() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  }

  protected boolean hasProblem(String part) {
    return problems.stream().anyMatch(problem -> problem.contains(part));
  }

  @Test
  void a_node_of_another_cluster_is_refused_and_both_sides_report_it() {
    try (var stranger = open(3, 43, anyPort())) {
      loop.runUntil(() -> hasProblem("OTHER_CLUSTER") && hasProblem("another cluster"));
      assertThat(stranger.connected(1)).isFalse();
    }
  }

  @Test
  void the_address_of_another_node_is_refused() {
    addresses.put(9L, address(1));
    try (var misled = open(3, 42, anyPort())) {
      loop.runUntil(() -> misled.connected(1) && hasProblem("another node listens"));
      assertThat(misled.connected(9)).isFalse();
    }
  }

  @Test
  void the_repeated_refusal_of_a_peer_is_reported_once() {
    addresses.put(9L, address(1));
    try (var misled = open(3, 42, anyPort())) {
      loop.runUntil(
          () -> Stream.of(Lane.values()).allMatch(lane -> hasProblem("peer=9 lane=" + lane)));
      assertThat(misled.connected(9)).isFalse();
      assertThat(problems).filteredOn(each -> each.contains("OTHER_NODE")).hasSize(1);
    }
  }

  @Test
  void connections_without_a_hello_give_way_to_members() throws IOException {
    var files = FileBudget.of(256);
    var silent = new ArrayList<Socket>();
    try (var third = open(3, 42, anyPort(), files)) {
      var address = third.localAddress();
      addresses.put(3L, address);
      for (int i = 0; i < 3 * files.limit(FileUse.MEMBERS); i++) {
        silent.add(new Socket(address.getAddress(), address.getPort()));
      }
      try (var fourth = open(4, 42, anyPort())) {
        loop.runUntil(() -> fourth.connected(3));
        assertThat(hasProblem("the limit of 256 open files")).isTrue();
        loop.runUntil(() -> files.used(FileUse.MEMBERS) <= files.limit(FileUse.MEMBERS));
      }
      for (var socket : silent) {
        socket.close();
      }
      loop.runUntil(() -> files.used(FileUse.MEMBERS) == 0);
    }
  }

  @Test
  void a_peer_can_be_added_and_removed() {
    try (var third = open(3, 42, anyPort())) {
      var got = new ArrayList<Frame>();
      third.onFrame((_, frame) -> got.add(frame));
      addresses.put(3L, third.localAddress());
      try (var fourth = open(4, 42, anyPort())) {
        loop.runUntil(() -> fourth.connected(3));
        fourth.roster(removed(3));
        loop.runUntil(() -> !fourth.connected(3));
        fourth.roster(Roster.of(addresses));
        loop.runUntil(() -> fourth.connected(3));
        fourth.send(3, new Frame(Lane.DATA, 1, 1, Bytes.of("again")));
        loop.runUntil(() -> !got.isEmpty());
        assertThat(got.getFirst().payload()).isEqualTo(Bytes.of("again"));
      }
    }
  }

  @Test
  void a_removed_node_is_informed_even_while_it_is_connected() {
    var why = new ArrayList<PeerTransport.Expulsion>();
    try (var third = open(3, 42, anyPort())) {
      addresses.put(3L, third.localAddress());
      try (var fourth = open(4, 42, anyPort())) {
        fourth.onExpelled(why::add);
        loop.runUntil(() -> fourth.connected(3));
        third.roster(removed(4));
        loop.runUntil(() -> !why.isEmpty());
        assertThat(why).containsOnly(PeerTransport.Expulsion.REMOVED);
        loop.runUntil(() -> !fourth.connected(3));
      }
    }
  }

  @Test
  void a_node_that_lost_its_data_is_refused() {
    var why = new ArrayList<PeerTransport.Expulsion>();
    try (var third = open(3, 42, anyPort())) {
      addresses.put(3L, third.localAddress());
      var directoryIds = new TreeMap<Long, Long>();
      directoryIds.put(4L, 400L);
      directoryIds.put(5L, 5L);
      third.roster(
          new Roster(
              new TreeMap<>(),
              directoryIds,
              new TreeSet<>(),
              Roster.Page.withoutProbes(42, "[]"),
              new TreeMap<>()));
      try (var fourth = open(4, 42, anyPort());
          var fifth = open(5, 42, anyPort())) {
        fifth.onExpelled(why::add);
        loop.runUntil(() -> fourth.connected(3) && !why.isEmpty());
        assertThat(why).containsOnly(PeerTransport.Expulsion.LOST_ITS_DATA);
        assertThat(fifth.connected(3)).isFalse();
      }
    }
  }

  @Test
  void an_unknown_peer_is_answered_at_the_address_in_its_hello() {
    try (var third = open(3, 42, anyPort())) {
      var known = new TreeMap<Long, InetSocketAddress>();
      known.put(3L, third.localAddress());
      var listen = freeAddress();
      var stranger =
          PeerConfig.of(
              7,
              42,
              1,
              "127.0.0.1:" + listen.getPort(),
              List.of(anyPort(), listen),
              new SplittableRandom(7),
              _ -> {});
      try (var seventh = PeerTransport.open(loop, stranger, wire)) {
        seventh.roster(Roster.of(known));
        loop.runUntil(() -> third.connected(7));
      }
    }
  }

  @Test
  void a_peer_that_connects_is_dialed_at_once() {
    var later = freeAddress();
    var peers = new TreeMap<Long, InetSocketAddress>();
    peers.put(3L, later);
    var pause = Duration.ofHours(1);
    var config =
        new PeerConfig(
            7,
            42,
            1,
            "",
            List.of(freeAddress()),
            peers,
            8 << 20,
            QUEUE_FRAMES,
            16 << 20,
            pause,
            pause,
            Duration.ofSeconds(3),
            new SplittableRandom(7),
            problems::add);
    try (var seventh = PeerTransport.open(loop, config, wire)) {
      loop.runUntil(() -> Stream.of(Lane.values()).allMatch(lane -> hasProblem("lane=" + lane)));
      addresses.put(7L, seventh.localAddress());
      try (var third = open(3, 42, later)) {
        loop.runUntil(() -> third.connected(7) && seventh.connected(3));
      }
    }
  }

  @Test
  void a_node_is_reachable_at_every_listen_address() {
    var second = freeAddress();
    var config =
        PeerConfig.of(
            7, 42, 1, "", List.of(freeAddress(), second), new SplittableRandom(7), _ -> {});
    try (var seventh = PeerTransport.open(loop, config, wire)) {
      addresses.put(7L, second);
      try (var caller = open(3, 42, anyPort())) {
        loop.runUntil(() -> caller.connected(7));
      }
      addresses.put(7L, seventh.localAddress());
      try (var caller = open(4, 42, anyPort())) {
        loop.runUntil(() -> caller.connected(7));
      }
    }
  }

  private static Roster removed(long id) {
    var removed = new TreeSet<Long>();
    removed.add(id);
    return new Roster(
        new TreeMap<>(),
        new TreeMap<>(),
        removed,
        Roster.Page.withoutProbes(42, "[]"),
        new TreeMap<>());
  }

  @Test
  void a_name_is_resolved_at_each_dial() {
    addresses.put(1L, InetSocketAddress.createUnresolved("localhost", address(1).getPort()));
    try (var caller = open(3, 42, anyPort())) {
      loop.runUntil(() -> caller.connected(1));
    }
  }

  @Test
  void an_occupied_port_is_a_clear_error() {
    assertThatThrownBy(() -> open(3, 42, address(1)))
        .isInstanceOf(UncheckedIOException.class)
        .hasMessageContaining("cannot listen for peers");
  }
}
