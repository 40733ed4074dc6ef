package io.concordkv.cli.fault;

import static io.concordkv.cli.fault.UpgradeLoad.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.node.protocol.ClusterFeature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Upgrades three members under writes, rolls them back, upgrades them again, and finalizes.
///
/// `-Dconcord.old=DIRECTORY` names a build of the older release, of format 13 or later.
/// `testing/build-release.sh` makes one. If it has the current format, there is nothing to
/// finalize, and a rollback stays possible.
@Tag("upgrade")
final class RollingUpgradeIT {
  private static final String REFUSAL = "Nothing is lost; start this node with the newer release";

  private final Path directory = TestCluster.fresh("upgrade");
  private final Path keys = directory.resolve("keys");
  private final Path repository = directory.resolve("repository");
  private final Path older = launcher("older", olderRelease().resolve("bin/concord"));
  private final Path newer = launcher("newer", ServerUnderTest.LAUNCHER);

  private final boolean sameFormat =
      Ran.program(Map.of(), "", List.of(older.toString(), "server", "--version"))
          .succeeded()
          .lines()
          .anyMatch(("Format Version: " + ClusterFeature.FORMAT_VERSION)::equals);

  /// The members flush often and keep a short log. So each release reads the tables of the other
  /// one, and a restarted member may need a snapshot.
  private final TestCluster cluster =
      TestCluster.in(
              directory,
              3,
              "--bcrypt-cost=4",
              "--auto-compaction-retention=2m",
              "--snapshot-count=40",
              "--snapshot-catchup-entries=20",
              "--audit-log-dir={data}-audit",
              "--encryption-key-file=" + keys,
              "--backup-target=nightly=" + repository)
          .withTls()
          .withUsers()
          .withLauncher(older);

  private static Path olderRelease() {
    var old = System.getProperty("concord.old", "");
    assertThat(old)
        .as("-Dconcord.old, the build of an older release; run make test-upgrade")
        .isNotEmpty();
    return Path.of(old).toAbsolutePath();
  }

