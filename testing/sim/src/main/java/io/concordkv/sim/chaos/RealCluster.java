package io.concordkv.sim.chaos;

import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.etcdserverpb.Member;
import io.concordkv.transport.LoopbackPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Real nodes on loopback, each behind a [PeerProxy], so that each link between two nodes can have
/// faults. Clients connect to the nodes directly.
final class RealCluster implements AutoCloseable {
  /// Time limit for a healed cluster to serve requests. It allows for slow machines and only ends
  /// runs that would never end.
  static final Duration RECOVERY = Duration.ofSeconds(90);

  private final List<RealNode> nodes = new ArrayList<>();
  private final List<Endpoint> endpoints = new ArrayList<>();
  private final List<PeerProxy> proxies = new ArrayList<>();
  private final PeerLink[][] links;
  private final boolean[] held;

  /// Link for connections that arrive before the member ids are known.
  private final PeerLink unnamed = new PeerLink();

  private volatile TreeMap<Long, Integer> indexById = new TreeMap<>();

  /// @param command command that starts a node, without the flags added by the test
  /// @param library the library from [PreloadedFaults#compile], or null for no disk and clock
  ///   faults
  RealCluster(Path directory, int size, List<String> command, @Nullable Path library) {
    held = new boolean[size];
    links = new PeerLink[size][size];
    for (int from = 0; from < size; from++) {
      for (int to = 0; to < size; to++) {
        links[from][to] = new PeerLink();
      }
    }
    var ports = LoopbackPorts.free(2 * size);
    var initial = new ArrayList<String>();
    for (int i = 0; i < size; i++) {
      int to = i;
      proxies.add(new PeerProxy(ports.get(size + i), id -> link(id, to)));
      initial.add(name(i) + "=" + peerUrl(i));
      endpoints.add(Endpoint.parse("127.0.0.1:" + ports.get(i)));
    }
    for (int i = 0; i < size; i++) {
      // Disable the strict check, which delays membership changes until all members are healthy.
      // The test needs membership changes during faults.
      var all = new ArrayList<>(command);
      all.add("--name=" + name(i));
      all.add("--listen-client-urls=http://127.0.0.1:" + ports.get(i));
      all.add("--listen-peer-urls=http://127.0.0.1:" + ports.get(size + i));
      all.add("--strict-reconfig-check=false");
      all.add("--snapshot-count=2000");
      all.add("--snapshot-catchup-entries=500");
      var own = directory.resolve(name(i));
      var spoiler =
          library == null ? null : PreloadedFaults.of(library, directory.resolve("spoil-" + i));
      nodes.add(new RealNode(name(i), own, all, spoiler));
      nodes.get(i).membership("--initial-cluster=" + String.join(",", initial));
    }
  }

  private static String name(int index) {
    return "n" + (index + 1);
  }

  /// Returns the address of a node for its peers, which is the address of its proxy.
  String peerUrl(int index) {
    return "http://127.0.0.1:" + proxies.get(index).port();
  }

  /// Returns the link from the member `id` to node `to`; null if the id is not a member's. Until
  /// the ids are known, all connections share one link without faults.
  private @Nullable PeerLink link(long id, int to) {
    var from = indexById.get(id);
    return from != null ? links[from][to] : indexById.isEmpty() ? unnamed : null;
  }

  /// Starts all nodes and reads their member ids. Only then can links have faults.
  void start() {
    nodes.forEach(RealNode::start);
    try (var client = client(Duration.ofSeconds(2))) {
      eventually("the cluster serves", () -> serves(client));
      var ids = new TreeMap<Long, Integer>();
      for (var member : client.cluster().members(true).getMembersList()) {
        for (int i = 0; i < size(); i++) {
          if (member.getPeerURLsList().contains(peerUrl(i))) {
            ids.put(member.getID(), i);
          }
        }
      }
      ChaosFailure.unless(
          ids.size() == nodes.size(), "the cluster does not know all of its members", ids);
      indexById = ids;
    }
    unnamed.reset();
  }

  /// Returns the member id of a node.
  long id(int index) {
    return indexById.entrySet().stream()
        .filter(known -> known.getValue() == index)
        .findFirst()
        .orElseThrow()
        .getKey();
  }

