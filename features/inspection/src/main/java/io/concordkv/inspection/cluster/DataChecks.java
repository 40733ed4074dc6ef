package io.concordkv.inspection.cluster;

import static io.concordkv.inspection.cluster.ClusterFacts.IN_TURN;
import static io.concordkv.inspection.cluster.ClusterFacts.counted;
import static io.concordkv.inspection.cluster.ClusterFacts.finding;
import static io.concordkv.inspection.cluster.ClusterFacts.size;
import static io.concordkv.proto.v1.Finding.Severity.NOTICE;
import static io.concordkv.proto.v1.Finding.Severity.SERIOUS;
import static io.concordkv.proto.v1.Finding.Severity.WARNING;

import io.concordkv.node.cluster.ShardMap;
import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.ShardAlarm;
import io.concordkv.proto.v1.ShardDescription;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The findings about the data of keyspaces.
final class DataChecks {
  static final int FULL_PERCENT = 80;

  /// A longer history is a finding, unless the leader compacts automatically.
  static final long HISTORY_REVISIONS = 100_000;

  /// The revisions that a proposed compaction keeps, for watches that are slightly behind.
  private static final long KEPT_REVISIONS = 1000;

  private static final String NO_SPACE = "NOSPACE";

  private DataChecks() {}

  static Stream<Finding.Builder> noSpaceAlarm(ClusterFacts facts) {
    return firstOfKeyspace(facts, shard -> alarm(shard, NO_SPACE).isPresent())
        .map(shard ->
            finding(
                    "alarm-nospace",
                    SERIOUS,
                    "The keyspace %s rejects writes: alarm NOSPACE".formatted(shard.getKeyspace()))
                .setKeyspace(shard.getKeyspace())
                .setCause(
                    "A write has exceeded a limit of the stored data. "
                        + usage(shard)
                        + " Reads and deletions still work.")
                .setRemedy(
                    "Delete keys or raise the quota; if the log names the memory or the disk, add that instead."
                        + " Then delete the history and disarm the alarm"
                        + " with these commands. If the keyspace has its own users, add --user=root to both."
                        + IN_TURN)
                .setCommand(compaction(shard) + " && " + disarming(shard)));
  }

  static Stream<Finding.Builder> corruptAlarm(ClusterFacts facts) {
    return firstOfKeyspace(facts, shard -> alarm(shard, "CORRUPT").isPresent())
        .map(shard -> {
          long member = alarm(shard, "CORRUPT").orElseThrow().getMember();
          return finding(
                  "alarm-corrupt",
                  SERIOUS,
                  "The keyspace %s rejects requests: alarm CORRUPT".formatted(shard.getKeyspace()))
              .setKeyspace(shard.getKeyspace())
              .setMember(member)
              .setCause(
                  member == 0
                      ? "The data of the members differs, and no majority agrees."
                      : "The data of %s differs from that of the other members."
                          .formatted(facts.nameOf(member)))
              .setRemedy(
                  (member == 0
                          ? "Restore a snapshot, or replace the wrong members"
                          : "Replace that member")
                      + ". Then disarm the alarm with this command."
                      + (member == 0 ? IN_TURN : ""))
              .setCommand(disarming(shard));
        });
  }

  static Stream<Finding.Builder> damage(ClusterFacts facts) {
    return facts.shards().stream()
        .flatMap(shard ->
            shard.getReplicasList().stream()
                .filter(replica -> replica.getDamagesCount() > 0)
                .map(replica ->
                    finding(
                            "damaged-data",
                            SERIOUS,
                            "%s has damaged data of the keyspace %s"
                                .formatted(facts.nameOf(replica.getMember()), shard.getKeyspace()))
                        .setMember(replica.getMember())
                        .setKeyspace(shard.getKeyspace())
                        .setCause(String.join("; ", replica.getDamagesList()))
                        .setRemedy(
                            "The member fetches the damaged parts from the others. Check its disk."
                                + " A single-member cluster needs a snapshot.")));
  }

