package io.concordkv.sim.standby;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.journal.PairState;
import io.concordkv.sim.net.FrameObserver;
import io.concordkv.sim.net.SimNetwork;
import io.concordkv.storage.wal.WalOptions;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// One of the two simulated clusters, and its link to the other one.
public final class SimSite {
  /// A log that costs little memory and time.
  public static final WalOptions SMALL_LOG =
      new WalOptions(256 << 10, Long.MAX_VALUE, 128 << 20, 256 << 20);

  public final String name;
  final SimNetwork network;

  /// Observers of the frames between the members of this site.
  final List<FrameObserver> taps = new ArrayList<>();

  /// Whether the messages from this site to the other one are lost.
  public boolean mute;

  /// Changes the link of each member to the other site.
  UnaryOperator<ClusterLink> tamper = link -> link;

  /// The name from which the ids of the cluster and its members follow.
  private final String token;

  /// The setting `standby-of` for later starts.
  String standbyOf = "";

  /// Whether clients avoid this site.
  boolean closed;

  /// The shard of the other site whose records do not arrive here, or 0 if all records arrive.
  long starvedShard;

  /// The longest delay of such a message.
  int delayMillis = 20;

  private final Simulation simulation;
  private final RandomGenerator random;
  private final NodeConfig config;
  private final TreeMap<String, List<String>> members = new TreeMap<>();
  private final TreeMap<String, SimEnv> envs = new TreeMap<>();
  private final TreeMap<String, Node> nodes = new TreeMap<>();
  private SimSite other = this;
  private boolean stopped;
  private int wipes;
  private int clones;

  /// Tells the machines of a clone from those of its original.
  private String suffix = "";

  private BiConsumer<SimEnv, Node> opened = (_, _) -> {};

  /// The replica of an etcd keyspace on a member.
  record Store(SimSite site, Node node, HostedShard shard) {}

  public SimSite(Simulation simulation, String name, int size, NodeConfig config) {
    this(simulation, name, name, size, config);
  }

  SimSite(Simulation simulation, String name, String token, int size, NodeConfig config) {
    this.token = token;
    this.simulation = simulation;
    this.name = name;
    this.config = config;
    random = simulation.random(name);
    network = new SimNetwork(simulation, FrameObserver.all(taps));
    for (int i = 0; i < size; i++) {
      members.put(name + i, List.of("http://" + token + i + ":2380"));
      simulation.clock(name + i).drift(random.nextInt(-20_000, 20_000));
    }
  }

  public void pairWith(SimSite peer) {
    other = peer;
    peer.other = this;
  }

  public SimSite other() {
    return other;
  }

  public void start() {
    stopped = false;
    members.keySet().forEach(this::start);
  }

  private void start(String member) {
    if (stopped || envs.containsKey(member)) {
      return;
    }
    var env = simulation.env(machine(member));
    envs.put(member, env);
    env.loop()
        .post(() -> {
          var bootstrap =
              Bootstrap.founder(member, token, members, List.of("http://" + member + ":2379"));
          var node = Node.open(env, config, bootstrap, (id, _, _) -> network.attach(env, id));
          var peers = new TreeMap<String, ClusterLink>();
          if (!equals(other)) {
            ClusterLink link = (call, request, reply) -> send(env, call, request, reply);
            peers.put(
                other.name,
                (call, request, reply) -> tamper.apply(link).send(call, request, reply));
          }
          node.standby().connect(peers, standbyOf, () -> {});
          opened.accept(env, node);
          nodes.put(member, node);
        });
  }

  private String machine(String member) {
    return (wipes == 0 ? member : member + "." + wipes) + suffix;
  }

  /// Tells `observer` of each later start of a member, on its loop.
  public void onOpened(BiConsumer<SimEnv, Node> observer) {
    opened = observer;
  }

  /// Replaces all machines by empty ones with the same settings.
  public void wipe() {
    stop();
    // Frames of the old members must not reach the new ones.
    simulation.runFor(Duration.ofMillis(200));
    wipes++;
    start();
  }

  /// The files of all members at one moment, by member and path.
  public record DiskImage(Map<String, Map<String, byte[]>> files) {}

  public DiskImage copyDisks() {
    var image = new TreeMap<String, Map<String, byte[]>>();
    for (var member : members.keySet()) {
      var disk = simulation.disk(machine(member));
      var files = new TreeMap<String, byte[]>();
      disk.paths().forEach(path -> files.put(path, disk.content(path)));
      image.put(member, files);
    }
    return new DiskImage(image);
  }

