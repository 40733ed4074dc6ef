package io.concordkv.node.join;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.MemberDialer;
import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.table.Member;
import io.concordkv.testkit.OtherProgram;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.Transport;
import io.concordkv.transport.memory.MemoryNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Simulated machines whose servers have the setting `join`, with real nodes.
final class JoiningMachines {
  static final Duration ROUND = Duration.ofMillis(300);

  /// A leader probes a reverted member until the next heartbeat, so frames must take time.
  private static final Duration LATENCY = Duration.ofNanos(200_000);

  final Simulation simulation;
  final SplittableRandom random;
  final List<Machine> all = new ArrayList<>();

  /// They follow a machine that moves, as a DNS name would.
  final List<String> joinUrls;

  /// The acknowledged keys, by the id of their cluster.
  final TreeMap<Long, List<String>> acknowledged = new TreeMap<>();

  /// The share of join messages that are lost.
  double loss;

  /// The setting `rejoin-after`.
  boolean rejoins;

  private final MemoryNetwork network = new MemoryNetwork();
  private final Map<Long, Machine> byMember = new TreeMap<>();
  private int disks;
  private int keys;

  JoiningMachines(long seed, int size) {
    simulation = new Simulation(seed).withoutFaultSites();
    random = simulation.random("operator");
    for (int i = 0; i < size; i++) {
      add("n" + i);
    }
    joinUrls = new ArrayList<>(all.stream().map(each -> each.url).toList());
  }

  Machine add(String name) {
    all.add(new Machine(name));
    return all.getLast();
  }

  /// Delivers a request through its encoding. The request or the response may be lost.
  List<JoinMessage> call(@Nullable Machine from, String url, JoinMessage request) {
    var to = all.stream().filter(each -> each.url.equals(url) && each.runs()).findAny();
    if (to.isEmpty() || to.get().cut || (from != null && from.cut) || random.nextDouble() < loss) {
      return List.of();
    }
    var response = to.get().answer(JoinMessage.decode(request.encode()));
    return random.nextDouble() < loss ? List.of() : List.of(JoinMessage.decode(response.encode()));
  }

  ClusterFounding.Outcome init() {
    return ClusterFounding.attempt(joinUrls, 0, (url, request) -> call(null, url, request));
  }

  /// Each process does a round of its work, and gets a write.
  void round() {
    List.copyOf(all).forEach(Machine::round);
    simulation.runFor(ROUND);
  }

  void run(Duration time) {
    for (long i = time.dividedBy(ROUND); i > 0; i--) {
      round();
    }
  }

  final class Machine implements MemberDialer {
    final String name;
    String url = "http://host" + disks++ + ":2380";
    boolean cut;

    /// The one machine that it cannot reach.
    @Nullable Machine apart;

    /// Whether it idles after its removal.
    boolean idles;

    String rejection = "";
    @Nullable EmptyMember empty;
    @Nullable Node node;

    /// The ids on its disk, or 0 if the disk is empty.
    long cluster;

    long member;

    private String disk = "disk" + disks++;
    private @Nullable MemberAdmission admission;
    private @Nullable Transport transport;
    private @Nullable SimEnv env;

    /// Null once the member list has its URL.
    private @Nullable ReturningMember returning;

    private boolean tookPart;
    private List<Member> stored = List.of();
    private List<Member> found = List.of();

    /// The URLs that it dials.
    private final Map<Long, List<String>> addresses = new TreeMap<>();

    private Machine(String name) {
      this.name = name;
    }

    boolean runs() {
      return node != null || empty != null;
    }

    void start() {
      if (runs() || idles) {
        return;
      }
      addresses.clear();
      found = List.of();
      rejection = "";
      if (member == 0) {
        var self = new JoinCandidate(random.nextLong() | 1, name, List.of(url), joinUrls);
        empty = new EmptyMember(self, List.of());
        return;
      }
      var identity = MemberIdentity.read(simulation.medium(disk));
      var asking = new ReturningMember(identity, List.of(url), joinUrls);
      returning = asking;
      try {
        search(asking, false);
        if (rejoins && asking.isRemoved()) {
          throw identity.removed();
        }
        var own = new TreeMap<>(Map.of(name, List.of(url)));
        open(new Bootstrap(name, "", own, List.of(), false, null, false));
      } catch (ConcordException refused) {
        rejection = String.valueOf(refused.getMessage());
        returning = null;
        if (rejoins && MemberIdentity.isRemoval(refused)) {
          moveDataAside();
          start();
        }
      }
    }

    private void search(ReturningMember asking, boolean running) {
      for (var target : asking.targets()) {
        if (running || !asking.isAnswered()) {
          call(this, target, asking.request(running)).forEach(asking::receive);
        }
      }
      found = asking.found();
    }

    private void moveDataAside() {
      // A start that has failed goes on in the same process.
      RemovedData.moveAside((env == null ? simulation.env(disk) : env).files());
      cluster = 0;
      member = 0;
    }

    @Override
    public void members(List<Member> members, List<Long> removed) {
      stored = members;
      addresses.putAll(ReturningMember.dialable(stored, found, List.of(url)));
    }

    /// A further machine with the disk of this one. It must not get to open its node.
    Machine copy() {
      var copy = new Machine(name);
      copy.disk = disk;
      copy.cluster = cluster;
      copy.member = member;
      return copy;
    }

