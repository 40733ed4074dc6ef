package io.concordkv.inspection.cluster;

import static io.concordkv.inspection.cluster.ClusterFacts.finding;

import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.Finding.Severity;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.ShardDescription;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Findings about sharded keyspaces that leave capacity unused. All are notices: no data is at
/// risk, and the operator may have chosen this placement.
final class BalanceChecks {
  private static final int MIN_DIFFERENCE = 3;
  private static final double TOLERANCE = 0.2;
  private static final int RECOMMENDED_REPLICAS = 3;

  private BalanceChecks() {}

  /// Compares within datacenters, because a keyspace may prefer one of them.
  static Stream<Finding.Builder> unevenLeaders(ClusterFacts facts) {
    return keyspaces(facts)
        .flatMap(shards ->
            uneven(
                "leaders",
                shards,
                shard -> List.of(shard.getLeader()),
                hosts(facts)
                    .filter(member -> shards.stream().anyMatch(shard -> isOn(shard, member))),
                List.of("datacenter")))
        .map(found ->
            found.setRemedy(
                "Unless --balancing is off, leaders move within about a minute. Different values of --election-priority keep them uneven."));
  }

  /// Compares within zones, because failure domains take precedence over balance.
  static Stream<Finding.Builder> unevenReplicas(ClusterFacts facts) {
    return keyspaces(facts)
        .flatMap(shards ->
            uneven(
                "replicas",
                shards,
                ShardDescription::getPlacementList,
                hosts(facts),
                List.of("datacenter", "zone")))
        .map(found ->
            found.setRemedy(
                "With --balancing=load or count, replicas start to move within about a minute. Pinning with --members, machine labels and memory limits can keep them uneven."));
  }

  static Stream<Finding.Builder> fullyReplicated(ClusterFacts facts) {
    var voters = facts.members().stream().filter(BalanceChecks::takesReplicas).toList();
    // Two datacenters with a witness need two replicas each.
    boolean witness =
        facts.members().stream()
            .anyMatch(member -> member.getType() == MemberDescription.Type.WITNESS);
    if (voters.size() <= RECOMMENDED_REPLICAS + (witness ? 1 : 0)) {
      return Stream.empty();
    }
    return keyspaces(facts)
        .filter(shards ->
            shards.stream()
                .allMatch(shard -> voters.stream().allMatch(member -> isOn(shard, member))))
        .map(shards -> shards.getFirst().getKeyspace())
        .map(name ->
            finding(
                    "fully-replicated",
                    Severity.NOTICE,
                    "Every member has every shard of the keyspace " + name)
                .setKeyspace(name)
                .setCause(
                    "All "
                        + voters.size()
                        + " members store all its data and apply every write, so it cannot scale out.")
                .setRemedy(
                    "Use fewer replicas than members. Three replicas tolerate only one failure, and five tolerate two.")
                .setCommand(
                    "concord keyspace alter " + name + " --replicas=" + RECOMMENDED_REPLICAS));
  }

  /// Returns at most one finding for a keyspace.
  ///
  /// @param labels only members that agree in these labels are compared
  private static Stream<Finding.Builder> uneven(
      String subject,
      List<ShardDescription> shards,
      Function<ShardDescription, List<Long>> holders,
      Stream<MemberDescription> members,
      List<String> labels) {
    var counts = new TreeMap<Long, Integer>();
    shards.forEach(shard -> holders.apply(shard).forEach(id -> counts.merge(id, 1, Integer::sum)));
    Function<MemberDescription, Integer> count = member -> counts.getOrDefault(member.getId(), 0);
    var domains =
        members.collect(
            Collectors.groupingBy(
                member -> domain(member, labels), TreeMap::new, Collectors.toList()));
    for (var peers : domains.values()) {
      var fullest = Collections.max(peers, Comparator.comparing(count));
      var emptiest = Collections.min(peers, Comparator.comparing(count));
      int most = count.apply(fullest);
      int least = count.apply(emptiest);
      if (most - least >= MIN_DIFFERENCE && most - least > TOLERANCE * most) {
        var name = shards.getFirst().getKeyspace();
        return Stream.of(
            finding(
                    "uneven-" + subject,
                    Severity.NOTICE,
                    "The %s of the keyspace %s are unevenly spread".formatted(subject, name))
                .setKeyspace(name)
                .setMember(fullest.getId())
                .setCause(
                    "%s has %s of its %s, and %s has %s. The busiest member limits the throughput."
                        .formatted(
                            ClusterFacts.name(fullest),
                            most,
                            subject,
                            ClusterFacts.name(emptiest),
                            least))
                .setCommand("concord shard balance"));
      }
    }
    return Stream.empty();
  }

  private static String domain(MemberDescription member, List<String> labels) {
    return member.getLabelsList().stream()
        .filter(label -> labels.contains(label.getName()))
        .map(label -> label.getName() + "=" + label.getValue().toLowerCase(Locale.ROOT))
        .sorted()
        .collect(Collectors.joining(","));
  }

  /// The shards of each keyspace that has several.
  private static Stream<List<ShardDescription>> keyspaces(ClusterFacts facts) {
    return facts
        .otherShards()
        .collect(
            Collectors.groupingBy(ShardDescription::getKeyspace, TreeMap::new, Collectors.toList()))
        .values()
        .stream()
        .filter(shards -> shards.size() > 1);
  }

  private static Stream<MemberDescription> hosts(ClusterFacts facts) {
    return facts.reporting().filter(BalanceChecks::takesReplicas);
  }

  private static boolean takesReplicas(MemberDescription member) {
    return member.getType() == MemberDescription.Type.VOTER && !member.getDraining();
  }

  private static boolean isOn(ShardDescription shard, MemberDescription member) {
    return shard.getPlacementList().contains(member.getId());
  }
}
