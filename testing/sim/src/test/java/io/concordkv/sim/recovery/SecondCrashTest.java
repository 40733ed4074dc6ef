package io.concordkv.sim.recovery;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.Node;
import io.concordkv.testkit.SimDisk;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/// A member crashes again at each step of its recovery. [RecoveringCluster] has the checks.
@Tag("heavy")
@Tag("scaled")
class SecondCrashTest {
  private static final String MARKER = "wal/acked";

  /// The steps of each kind and recovery in the small amount.
  private static final int SAMPLE = 4;

  /// Runs with frequent flushes, and with a log that is trimmed soon.
  private static Stream<DynamicTest> withShortLog(String name, Consumer<RecoveringCluster> faults) {
    return SecondCrash.atEachStep(
        name,
        SAMPLE,
        crash -> {
          var cluster = new RecoveringCluster(crash, 4 << 10, 8);
          cluster.createKeyspace();
          cluster.write(12);
          faults.accept(cluster);
        });
  }

  /// Runs without flushes, so that one segment has the only copy of a member's writes.
  private static Stream<DynamicTest> withOneSegment(
      String name, Consumer<RecoveringCluster> faults) {
    return SecondCrash.atEachStep(
        name, SAMPLE, crash -> faults.accept(new RecoveringCluster(crash, 64 << 10, 1000)));
  }

  @TestFactory
  Stream<DynamicTest> a_follower_crashes_while_it_starts_after_a_kill() {
    return withShortLog(
        "start of a follower",
        cluster -> {
          cluster.isolate(cluster.third);
          cluster.write(3);
          cluster.crashInWrite(cluster.follower, false);
          cluster.heal();
          cluster.beginRecovery(cluster.follower);
          cluster.finish();
        });
  }

  @TestFactory
  Stream<DynamicTest> a_leader_crashes_while_it_starts_after_a_power_cut() {
    return withShortLog(
        "start of a leader",
        cluster -> {
          cluster.crashInWrite(cluster.leader, true);
          cluster.beginRecovery(cluster.leader);
          cluster.finish();
        });
  }

  @TestFactory
  Stream<DynamicTest> a_member_crashes_while_it_repairs_the_end_of_its_log() {
    return withOneSegment(
        "lost end of the log",
        cluster -> {
          cluster.createKeyspace();
          loseEndOfLog(cluster, () -> {});
          cluster.beginRecovery(cluster.follower);
          repairLog(cluster, "wal/lost-tail");
        });
  }

  @TestFactory
  Stream<DynamicTest> a_member_crashes_while_it_repairs_a_log_that_lost_a_whole_keyspace() {
    return withOneSegment(
        "lost log of a keyspace",
        cluster -> {
          loseEndOfLog(cluster, cluster::createKeyspace);
          cluster.beginRecovery(cluster.follower);
          // The keyspace opens only after the repair of the default shard.
          Objects.requireNonNull(cluster.follower.env()).stallBackground(Duration.ofMillis(1500));
          repairLog(cluster, "wal/lost-tail");
        });
  }

  /// The follower loses the records of `first`, and those of later writes that the third member
  /// lacks, too.
  private static void loseEndOfLog(RecoveringCluster cluster, Runnable first) {
    cluster.write(2);
    cluster.converge();
    var disk = cluster.disk(cluster.follower);
    // A marker that a power cut reverts would make the damage look like a torn write.
    disk.writeThrough(MARKER);
    var segment = segment(disk);
    byte[] before = disk.content(segment);
    first.run();
    cluster.converge();
    cluster.isolate(cluster.third);
    cluster.write(8);
    byte[] after = cluster.stopForDamage().content(segment);
    revert(disk, before, after);
  }

  /// Undoes the writes to the only segment between two of its contents.
  private static void revert(SimDisk disk, byte[] before, byte[] after) {
    var segment = segment(disk);
    for (int i = 0; i < after.length; i++) {
      if (before[i] != after[i]) {
        disk.corrupt(segment, i, before[i] ^ after[i]);
      }
    }
  }