  /// Prevents restarts of the node until `release`, because a new member takes its place.
  void hold(int index) {
    held[index] = true;
  }

  void release(int index) {
    held[index] = false;
  }

  boolean held(int index) {
    return held[index];
  }

  /// Starts a node that was added to the cluster with a new id.
  void join(int index, long id, List<Member> members) {
    var ids = new TreeMap<>(indexById);
    ids.values().removeIf(known -> known == index);
    ids.put(id, index);
    indexById = ids;
    var initial = new ArrayList<String>();
    for (int i = 0; i < size(); i++) {
      var url = peerUrl(i);
      if (members.stream().anyMatch(member -> member.getPeerURLsList().contains(url))) {
        initial.add(name(i) + "=" + url);
      }
    }
    var node = nodes.get(index);
    node.membership(
        "--initial-cluster=" + String.join(",", initial), "--initial-cluster-state=existing");
    node.start();
  }

  static boolean serves(ConcordClient client) {
    try {
      client.kv().put("chaos/serves", "");
      return true;
    } catch (ClientException notYet) {
      return false;
    }
  }

  int size() {
    return nodes.size();
  }

  RealNode node(int index) {
    return nodes.get(index);
  }

  List<Endpoint> endpoints() {
    return endpoints;
  }

  PeerLink link(int from, int to) {
    return links[from][to];
  }

  void forEachLink(Consumer<PeerLink> action) {
    for (int from = 0; from < size(); from++) {
      for (int to = 0; to < size(); to++) {
        if (from != to) {
          action.accept(links[from][to]);
        }
      }
    }
  }

  /// Opens a client that prefers the endpoint `first`.
  ConcordClient client(Duration patience, int first) {
    var order = new ArrayList<Endpoint>();
    for (int i = 0; i < size(); i++) {
      order.add(endpoints.get((first + i) % size()));
    }
    return ConcordClient.open(
        ClientOptions.of(order).withDialTimeout(Duration.ofSeconds(1)).withCallTimeout(patience));
  }

  ConcordClient client(Duration patience) {
    return client(patience, 0);
  }

  /// Opens a client for all endpoints except that of node `index`.
  ConcordClient clientWithout(Duration patience, int index) {
    var others = new ArrayList<>(endpoints);
    others.remove(index);
    return ConcordClient.open(
        ClientOptions.of(others).withDialTimeout(Duration.ofSeconds(1)).withCallTimeout(patience));
  }

  /// Removes all faults of links, disks and processes. The clocks keep their offsets.
  void heal() {
    forEachLink(PeerLink::heal);
    for (var node : nodes) {
      if (node.spoiler() != null) {
        node.spoiler().calm();
      }
      if (node.paused()) {
        node.resume();
      }
    }
    startAll();
  }

  /// Starts all nodes that were killed or have ended by themselves.
  void startAll() {
    for (int i = 0; i < size(); i++) {
      start(i);
    }
  }

  /// Starts a node, unless it runs or a new member is to take its place.
  void start(int index) {
    if (!held[index] && !nodes.get(index).alive()) {
      nodes.get(index).start();
    }
  }

  /// Returns the index of the node that reports itself as the leader; -1 if there is none.
  int leader(ConcordClient client) {
    for (int i = 0; i < size(); i++) {
      if (!nodes.get(i).alive() || nodes.get(i).paused()) {
        continue;
      }
      try {
        var status = client.maintenance().status(endpoints.get(i));
        if (status.getLeader() != 0 && status.getLeader() == status.getHeader().getMemberId()) {
          return i;
        }
      } catch (ClientException unanswered) {
        // The next node may respond.
      }
    }
    return -1;
  }

  /// Waits until `holds` is true. Throws [ChaosFailure] after [#RECOVERY].
  static void eventually(String what, BooleanSupplier holds) {
    long begun = System.nanoTime();
    while (!holds.getAsBoolean()) {
      ChaosFailure.unless(
          System.nanoTime() - begun - RECOVERY.toNanos() < 0, "not within " + RECOVERY, what);
      pause(20);
    }
  }

  static void pause(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ChaosFailure("interrupted");
    }
  }

  /// Kills all nodes and closes their proxies.
  @Override
  public void close() {
    nodes.forEach(RealNode::kill);
    proxies.forEach(PeerProxy::close);
  }
}
