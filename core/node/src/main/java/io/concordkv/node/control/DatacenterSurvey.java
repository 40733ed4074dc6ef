package io.concordkv.node.control;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.table.Member;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Describes the datacenters of the cluster from the knowledge of this node. It needs no quorum, so
/// it also works in a datacenter that is cut off.
public final class DatacenterSurvey implements NodeComponent {
  /// A datacenter.
  ///
  /// @param name the name of the datacenter, or empty for the members without the label
  /// @param leaders the number of shards that its members lead
  /// @param dependents the keyspaces that stop without it, by the voters that response
  public record Site(String name, List<Peer> members, int leaders, List<String> dependents) {}

  /// A member.
  ///
  /// @param roundTripNanos from this node; negative: it has not responded
  public record Peer(Member member, long roundTripNanos) {}

  private record Echo(long sentNanos, long roundTripNanos) {}

  private static final long PATIENCE_NANOS = 1_500_000_000;

  private final Env env;
  private final Transport transport;
  private final ControlledShards shards;
  private final LoadSurvey survey;
  private final TreeMap<Long, Echo> echoes = new TreeMap<>();

  DatacenterSurvey(Env env, Transport transport, ControlledShards shards, LoadSurvey survey) {
    this.env = env;
    this.transport = transport;
    this.shards = shards;
    this.survey = survey;
  }

  /// All datacenters, in order of name. Any thread may call it.
  public void list(Reply<List<Site>> reply) {
    env.loop()
        .post(() -> {
          long start = env.clock().nanos();
          echoes.keySet().removeIf(node -> shards.cluster().member(node) == null);
          echoes.put(survey.self(), new Echo(start, 0));
          survey.members().stream()
              .filter(member -> member.id() != survey.self())
              .forEach(member -> send(member.id(), false, start));
          survey.gather(() -> await(start, reply));
        });
  }

  private void await(long startNanos, Reply<List<Site>> reply) {
    var peers =
        survey.members().stream()
            .map(member -> {
              var echo = echoes.get(member.id());
              return new Peer(
                  member,
                  echo != null && echo.sentNanos - startNanos >= 0 ? echo.roundTripNanos : -1);
            })
            .toList();
    boolean open =
        peers.stream()
            .anyMatch(peer -> peer.roundTripNanos < 0 && survey.isAlive(peer.member.id()));
    if (open && env.clock().nanos() - startNanos < PATIENCE_NANOS) {
      env.loop().after(LoadSurvey.RETRY, () -> await(startNanos, reply));
    } else {
      reply.done(describe(peers, startNanos));
    }
  }

  private List<Site> describe(List<Peer> peers, long startNanos) {
    var map = shards.cluster().shardMap();
    var sites = map.sites();
    var silent =
        peers.stream()
            .filter(peer -> peer.roundTripNanos < 0)
            .map(peer -> peer.member.id())
            .toList();
    var leaders = new ArrayList<Long>();
    var dependents = new TreeMap<String, TreeSet<String>>();
    for (var shard : map.shards()) {
      long leader = survey.reports().leader(shard.id());
      if (survey.reports().hasReportedSince(leader, startNanos)) {
        leaders.add(leader);
      }
      var voters = survey.reports().voters(shard.id());
      boolean planned = voters.isEmpty() || shard.id() == ShardMap.DEFAULT_SHARD;
      for (var site :
          sites.critical(planned ? plannedVoters(map, shard) : voters, this::isWitness, silent)) {
        dependents.computeIfAbsent(site, _ -> new TreeSet<>()).add(map.nameOfShard(shard.id()));
      }
    }
    var led = sites.count(leaders);
    return peers.stream()
        .collect(
            Collectors.groupingBy(
                peer -> sites.of(peer.member.id()), TreeMap::new, Collectors.toList()))
        .entrySet()
        .stream()
        .map(site ->
            new Site(
                site.getKey(),
                site.getValue(),
                led.getOrDefault(site.getKey(), 0),
                List.copyOf(dependents.getOrDefault(site.getKey(), new TreeSet<>()))))
        .toList();
  }

  /// The datacenters without which a keyspace stops, once its replicas have moved. None in a
  /// cluster with a single datacenter. On the loop.
  public List<String> critical(ShardMap map, KeyspaceDescriptor keyspace) {
    if (map.sites().withData().size() < 2) {
      return List.of();
    }
    return map.groupsOf(keyspace.id()).stream()
        .flatMap(shard -> map.sites().critical(plannedVoters(map, shard), this::isWitness).stream())
        .filter(name -> !name.isEmpty())
        .distinct()
        .sorted()
        .toList();
  }

  private List<Long> plannedVoters(ShardMap map, ShardDescriptor shard) {
    return shard.id() == ShardMap.DEFAULT_SHARD
        ? survey.members().stream().filter(member -> !member.learner()).map(Member::id).toList()
        : map.sites().voters(shard.placement());
  }

  private boolean isWitness(long node) {
    var member = shards.cluster().member(node);
    return member != null && member.witness();
  }

  private void send(long to, boolean reply, long sentNanos) {
    transport.send(
        to,
        FrameKind.ROUND_TRIP.frame(
            ShardMap.DEFAULT_SHARD, new ByteWriter().flag(reply).u64(sentNanos).finish()));
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.ROUND_TRIP);
  }

  @Override
  public void receive(long from, Frame frame) {
    var in = new ByteReader(frame.payload());
    boolean reply = in.flag();
    long sentNanos = in.u64();
    if (reply) {
      echoes.put(from, new Echo(sentNanos, env.clock().nanos() - sentNanos));
    } else {
      send(from, true, sentNanos);
    }
  }
}
