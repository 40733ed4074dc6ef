package io.concordkv.inspection.cluster;

import static io.concordkv.inspection.cluster.ClusterFacts.IN_TURN;
import static io.concordkv.inspection.cluster.ClusterFacts.counted;
import static io.concordkv.inspection.cluster.ClusterFacts.finding;
import static io.concordkv.inspection.cluster.ClusterFacts.listed;
import static io.concordkv.inspection.cluster.ClusterFacts.name;
import static io.concordkv.proto.v1.Finding.Severity.NOTICE;
import static io.concordkv.proto.v1.Finding.Severity.SERIOUS;
import static io.concordkv.proto.v1.Finding.Severity.WARNING;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.InboundMember;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.MemberDescription.State;
import io.concordkv.proto.v1.ShardDescription;
import io.concordkv.proto.v1.SilentMember;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The findings about quorums, leaders, copies and the connections of members.
final class QuorumChecks {
  private static final Pattern ADDRESS = Pattern.compile("([\\w.:%-]+):(\\d{1,5})");

  private QuorumChecks() {}

  static Stream<Finding.Builder> noQuorum(ClusterFacts facts) {
    var shard = facts.defaultShard();
    if (facts.spareVoters(shard) >= 0) {
      return Stream.empty();
    }
    var lost = facts.lostVoters(shard);
    int voters = shard.getVotersCount();
    return Stream.of(
        finding(
                "no-quorum",
                SERIOUS,
                "No quorum: %d of %d voters run".formatted(voters - lost.size(), voters))
            .setCause(
                "%s cannot reach %s. Writes, linearizable reads and logins need %d voters."
                    .formatted(
                        facts.nameOf(facts.description().getMemberId()),
                        listed(lost),
                        voters / 2 + 1))
            .setRemedy(
                "Start the missing members, or repair the network. Only if they are permanently"
                    + " lost, follow docs/operate/recovery.md#lost-quorum: stop the remaining"
                    + " members, copy their directories, and compare with the backup. This command"
                    + " is the last resort, and can lose the latest writes.")
            .setCommand(
                "concord recover --unsafe --data-dir DIRECTORY --cluster-id "
                    + Long.toHexString(facts.description().getClusterId())));
  }

  static Stream<Finding.Builder> noLeader(ClusterFacts facts) {
    var shard = facts.defaultShard();
    if (shard.getLeader() != 0 || facts.spareVoters(shard) < 0) {
      return Stream.empty();
    }
    return Stream.of(
        finding("no-leader", SERIOUS, "The cluster has no leader")
            .setCause(
                "Enough voters run, but none of them leads. Writes and linearizable reads wait.")
            .setRemedy(
                "An election takes a few seconds. If it takes longer, check the connections between"
                    + " the peer URLs and the logs of the members.")
            .setCommand("concord status --all -w table"));
  }

  /// A member that connects to others, which cannot dial it.
  static Stream<Finding.Builder> memberUndialed(ClusterFacts facts) {
    return facts.members().stream()
        .flatMap(member ->
            inbound(facts, member).findFirst().stream().map(seen -> undialed(facts, member, seen)));
  }

  private static Stream<InboundMember> inbound(ClusterFacts facts, MemberDescription member) {
    return facts.reporting().flatMap(other -> inbound(other, member));
  }

  private static Stream<InboundMember> inbound(MemberDescription at, MemberDescription member) {
    return at.getReport().getInboundOnlyList().stream()
        .filter(each -> each.getId() == member.getId());
  }

  private static Finding.Builder undialed(
      ClusterFacts facts, MemberDescription member, InboundMember seen) {
    var urls = member.getPeerUrlsList();
    var others =
        facts
            .reporting()
            .filter(other -> inbound(other, member).findAny().isPresent())
            .map(ClusterFacts::name)
            .toList();
    var advertised = advertisedUrl(urls, seen.getAdvertised());
    var cause =
        "%s cannot dial it at %s, but it connects from %s."
            .formatted(listed(others), listed(urls), seen.getSource().replaceFirst("^.*/", ""));
    var found =
        advertised.isEmpty()
            ? finding("member-undialed", WARNING, name(member) + " runs, but cannot be dialed")
                .setCause(cause)
                .setRemedy(
                    "During a move to TLS, continue with the next member. Otherwise check the"
                        + " firewall and the peer certificates. If its URL has changed, run this"
                        + " command."
                        + IN_TURN)
            : finding("member-moved", WARNING, name(member) + " runs at another peer URL")
                .setCause(cause + " It advertises " + advertised + ".")
                .setRemedy(
                    "Store its new URL with this command. Two members that cannot dial each other"
                        + " have no connection.");
    return found
        .setMember(member.getId())
        .setCommand(
            "concord member update %x --peer-urls=%s"
                .formatted(member.getId(), advertised.isEmpty() ? "NEW_URL" : advertised));
  }

