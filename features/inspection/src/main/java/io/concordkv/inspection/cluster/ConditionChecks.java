package io.concordkv.inspection.cluster;

import static io.concordkv.inspection.cluster.ClusterFacts.finding;
import static io.concordkv.inspection.cluster.ClusterFacts.name;

import io.concordkv.node.api.MemberCondition.Kind;
import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.Finding.Severity;
import io.concordkv.proto.v1.MemberDescription;
import java.util.stream.Stream;

/// The findings about the conditions that members report of themselves.
final class ConditionChecks {
  /// Witnesses send no report, so the leader speaks for them.
  static final String SLOW_WITNESS = "slow_witness";

  private ConditionChecks() {}

  static Stream<Finding.Builder> slowWitness(ClusterFacts facts) {
    return facts
        .reporting()
        .flatMap(member -> texts(member, SLOW_WITNESS))
        .map(names ->
            finding(
                    "slow-disk",
                    Severity.WARNING,
                    "The witness " + names + " stores entries late or not at all")
                .setCause(
                    "It responds to heartbeats, but an acknowledgement has taken an election timeout or more.")
                .setRemedy("Check its disk and its files. Its /health names a stall or a loss."));
  }

  static Stream<Finding.Builder> filesLost(ClusterFacts facts) {
    return of(
        facts,
        Kind.FILES_LOST,
        "%s has lost its files, and accepts no writes",
        facts.defaultShard().getVotersCount() == 1
            ? "Do not stop it yet: its process may have the only copy of the data. Save each"
                + " keyspace with concord --keyspace=NAME snapshot save NAME.db, or a sharded one"
                + " with concord export. Then restore them into a new directory."
            : "Stop it. If its data directory is complete, start it again. Otherwise replace it with"
                + " concord member replace.");
  }

  static Stream<Finding.Builder> diskStalled(ClusterFacts facts) {
    return of(
        facts,
        Kind.DISK_STALLED,
        "The disk of %s hangs",
        "Check the device or the volume, and the kernel log of its machine. The member continues by"
            + " itself when the disk responds. If it does not, replace the member.");
  }

  static Stream<Finding.Builder> applyStalled(ClusterFacts facts) {
    return of(
        facts,
        Kind.APPLY_STALLED,
        "%s has stopped applying its log",
        "Check its disk, its memory and its processors: it waits for a read or a flush.");
  }

  /// All members of a shard report it, so one finding suffices.
  static Stream<Finding.Builder> commitStalled(ClusterFacts facts) {
    return of(
            facts,
            Kind.COMMIT_STALLED,
            "Writes at %s find no quorum",
            "Check the disks of the other members, and the network between them.")
        .limit(1);
  }

  static Stream<Finding.Builder> diskFull(ClusterFacts facts) {
    return of(
        facts,
        Kind.DISK_FULL,
        "The disk of %s is full, so it rejects new data",
        "Enlarge the disk, delete other files, or delete keys and compact the history. Writes resume"
            + " by themselves.");
  }

  static Stream<Finding.Builder> clockSkew(ClusterFacts facts) {
    return of(
            facts,
            Kind.CLOCK_SKEW,
            "The clock of %s may be wrong",
            "Check the time and its synchronization on all machines. A step that lasts is accepted within"
                + " a day, and retention then deletes by it.")
        .map(finding -> finding.setSeverity(Severity.WARNING));
  }

  static boolean has(MemberDescription member, Kind kind) {
    return texts(member, kind.label()).findAny().isPresent();
  }

  static Stream<String> texts(MemberDescription member, String kind) {
    return member.getReport().getConditionsList().stream()
        .filter(each -> each.getKind().equals(kind))
        .map(each -> each.getText());
  }

  private static Stream<Finding.Builder> of(
      ClusterFacts facts, Kind kind, String summary, String remedy) {
    return facts
        .reporting()
        .flatMap(member ->
            texts(member, kind.label())
                .map(text ->
                    finding(
                            kind.label().replace('_', '-'),
                            Severity.SERIOUS,
                            summary.replace("%s", name(member)))
                        .setMember(member.getId())
                        .setCause(text.replaceFirst("^the", "The").replaceFirst("^no", "No") + ".")
                        .setRemedy(remedy)));
  }
}
