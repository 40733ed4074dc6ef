package io.concordkv.node;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.members.ClusterMembership;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.table.Member;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.Transport;
import io.concordkv.transport.memory.MemoryNetwork;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Nodes in one simulation, connected by memory.
public final class TestNodes {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  public final Simulation simulation;
  private final NodeConfig config;
  private long heapBytes;

  /// Settings of single nodes, in place of `config`, from their next start.
  public final TreeMap<String, NodeConfig> configs = new TreeMap<>();

  /// The heaps of single nodes in bytes, from their next start. Others have no limit.
  public final TreeMap<String, Long> heaps = new TreeMap<>();

  private final MemoryNetwork network = new MemoryNetwork();
  private final TreeMap<String, One> nodes = new TreeMap<>();
  private final TreeMap<String, List<String>> founders = new TreeMap<>();

  /// A node, and the events that it reported.
  public static final class One implements MemberDialer {
    private final MemoryNetwork network;
    final SimEnv env;
    private @Nullable Node node;
    private @Nullable Transport transport;
    List<Member> members = List.of();
    List<Long> removed = List.of();
    MemberType memberType = MemberType.VOTER;

    /// Whether the frames of this node are lost.
    public boolean mute;

    /// The member to which it has no connection, or 0 if there is none.
    public long unreached;

    /// Whether the frames to this node are lost.
    boolean deaf;

    /// The shard whose frames to this node are lost; -1: none.
    long deafShard = -1;

    /// Sees each frame of this node with its receiver, and returns its delay.
    public BiFunction<Long, Frame, Duration> delays = (_, _) -> Duration.ZERO;

    /// Changes each frame of this node, for example into that of an older release.
    public UnaryOperator<Frame> rewrites = frame -> frame;

    private One(MemoryNetwork network, SimEnv env) {
      this.network = network;
      this.env = env;
    }

    @Override
    public Transport dial(long self, long cluster, long directoryId) {
      var opened = network.open(self, env.loop());
      transport = opened;
      // Timers of the same time run in any order.
      var delayed = new ArrayDeque<Runnable>();
      return new Transport() {
        @Override
        public void send(long toNode, Frame original) {
          if (toNode == unreached) {
            return;
          }
          var frame = rewrites.apply(original);
          if (mute) {
            return;
          }
          var delay = delays.apply(toNode, frame);
          if (delay.isZero()) {
            opened.send(toNode, frame);
          } else {
            delayed.add(() -> opened.send(toNode, frame));
            env.loop().after(delay, () -> delayed.remove().run());
          }
        }

        @Override
        public void onFrame(Receiver receiver) {
          opened.onFrame((from, frame) -> {
            if (!deaf && frame.group() != deafShard) {
              receiver.receive(from, frame);
            }
          });
        }

        @Override
        public void onDisconnect(LongConsumer listener) {
          opened.onDisconnect(listener);
        }

        @Override
        public boolean connected(long node) {
          return node != unreached && opened.connected(node);
        }

        @Override
        public void close() {
          opened.close();
        }
      };
    }

    @Override
    public void members(List<Member> members, List<Long> removed) {
      this.members = members;
      this.removed = removed;
    }

    public SimEnv env() {
      return env;
    }

    public Node node() {
      return Objects.requireNonNull(node);
    }

    /// Sends a command as a release without the hold of upgrades does.
    public void submitWithoutGate(Command command) {
      TestNodes.submitWithoutGate(node().defaultShard(), command);
    }

    public boolean leads() {
      return node().defaultShard().replica().status().leader() == node().id();
    }
  }

  /// The cluster token with which [#start] opens a member.
  String token = "t";

  public static void submitWithoutGate(HostedShard shard, Command command) {
    shard.parts.context.writes().submit(command, () -> {}, _ -> {});
  }

  private TestNodes(NodeConfig config) {
    this.config = config;
    simulation = new Simulation(7).withoutFaultSites();
  }

  /// Founds a cluster and waits until it serves and its members count as healthy.
  public static TestNodes found(int size, NodeConfig config) {
    return found(size, config, 0);
  }

  /// Founds a cluster whose nodes have the memory of a heap of `heapBytes`. With 0, it is
  /// unlimited.
  public static TestNodes found(int size, NodeConfig config, long heapBytes) {
    var all = of(size, config);
    all.heapBytes = heapBytes;
    all.founders.keySet().forEach(all::start);
    all.settle();
    return all;
  }

  /// Describes a cluster, and starts no member.
  public static TestNodes of(int size, NodeConfig config) {
    var all = new TestNodes(config);
    for (int i = 0; i < size; i++) {
      all.founders.put("n" + i, List.of(url("n" + i)));
    }
    return all;
  }

  /// Starts a founder whose directory a release before format 8 has created.
  public One startUpgraded(String name) {
    var bootstrap = new Bootstrap(name, "t", founders, clients(name), true, null, false);
    var files = simulation.env(name).files();
    files.createDirectories("");
    MemberIdentity.of(bootstrap, 1).write(files);
    simulation.kill(name);
    return start(name);
  }

  static String url(String name) {
    return "http://" + name + ":2380";
  }

  /// Starts a founder, or again one that has data.
  public One start(String name) {
    var cluster = new TreeMap<>(founders);
    boolean founding = cluster.putIfAbsent(name, List.of(url(name))) != null;
    return open(name, new Bootstrap(name, token, cluster, clients(name), founding, null, false));
  }