  /// As the manual advises, both releases get the variable that holds the upgrade.
  private Path launcher(String name, Path program) {
    var script =
        """
        #!/bin/sh
        export CONCORD_JAVA_HOME='%s' CONCORD_AUTO_FINALIZE_UPGRADES=false
        exec '%s' "$@"
        """
            .formatted(System.getProperty("java.home"), program);
    try {
      return Files.setPosixFilePermissions(
          Files.writeString(directory.resolve(name), script),
          PosixFilePermissions.fromString("rwx------"));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void a_cluster_is_upgraded_rolled_back_upgraded_and_finalized_without_a_loss()
      throws IOException {
    Files.writeString(keys, ServerUnderTest.run("encryption", "new-key", "first").succeeded());
    try (cluster) {
      cluster.found();
      var lease = createFeatures();
      var load = new UpgradeLoad(cluster);
      try (load) {
        replace(0, newer, load);
        if (!sameFormat) {
          checkMixedCluster();
        }
        replace(1, newer, load);
        replace(2, newer, load);
        if (sameFormat) {
          useFinalizedCluster();
        } else {
          useHeldCluster();
        }
        replaceAll(older, load);
        awaitBackup();
        cluster.ok("keyspace create carts --shards=2 --by=hash:tag");
        addWithKeys();
        replaceAll(newer, load);
        if (!sameFormat) {
          finalizeUpgrade();
        }
        load.awaitProgress();
      }
      load.checkEvents();
      load.checkData(cluster);
      checkHashes();
      assertThat(cluster.ok("get leased --user=app:app")).contains("held");
      assertThat(cluster.refused("get load/end --user=app:app")).contains("permission denied");
      assertThat(cluster.ok("lease timetolive --keys", lease)).contains("leased");
      awaitBackup();
      cluster.ok("defrag");
      for (int member = 0; member < cluster.size(); member++) {
        cluster.server(member).terminate(PATIENCE);
      }
      if (!sameFormat) {
        assertThat(startOlder(0)).contains(REFUSAL);
      }
      checkRestore("restored-by-newer", newer, load, true);
      // After the finalization, backups need the newest format.
      checkRestore("restored-by-older", older, load, sameFormat);
      System.out.println(load);
    }
  }

  /// Returns the id of a lease.
  private String createFeatures() {
    List.of(
            "role add app",
            "role grant-permission app read leased",
            "user add app:app",
            "user grant-role app app",
            "keyspace create team",
            "--keyspace=team index create shops --prefix=shop/ --text=about",
            "series create heat --pack-after=2s",
            "backup schedule nightly --upload-every=2s --yes")
        .forEach(cluster::ok);
    var lease = cluster.ok("lease grant 3600").split(" ", -1)[1];
    cluster.ok("put leased held --lease=" + lease);
    return lease;
  }

  private void replaceAll(Path launcher, UpgradeLoad load) {
    IntStream.range(0, cluster.size()).forEach(member -> replace(member, launcher, load));
  }

  private void replace(int member, Path launcher, UpgradeLoad load) {
    assertThat(cluster.server(member).terminate(PATIENCE)).isIn(0, 143);
    load.awaitProgress();
    cluster.restartWith(member, launcher);
    cluster.server(member).awaitReady(PATIENCE);
    Eventually.until(() -> cluster.runAt(member, "endpoint health"), ran -> ran.exit() == 0);
    load.awaitProgress();
  }

  /// Repeats a command until its output has `text`. On a busy machine, members can miss the time
  /// limit of a survey, and elections can interrupt a call.
  private String await(int member, String line, String text) {
    var ran =
        Eventually.until(
            () -> cluster.runAt(member, line), each -> (each.out() + each.err()).contains(text));
    return ran.out() + ran.err();
  }

  private void checkMixedCluster() {
    await(0, "upgrade status", "Next: Start n2, n3 with the new release.");
    await(0, "upgrade finalize", ", n3 runs format");
    await(1, "upgrade finalize", "n3 runs format");
  }

  /// Uses a feature of the current format, which the older release must read after the rollback.
  private void useFinalizedCluster() {
    await(1, "upgrade finalize", "already finalized at format " + ClusterFeature.FORMAT_VERSION);
    limitRate();
    addOnce();
    awaitBackup();
  }

  /// Each add counts once, although new keyspaces would look for these keys in other shards.
  private void addWithKeys() {
    for (var line : List.of("add kept 5", "--keyspace=carts add {a}/kept 5")) {
      var key = "--idempotency-key={a}/early";
      var ran = Eventually.until(() -> cluster.runAt(0, line, key), each -> each.exit() == 0);
      assertThat(ran.out().strip()).isEqualTo("5");
    }
  }

  /// The bound makes a repeated command harmless.
  private void addOnce() {
    Eventually.until(
        () -> cluster.runAt(1, "add --max=1 counter 1"),
        ran -> ran.exit() == 0 || ran.err().contains("out of bounds"));
    assertThat(cluster.ok("get counter --print-value-only").strip()).isEqualTo("1");
  }

  private void limitRate() {
    Eventually.until(
        () -> cluster.runAt(1, "keyspace alter default --rate-limit=100000"),
        ran -> ran.exit() == 0);
  }

  /// The features of the older release work, and newer ones are refused.
  private void useHeldCluster() {
    var status = await(1, "upgrade status -w json", "\"state\":\"ready\"");
    assertThat(status).contains("\"rollback_possible\":true");
    await(1, "doctor", "The upgrade is not finalized");
    limitRate();
    addOnce();
    await(1, "keyspace alter default --idempotency-retention=1h", "concord upgrade finalize");
    await(1, "upgrade finalize --user=app:app", "permission denied");
    Eventually.until(
        () -> cluster.runAt(1, "series create held"),
        ran -> ran.exit() == 0 || ran.err().contains("exists"));
    awaitBackup();
  }

  private void finalizeUpgrade() {
    Eventually.until(() -> cluster.runAt(2, "upgrade finalize"), ran -> ran.exit() == 0);
    // Most likely, only the log has the finalization.
    cluster.kill(2);
    assertThat(startOlder(2)).contains(REFUSAL);
    cluster.restartWith(2, newer);
    cluster.server(2).awaitReady(PATIENCE);
    await(0, "upgrade finalize", "already finalized at format " + ClusterFeature.FORMAT_VERSION);
    await(0, "upgrade status", "No rollback is possible");
    for (int member = 0; member < cluster.size(); member++) {
      assertThat(await(member, "add --ttl=600 --idempotency-key=visit window 7", "7\n"))
          .startsWith("7");
    }
    addOnce();
    addWithKeys();
    assertThat(
            Ran.program(
                    Map.of(),
                    "",
                    List.of("grep", "-r", "FinalizeUpgrade", cluster.dataDirectory(0) + "-audit"))
                .succeeded())
        .contains("root");
    assertThat(cluster.run("doctor").out()).doesNotContain("not finalized");
  }

  /// Returns the output of the older release, which must fail.
  private String startOlder(int member) {
    cluster.restartWith(member, older);
    assertThat(cluster.server(member).awaitExit(PATIENCE)).isPositive();
    return cluster.server(member).output();
  }

  private void awaitBackup() {
    Eventually.until(() -> cluster.run("backup status --wait=1m"), ran -> ran.exit() == 0);
  }

  private void checkHashes() {
    for (var keyspace : List.of("default", "team", "heat")) {
      var maintenance = UpgradeLoad.client(cluster, keyspace).maintenance();
      // Packing still changes the series, so the members may be at different revisions.
      Eventually.until(
          () ->
              IntStream.range(0, cluster.size())
                  .map(i -> maintenance.hashKv(cluster.endpoint(i), 0).getHash())
                  .distinct()
                  .count(),
          count -> count == 1);
    }
  }

  /// Restores the repository of the schedule with the server and the command of one release.
  private void checkRestore(String name, Path launcher, UpgradeLoad load, boolean readable)
      throws IOException {
    var place = Files.createDirectory(directory.resolve(name));
    try (var restored =
        TestCluster.in(place, 1, "--bcrypt-cost=4").withLauncher(launcher).found()) {
      var restore =
          List.of(
              launcher.toString(),
              "--endpoints=" + restored.address(0),
              "--command-timeout=3m",
              "--dial-timeout=1m",
              "backup",
              "restore",
              repository.toString(),
              "--key-file=" + keys);
      var ran = Ran.program(Map.of(), "", restore);
      if (readable) {
        ran.succeeded();
        load.checkData(restored.withUsers());
      } else {
        assertThat(ran.exit()).isPositive();
        assertThat(ran.err()).containsPattern("from a newer release|a newer node wrote it");
      }
    }
  }
}