  static Stream<Finding.Builder> quota(ClusterFacts facts) {
    return firstOfKeyspace(
            facts, shard -> usedPercent(shard) >= FULL_PERCENT && alarm(shard, NO_SPACE).isEmpty())
        .map(shard ->
            finding(
                    "quota",
                    WARNING,
                    "The keyspace %s uses %d %% of its quota"
                        .formatted(shard.getKeyspace(), usedPercent(shard)))
                .setKeyspace(shard.getKeyspace())
                .setCause(usage(shard) + " At the quota, it rejects writes.")
                .setRemedy(
                    "Delete keys and then compact the history with this command, or raise %s"
                        .formatted(
                            shard.getId() == ShardMap.DEFAULT_SHARD
                                ? "--quota-backend-bytes of all members." + IN_TURN
                                : "the quota with `concord keyspace alter %s --quota-bytes=N`."
                                    .formatted(shard.getKeyspace())))
                .setCommand(compaction(shard)));
  }

  static Stream<Finding.Builder> noCompaction(ClusterFacts facts) {
    return firstOfKeyspace(
            facts,
            shard ->
                shard.getRevision() - shard.getCompactRevision() >= HISTORY_REVISIONS
                    && facts
                        .member(shard.getLeader())
                        .filter(
                            leader -> leader.hasReport() && !leader.getReport().getAutoCompaction())
                        .isPresent())
        .map(shard ->
            finding(
                    "no-compaction",
                    NOTICE,
                    "The history of the keyspace %s keeps growing".formatted(shard.getKeyspace()))
                .setKeyspace(shard.getKeyspace())
                .setCause(
                    "It has %s, and its leader does not compact automatically."
                        .formatted(
                            counted(shard.getRevision() - shard.getCompactRevision(), "revision")))
                .setRemedy(
                    "Start the members with --auto-compaction-retention=1h, unless a client such as"
                        + " Kubernetes compacts. This command deletes the old history once."
                        + IN_TURN)
                .setCommand(
                    shard.getSharded()
                        ? compaction(shard)
                        : program(shard) + " compact " + (shard.getRevision() - KEPT_REVISIONS)));
  }

  /// The first matching shard of each keyspace.
  private static Stream<ShardDescription> firstOfKeyspace(
      ClusterFacts facts, Predicate<ShardDescription> matches) {
    var first = new LinkedHashMap<String, ShardDescription>();
    facts.shards().stream()
        .filter(matches)
        .forEach(shard -> first.putIfAbsent(shard.getKeyspace(), shard));
    return first.values().stream();
  }

  private static Optional<ShardAlarm> alarm(ShardDescription shard, String type) {
    return shard.getAlarmsList().stream().filter(alarm -> alarm.getType().equals(type)).findFirst();
  }

  private static long usedPercent(ShardDescription shard) {
    return shard.getQuotaBytes() == 0 ? 0 : 100 * shard.getUsedBytes() / shard.getQuotaBytes();
  }

  private static String usage(ShardDescription shard) {
    return "%s stores %s%s.%s"
        .formatted(
            shard.getSharded() ? "Its shard " + shard.getId() : "It",
            size(shard.getUsedBytes()),
            shard.getQuotaBytes() == 0 ? "" : " of " + size(shard.getQuotaBytes()),
            shard.getResultBytes() == 0
                ? ""
                : " Results of idempotency keys take %s of that. No deletion frees them: they expire after the keyspace's --idempotency-retention."
                    .formatted(size(shard.getResultBytes())));
  }

  /// Names no revision, because the operator deletes keys after the diagnosis.
  private static String compaction(ShardDescription shard) {
    return "concord keyspace compact " + shard.getKeyspace();
  }

  private static String disarming(ShardDescription shard) {
    return program(shard) + " alarm disarm";
  }

  private static String program(ShardDescription shard) {
    return shard.getId() == ShardMap.DEFAULT_SHARD
        ? "concord"
        : "concord --keyspace=" + shard.getKeyspace();
  }
}
