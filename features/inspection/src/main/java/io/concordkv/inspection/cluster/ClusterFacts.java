package io.concordkv.inspection.cluster;

import io.concordkv.proto.v1.DescribeResponse;
import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.Finding.Severity;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.ShardDescription;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/// A description with all shards, with the questions and the wording that the rules for findings
/// share.
record ClusterFacts(DescribeResponse description) {
  /// Limit of the names in one sentence.
  private static final int MAX_NAMED = 5;

  /// The end of each remedy that stops running members.
  static final String IN_TURN =
      " Stop a member only after `concord member can-stop NAME` succeeds.";

  private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB");

  List<MemberDescription> members() {
    return description.getMembersList();
  }

  /// The members that have sent a report.
  Stream<MemberDescription> reporting() {
    return members().stream().filter(MemberDescription::hasReport);
  }

  Optional<MemberDescription> member(long id) {
    return members().stream().filter(member -> member.getId() == id).findFirst();
  }

  List<ShardDescription> shards() {
    return description.getShardsList();
  }

  /// The shard of the default keyspace.
  ShardDescription defaultShard() {
    return description.getShards(0);
  }

  /// The shards of all other keyspaces.
  Stream<ShardDescription> otherShards() {
    return shards().stream().skip(1);
  }

  boolean runs(long id) {
    return KnownCluster.runs(member(id).orElse(null));
  }

  /// The number of further voters that a shard can lose. Negative: it has no quorum.
  int spareVoters(ShardDescription shard) {
    int running = (int) shard.getVotersList().stream().filter(this::runs).count();
    return running - (shard.getVotersCount() / 2 + 1);
  }

  /// The name of a member, or its id if it has none.
  static String name(MemberDescription member) {
    return member.getName().isEmpty() ? Long.toHexString(member.getId()) : member.getName();
  }

  String nameOf(long id) {
    return member(id).map(ClusterFacts::name).orElse(Long.toHexString(id));
  }

  /// The names of the voters of a shard that do not run.
  List<String> lostVoters(ShardDescription shard) {
    return shard.getVotersList().stream()
        .filter(id -> !runs(id))
        .map(this::nameOf)
        .sorted()
        .toList();
  }

  static Finding.Builder finding(String kind, Severity severity, String summary) {
    return Finding.newBuilder().setKind(kind).setSeverity(severity).setSummary(summary);
  }

  /// Returns `a`, `a and b`, `a, b and c`, or the first names and the number of the others.
  static String listed(List<String> names) {
    if (names.size() <= 1) {
      return String.join("", names);
    }
    int first = Math.min(names.size() - 1, MAX_NAMED);
    int rest = names.size() - first;
    return String.join(", ", names.subList(0, first))
        + " and "
        + (rest == 1 ? names.getLast() : rest + " more");
  }

  /// Returns `1 shard` or `1,200 shards`.
  static String counted(long count, String noun) {
    return String.format(Locale.ROOT, "%,d %s%s", count, noun, count == 1 ? "" : "s");
  }

  static String size(long bytes) {
    int unit =
        Math.min((63 - Long.numberOfLeadingZeros(Math.max(bytes, 1))) / 10, UNITS.size() - 1);
    return String.format(
        Locale.ROOT,
        unit == 0 ? "%.0f %s" : "%.1f %s",
        bytes / Math.pow(1024, unit),
        UNITS.get(unit));
  }
}