  /// Returns `address` with the scheme of the first of `urls`. Empty if it is one of them, or no
  /// plain address: the text comes from another node, and becomes part of a command.
  private static String advertisedUrl(List<String> urls, String address) {
    var parts = ADDRESS.matcher(address);
    if (urls.isEmpty() || !parts.matches()) {
      return "";
    }
    var scheme = NetworkUrl.schemeOf(urls.getFirst());
    var url = new NetworkUrl(scheme, parts.group(1), Integer.parseInt(parts.group(2)), "");
    boolean known = urls.stream().map(NetworkUrl::placeOf).anyMatch(url.place()::equals);
    return known || url.isWildcard() ? "" : url.toString();
  }

  static Stream<Finding.Builder> memberDown(ClusterFacts facts) {
    return facts.members().stream()
        .filter(member -> member.getState() == State.DOWN)
        .map(member ->
            finding("member-down", WARNING, name(member) + " is down")
                .setMember(member.getId())
                .setCause(
                    "No member has a connection to it at %s."
                        .formatted(listed(member.getPeerUrlsList())))
                .setRemedy(
                    "Start it again with its data directory; it then catches up. If its data is"
                        + " lost, replace it while the cluster has a quorum: docs/operate/recovery.md#lost-member."
                        + " Then start the new member with the printed settings.")
                .setCommand(
                    "concord member replace %x NEW_NAME --peer-urls=NEW_URL"
                        .formatted(member.getId())));
  }

  static Stream<Finding.Builder> memberUnstarted(ClusterFacts facts) {
    return facts.members().stream()
        .filter(member -> member.getState() == State.UNSTARTED)
        .map(member ->
            finding(
                    "member-unstarted",
                    WARNING,
                    "Member %x has never run".formatted(member.getId()))
                .setMember(member.getId())
                .setCause(
                    "The cluster expects it at %s.%s"
                        .formatted(
                            listed(member.getPeerUrlsList()),
                            member.getType() == MemberDescription.Type.LEARNER
                                ? ""
                                : " It counts for the quorum already."))
                .setRemedy(
                    "Start it, or remove it with this command while the cluster has a quorum.")
                .setCommand("concord member remove %x".formatted(member.getId())));
  }

  static Stream<Finding.Builder> memberSilent(ClusterFacts facts) {
    return facts.description().getSilentList().stream()
        .filter(silent -> facts.runs(silent.getId()))
        .map(silent -> {
          boolean late = silent.getReason() == SilentMember.Reason.TIMEOUT;
          return finding(
                  "member-silent",
                  late ? WARNING : NOTICE,
                  facts.nameOf(silent.getId()) + " is connected, but has sent no report")
              .setMember(silent.getId())
              .setCause(
                  "The call to its client URL has failed (%s). Its own problems are unknown."
                      .formatted(silent.getMessage()))
              .setRemedy(
                  switch (silent.getReason()) {
                    case TIMEOUT ->
                        "Check whether its process is stopped or overloaded, and whether a firewall hides its client port.";
                    case REFUSED ->
                        "Remove the cause of this error. A member that has restarted knows no earlier token: log in again.";
                    default ->
                        "Give it --advertise-client-urls at which the other members reach it."
                            + IN_TURN;
                  })
              .setCommand("concord endpoint health --cluster");
        });
  }

  static Stream<Finding.Builder> peersApart(ClusterFacts facts) {
    return facts
        .reporting()
        .flatMap(member -> {
          var apart =
              facts
                  .reporting()
                  .map(MemberDescription::getId)
                  .filter(id ->
                      id != member.getId() && !member.getReport().getConnectedList().contains(id))
                  .map(facts::nameOf)
                  .toList();
          return apart.isEmpty()
              ? Stream.empty()
              : Stream.of(
                  finding(
                          "peers-apart",
                          WARNING,
                          "%s has no peer connection to %s".formatted(name(member), listed(apart)))
                      .setMember(member.getId())
                      .setCause(
                          "These members run, but the replication between them is interrupted.")
                      .setRemedy(
                          "After a start, wait a few seconds. Otherwise check the peer URLs, the"
                              + " firewall and the peer certificates.")
                      .setCommand("concord member list --consistency=s -w table"));
        });
  }