  /// The log of the default shard is intact, so the repair trims the damaged segment.
  @TestFactory
  Stream<DynamicTest> a_member_crashes_while_it_trims_damage_that_had_a_whole_keyspace() {
    return withOneSegment(
        "damaged log of a keyspace",
        cluster -> {
          var disk = cluster.disk(cluster.follower);
          // The keyspace opens only after the default shard has stored its creation.
          Objects.requireNonNull(cluster.follower.env()).stallBackground(Duration.ofSeconds(3));
          cluster.createKeyspace();
          cluster.pass(Duration.ofMillis(300));
          byte[] before = disk.content(segment(disk));
          cluster.converge();
          cluster.isolate(cluster.third);
          cluster.write(RecoveringCluster.KEYSPACE_SHARD, 4);
          cluster.pass(Duration.ofMillis(300));
          byte[] after = disk.content(segment(disk));
          cluster.write(Node.GROUP, 2);
          cluster.flush(cluster.leader);
          cluster.flush(cluster.follower);
          cluster.pass(Duration.ofMillis(300));
          revert(cluster.stopForDamage(), before, after);
          // Without a leader, keyspaces open late.
          cluster.isolate(cluster.follower);
          cluster.beginRecovery(cluster.follower);
          repairLog(cluster, "replica/pinned-log-trimmed");
        });
  }

  @TestFactory
  Stream<DynamicTest> a_member_crashes_while_it_repairs_the_middle_of_its_log() {
    return withOneSegment(
        "damaged middle of the log",
        cluster -> {
          cluster.createKeyspace();
          cluster.write(2);
          cluster.isolate(cluster.third);
          cluster.write(6);
          var disk = cluster.stopForDamage();
          var text = new String(disk.content(segment(disk)), ISO_8859_1);
          disk.flipBit(segment(disk), text.indexOf("key4key4"), 0);
          cluster.beginRecovery(cluster.follower);
          repairLog(cluster, "replica/suspect");
        });
  }

  /// The third member returns late, so that the first steps have no other copy than the leader's.
  private static void repairLog(RecoveringCluster cluster, String mark) {
    cluster.recoverFor(Duration.ofMillis(400));
    cluster.heal();
    cluster.finish(mark, "replica/trusted-again");
  }

  private static String segment(SimDisk disk) {
    var segments = paths(disk, ".seg");
    assertThat(segments).hasSize(1);
    return segments.getFirst();
  }

  private static List<String> paths(SimDisk disk, String part) {
    var paths = disk.paths().stream().filter(path -> path.contains(part)).toList();
    assertThat(paths).as(part + " in " + disk.paths()).isNotEmpty();
    return paths;
  }

  @TestFactory
  Stream<DynamicTest> a_member_crashes_while_it_repairs_its_tables() {
    return withShortLog("damaged tables", cluster -> damageState(cluster, ".sst"));
  }

  @TestFactory
  Stream<DynamicTest> a_member_crashes_while_it_replaces_a_state_that_cannot_be_opened() {
    return withShortLog("damaged manifests", cluster -> damageState(cluster, "manifest-"));
  }

  private static void damageState(RecoveringCluster cluster, String files) {
    cluster.write(12);
    var disk = cluster.stopForDamage();
    paths(disk, files).forEach(path -> disk.flipBit(path, 20, 0));
    cluster.beginRecovery(cluster.follower);
    cluster.finish("lsm/replaced");
  }

  @TestFactory
  Stream<DynamicTest> a_member_crashes_while_it_installs_a_snapshot() {
    return withShortLog(
        "snapshot install",
        cluster -> {
          cluster.isolate(cluster.follower);
          cluster.write(20);
          cluster.heal();
          cluster.beginRecovery(cluster.follower);
          cluster.finish("replica/snapshot-installed");
        });
  }

  @TestFactory
  Stream<DynamicTest> the_successor_crashes_during_a_leader_change() {
    return withShortLog(
        "leader change, successor",
        cluster -> {
          loseLeader(cluster);
          cluster.beginRecovery(cluster.follower);
          cluster.finish();
        });
  }

  @TestFactory
  Stream<DynamicTest> a_voter_crashes_during_a_leader_change() {
    return withShortLog(
        "leader change, voter",
        cluster -> {
          loseLeader(cluster);
          cluster.beginRecovery(cluster.third);
          cluster.finish();
        });
  }

  /// Only the follower has the last acknowledged writes, so it must become the leader.
  private static void loseLeader(RecoveringCluster cluster) {
    cluster.isolate(cluster.third);
    cluster.write(3);
    cluster.crashInWrite(cluster.leader, true);
    cluster.heal();
  }
}