  /// Starts a node that was added, as `asked` knows the cluster.
  public One join(String name, One asked) {
    return join(name, url(name), asked);
  }

  /// The same on any machine.
  One join(String name, String url, One asked) {
    var members = asked.node().defaultShard().stateMachine().members();
    long id =
        members.stream()
            .filter(member -> member.peerUrls().contains(url))
            .mapToLong(Member::id)
            .findFirst()
            .orElseThrow();
    var existing = new Bootstrap.Existing(asked.node().cluster(), id, members);
    var cluster = new TreeMap<>(founders);
    cluster.put(name, List.of(url));
    return open(name, new Bootstrap(name, "t", cluster, clients(name), false, existing, false));
  }

  private static List<String> clients(String name) {
    return List.of("http://" + name + ":2379");
  }

  private One open(String name, Bootstrap bootstrap) {
    var env = simulation.env(name);
    if (heaps.containsKey(name)) {
      env.limitMemory(heaps.get(name));
    } else if (heapBytes > 0) {
      env.limitMemory(heapBytes);
    }
    var one = new One(network, env);
    nodes.put(name, one);
    one.node = Node.open(env, configs.getOrDefault(name, config), bootstrap, one);
    one.node().defaultShard().observeMemberType(now -> one.memberType = now);
    return one;
  }

  public void stop(String name) {
    var stopped = new ArrayList<Boolean>();
    one(name).node().stop(() -> stopped.add(true));
    until("it stops", () -> !stopped.isEmpty());
    nodes.remove(name);
  }

  /// Pauses a node for `duration`.
  public void pause(String name, Duration duration) {
    one(name).env.pause(duration);
  }

  /// Drops all further frames to a node. It stays connected.
  public void deafen(String name) {
    one(name).deaf = true;
  }

  /// Drops the further frames of one shard to a node, until its next start.
  public void deafen(String name, long shard) {
    one(name).deafShard = shard;
  }

  /// Ends a node as a power cut does.
  public void kill(String name) {
    simulation.kill(name);
    Objects.requireNonNull(one(name).transport).close();
    nodes.remove(name);
  }

  /// Whether the node was started and has not ended.
  public boolean runs(String name) {
    return nodes.containsKey(name);
  }

  public One one(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  public String name(One one) {
    return nodes.entrySet().stream()
        .filter(each -> each.getValue() == one)
        .findFirst()
        .orElseThrow()
        .getKey();
  }

  public One leader() {
    until("somebody leads", () -> nodes.values().stream().anyMatch(One::leads));
    return nodes.values().stream().filter(One::leads).findFirst().orElseThrow();
  }

  public One follower() {
    leader();
    return nodes.values().stream().filter(each -> !each.leads()).findFirst().orElseThrow();
  }

  /// Whether another node has told this one about its removal, so that it ends.
  boolean refused(One one) {
    return nodes.values().stream().anyMatch(each -> each.removed.contains(one.node().id()));
  }

  /// Runs until all are published and connected for long enough to count as healthy.
  public void settle() {
    until(
        "all are published",
        () ->
            nodes.values().stream()
                .allMatch(each ->
                    each.node().defaultShard().stateMachine().members().stream()
                        .anyMatch(member -> member.id() == each.node().id() && member.started())));
    simulation.runFor(Duration.ofSeconds(6));
  }

  /// Sends a frame from one node to another.
  void send(String from, String to, Frame frame) {
    Objects.requireNonNull(one(from).transport).send(one(to).node().id(), frame);
  }

  public void until(String what, java.util.function.BooleanSupplier reached) {
    if (!simulation.runUntil(reached, LIMIT)) {
      throw new AssertionError("never: " + what);
    }
  }

  /// Sends a request and waits for the response; throws a refusal.
  public <T> T ask(Consumer<Reply<Answer<T>>> question) {
    var answers = new ArrayList<Answer<T>>();
    var failures = new ArrayList<ConcordException>();
    question.accept(Reply.from(answers::add, failures::add));
    until("an answer comes", () -> !answers.isEmpty() || !failures.isEmpty());
    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
    return answers.getFirst().value();
  }

  ClusterMembership.Added add(One at, String name, boolean learner) {
    return add(at, name, learner ? MemberType.LEARNER : MemberType.VOTER);
  }

  public ClusterMembership.Added add(One at, String name, MemberType type) {
    return ask(reply -> at.node().defaultShard().membership().add(List.of(url(name)), type, reply));
  }

  /// Asks for a keyspace whose first replicas are on `founders`.
  public static void create(Node at, String name, List<Long> founders, Reply<ShardMap> reply) {
    var settings = KeyspaceSettings.DEFAULT.withReplicas(founders.size());
    at.keyspaces().change(map -> map.create(name, settings, founders), reply);
  }

  public void put(One at, String key) {
    var put = new Operation.Put(Bytes.of(key), Bytes.of("v"), 0, false, false, false);
    TestNodes.this.<Result>ask(reply -> at.node().defaultShard().write(put, reply));
  }

  /// How many keys a node has, read locally.
  public long keys(One at) {
    var all = RangeQuery.of(new Span(Bytes.of("\0"), Bytes.of("\0")));
    return this.<Result.Ranged>ask(reply -> at.node().defaultShard().range(all, true, reply))
        .count();
  }
}