  static Stream<Finding.Builder> evenVoters(ClusterFacts facts) {
    int voters = facts.defaultShard().getVotersCount();
    if (voters % 2 == 1) {
      return Stream.empty();
    }
    return Stream.of(
        finding(
                "even-voters",
                NOTICE,
                "The cluster has %d voters, an even number".formatted(voters))
            .setCause("It survives no more failures than a cluster of %d.".formatted(voters - 1))
            .setRemedy("Add a member or a witness, and start it with the printed settings.")
            .setCommand("concord member add NEW_NAME --peer-urls=NEW_URL"));
  }

  static Stream<Finding.Builder> shardsWithoutQuorum(ClusterFacts facts) {
    return ofShards(
        facts,
        shard -> facts.spareVoters(shard) < 0,
        (which, shards) ->
            finding("shard-no-quorum", SERIOUS, "No quorum in " + which)
                .setCause(
                    "Too few voters run: %s cannot be reached. Writes and linearizable reads there fail."
                        .formatted(
                            listed(
                                shards.stream()
                                    .flatMap(shard -> facts.lostVoters(shard).stream())
                                    .distinct()
                                    .toList())))
                .setRemedy(
                    "Start these members. If they are permanently lost, follow docs/operate/recovery.md#lost-quorum."));
  }

  static Stream<Finding.Builder> shardsWithoutLeader(ClusterFacts facts) {
    return ofShards(
        facts,
        shard ->
            shard.getLeader() == 0 && facts.spareVoters(shard) >= 0 && shard.getReplicasCount() > 0,
        (which, _) ->
            finding("shard-no-leader", WARNING, "No leader in " + which)
                .setCause("Enough voters run, but none of them leads. Requests there wait.")
                .setRemedy(
                    "An election takes a few seconds. If it takes longer, check the logs of the members.")
                .setCommand("concord shard list"));
  }

  static Stream<Finding.Builder> missingReplicas(ClusterFacts facts) {
    return ofShards(
        facts,
        shard -> shard.getCopies() < shard.getWantedCopies() && facts.spareVoters(shard) >= 0,
        (which, shards) -> {
          var worst = Collections.min(shards, Comparator.comparingInt(ShardDescription::getCopies));
          return finding("missing-replicas", WARNING, "Too few copies of " + which)
              .setCause(
                  "Shard %d of %s has %d of %d copies on running members."
                      .formatted(
                          worst.getId(),
                          worst.getKeyspace(),
                          worst.getCopies(),
                          worst.getWantedCopies()))
              .setRemedy(
                  "Start the members that are down, end a drain, or add a member. Otherwise lower"
                      + " --replicas of the keyspace."
                      + IN_TURN)
              .setCommand("concord shard list");
        });
  }

  /// Returns one finding for all matching shards outside the default keyspace, since one dead
  /// member can affect thousands.
  ///
  /// @param finding gets the words for the keyspaces, and the shards
  private static Stream<Finding.Builder> ofShards(
      ClusterFacts facts,
      Predicate<ShardDescription> matches,
      BiFunction<String, List<ShardDescription>, Finding.Builder> finding) {
    var shards = facts.otherShards().filter(matches).toList();
    if (shards.isEmpty()) {
      return Stream.empty();
    }
    var names = shards.stream().map(ShardDescription::getKeyspace).distinct().toList();
    var which =
        (shards.size() > names.size() || shards.getFirst().getSharded()
                ? counted(shards.size(), "shard") + " of "
                : "")
            + (names.size() == 1 ? "the keyspace " : "the keyspaces ")
            + listed(names);
    var found = finding.apply(which, shards).setKeyspace(names.size() == 1 ? names.getFirst() : "");
    // `shard list` needs the cluster's leader, whose absence is a finding of its own.
    var cluster = facts.defaultShard();
    boolean isLed = cluster.getLeader() != 0 && facts.spareVoters(cluster) >= 0;
    return Stream.of(isLed ? found : found.clearCommand());
  }
}