  /// Replaces all machines by new ones with the files of `image`.
  public void startFrom(DiskImage image) {
    stop();
    // Frames of the old members must not reach the new ones.
    simulation.runFor(Duration.ofMillis(200));
    wipes++;
    image.files.forEach(this::place);
    start();
  }

  /// Writes files to the disk of a stopped member.
  void place(String member, Map<String, byte[]> saved) {
    var files = simulation.env(machine(member)).files();
    saved.forEach((path, content) -> {
      var directory = path.substring(0, Math.max(0, path.lastIndexOf('/')));
      files.createDirectories(directory);
      try (var file = files.open(path, FileSystem.Mode.CREATE)) {
        file.write(0, ByteBuffer.wrap(content));
        file.sync();
      }
      files.syncDirectory(directory);
    });
    simulation.kill(machine(member));
  }

  /// Starts further machines with the settings of this site and the files of `image`. They call the
  /// other site, which keeps calling this one.
  public SimSite startClone(DiskImage image) {
    var clone = new SimSite(simulation, name, token, members.size(), config);
    clone.other = other;
    clone.suffix = suffix + ".clone" + ++clones;
    clone.startFrom(image);
    return clone;
  }

  /// Cuts the power of all members.
  public void stop() {
    stopped = true;
    members.keySet().forEach(this::crash);
  }

  /// Cuts the power of a member, which soon starts again.
  public void crash(String member) {
    if (envs.containsKey(member)) {
      simulation.powerCut(machine(member));
      restart(member);
    }
  }

  /// Soon starts a member again whose process has ended.
  void restart(String member) {
    envs.remove(member);
    var node = nodes.remove(member);
    if (node != null) {
      network.hangUp(node.id());
    }
    simulation.world().after(Duration.ofMillis(random.nextInt(100, 3000)), () -> start(member));
  }

  public List<SimEnv> envs() {
    return List.copyOf(envs.values());
  }

  public List<Node> nodes() {
    return List.copyOf(nodes.values());
  }

  /// Any running member.
  public Optional<Node> any() {
    return nodes.isEmpty()
        ? Optional.empty()
        : Optional.of(nodes().get(random.nextInt(nodes.size())));
  }

  Optional<Store> store(String keyspace) {
    return any()
        .flatMap(node ->
            shards(node, keyspace).stream().findFirst().map(shard -> new Store(this, node, shard)));
  }

  public static ShardMap map(Node node) {
    return node.defaultShard().stateMachine().shardMap();
  }

  static PairState pair(Node node) {
    return node.defaultShard().stateMachine().copies().pair();
  }

  /// The replicas of a keyspace on a member, in the order of their ranges.
  public static List<HostedShard> shards(Node node, String name) {
    var keyspace = map(node).keyspace(name);
    return keyspace == null
        ? List.of()
        : map(node).shardsOf(keyspace.id()).stream()
            .sorted(Comparator.comparing(ShardDescriptor::from))
            .flatMap(each -> Stream.ofNullable(node.hosted(each.id())))
            .toList();
  }

  /// Whether some member runs, and `condition` holds for all that do.
  public boolean is(Predicate<PairState> condition) {
    return !nodes.isEmpty() && nodes.values().stream().allMatch(node -> condition.test(pair(node)));
  }

  private void send(SimEnv caller, ClusterCall call, Bytes request, Completion<Bytes> reply) {
    var open = new ArrayDeque<>(List.of(reply));
    Consumer<Consumer<Completion<Bytes>>> end =
        how -> caller.loop().post(() -> Optional.ofNullable(open.poll()).ifPresent(how));
    var patience =
        Collections.min(List.of(call.timeout(), Duration.ofSeconds(call.writes() ? 30 : 4)));
    simulation
        .world()
        .after(
            patience,
            () -> end.accept(each -> each.failed(new ConcordException(ErrorCode.TIMEOUT))));
    if (call == ClusterCall.RECORDS
        && new ByteReader(request.slice(Long.BYTES)).varint() == starvedShard) {
      return;
    }
    carry(() ->
        other
            .any()
            .ifPresent(node ->
                node.journals()
                    .send(
                        call,
                        request,
                        Completion.of(
                            answer -> other.carry(() -> end.accept(each -> each.done(answer))),
                            error -> other.carry(() -> end.accept(each -> each.failed(error)))))));
  }

  private void carry(Runnable arrival) {
    if (!mute) {
      simulation.world().after(Duration.ofMillis(random.nextInt(1, delayMillis + 1)), arrival);
    }
  }
}