    /// Copies the disk. The result stops the machine and reverts it, perhaps to an earlier member.
    Runnable snapshot() {
      var copiedDisk = disk;
      long copiedCluster = cluster;
      long copiedMember = member;
      var revert = OtherProgram.copy(simulation.disk(disk));
      return () -> {
        kill();
        revert.run();
        disk = copiedDisk;
        cluster = copiedCluster;
        member = copiedMember;
      };
    }

    void kill() {
      if (node != null) {
        simulation.powerCut(disk);
        Objects.requireNonNull(transport).close();
      }
      node = null;
      empty = null;
      admission = null;
      returning = null;
      env = null;
      idles = false;
    }

    void wipe() {
      kill();
      disk = "disk" + disks++;
      cluster = 0;
      member = 0;
    }

    void move() {
      kill();
      var old = url;
      url = "http://host" + disks++ + ":2380";
      joinUrls.replaceAll(each -> each.equals(old) ? url : each);
    }

    ReplicaCatchUp catchUp() {
      return startCatchUp(Objects.requireNonNull(node));
    }

    private void open(Bootstrap bootstrap) {
      env = simulation.env(disk);
      tookPart = member == 0;
      node = Node.open(env, NodeConfig.DEFAULT, bootstrap, this);
      empty = null;
      cluster = node.cluster();
      member = node.id();
      byMember.put(member, this);
      admission = admissionAt(node, url);
      OwnMembership.complete(
          node.env().loop(),
          node.id(),
          node.defaultShard(),
          List.of(url),
          _ -> {},
          () -> returning = null);
      node.defaultShard().whenReady(() -> tookPart = true);
    }

    private JoinMessage answer(JoinMessage request) {
      return admission == null
          ? Objects.requireNonNull(empty).answer(request)
          : admission.answer(request);
    }

    private void round() {
      if (returning != null) {
        search(returning, true);
        members(stored, List.of());
      }
      if (empty != null) {
        wait(empty);
      } else if (node != null && (isTold() || (returning != null && returning.isRemoved()))) {
        kill();
        idles = rejoins && tookPart;
        if (rejoins && !tookPart) {
          moveDataAside();
        }
      } else if (node != null) {
        var key = "k" + keys++;
        long at = cluster;
        node.defaultShard()
            .write(
                new Operation.Put(Bytes.of(key), Bytes.EMPTY, 0, false, false, false),
                Reply.from(
                    _ -> acknowledged.computeIfAbsent(at, _ -> new ArrayList<>()).add(key),
                    _ -> {}));
      }
    }

    private void wait(EmptyMember waiting) {
      try {
        for (var target : waiting.targets()) {
          call(this, target, waiting.request()).forEach(waiting::receive);
        }
      } catch (ConcordException rejected) {
        rejection = String.valueOf(rejected.getMessage());
        kill();
        return;
      }
      var bootstrap = waiting.bootstrap();
      if (bootstrap != null) {
        open(bootstrap);
      }
    }

    /// Whether a peer would refuse it as removed.
    boolean isExpelled() {
      return all.stream().anyMatch(this::isExpelledBy);
    }

    /// Whether a handshake tells it of its removal.
    private boolean isTold() {
      return all.stream().anyMatch(each -> dials(each) && isExpelledBy(each));
    }

    private boolean isExpelledBy(Machine other) {
      return !cut
          && !other.cut
          && other.cluster == cluster
          && other.node != null
          && other.node.defaultShard().stateMachine().wasReleased(member);
    }

    private boolean dials(Machine other) {
      return addresses.getOrDefault(other.member, List.of()).contains(other.url);
    }

    private boolean reaches(long id) {
      var other = byMember.get(id);
      return other != null
          && other.cluster == cluster
          && (dials(other) || other.dials(this))
          && !cut
          && !other.cut
          && !other.equals(apart)
          && !equals(other.apart);
    }

    @Override
    public String toString() {
      return "%n%s, %x of %x: %s"
          .formatted(
              name,
              member,
              cluster,
              node != null
                  ? node.defaultShard().replica().status()
                      + " "
                      + node.defaultShard().stateMachine().members()
                  : empty != null ? empty.reason() : "down " + rejection);
    }

    @Override
    public Transport dial(long self, long clusterId, long directoryId) {
      var loop = Objects.requireNonNull(env).loop();
      var opened = network.open(self, loop);
      transport = opened;
      return new Transport() {
        @Override
        public void send(long to, Frame frame) {
          if (reaches(to)) {
            loop.after(LATENCY, () -> opened.send(to, frame));
          }
        }

        @Override
        public void onFrame(Receiver receiver) {
          opened.onFrame(receiver);
        }

        @Override
        public void onDisconnect(LongConsumer listener) {
          opened.onDisconnect(listener);
        }

        @Override
        public boolean connected(long id) {
          return reaches(id) && opened.connected(id);
        }

        @Override
        public void close() {
          opened.close();
        }
      };
    }
  }

  static ReplicaCatchUp startCatchUp(Node node) {
    return ReplicaCatchUp.start(node.env(), node.shards(), node.placement());
  }

  static MemberAdmission admissionAt(Node node, String url) {
    return new MemberAdmission(
        node.env().files(), node.defaultShard(), node::isConnected, List.of(url));
  }
}
