package io.concordkv.cli.lifetime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.Options;
import io.concordkv.storage.engine.Engines;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// As [LifetimesIT], for cases that open and close stores of their own.
final class StoreLifetimesIT {
  @TempDir Path directory;
  private LeakCheck check;

  @BeforeEach
  void noteTheProcess() {
    check = LeakCheck.ofProcess(directory);
  }

  @AfterEach
  void nothingIsLeft() {
    check.awaitRelease();
  }

  @Test
  void embedded_stores_are_closed_with_open_snapshots_cursors_and_transactions() {
    var key = Bytes.of("key");
    for (var engine : Engines.installed().names()) {
      var archive = BackupOptions.DEFAULT.withArchive(directory.resolve(engine + "-archive"));
      var options = Options.DEFAULT.withEngine(engine).withBackup(archive);
      try (var db = ConcordDb.open(directory.resolve(engine), options)) {
        db.put(key, key);
        db.flush();
        var _ = db.backup(directory.resolve(engine + "-backup"), _ -> {});
        assertThat(db.snapshot().get(key)).isEqualTo(key);
        var _ = db.prefix(key);
        db.begin(Isolation.SERIALIZABLE).put(key, key);
        assertThatThrownBy(() -> ConcordDb.open(directory.resolve(engine), options))
            .isInstanceOf(RuntimeException.class);
      }
    }
  }

  @Test
  @Tag("long")
  void a_standby_follows_a_drop_and_a_switchover_and_is_detached() {
    try (var east = TestCluster.single(directory.resolve("east"));
        var west = TestCluster.single(directory.resolve("west"))) {
      var peers = "--peer-cluster=east=" + east.url(0) + ",west=" + west.url(0);
      east.startInProcess(0, peers).awaitReady(TestCluster.READY);
      west.startInProcess(0, peers).awaitReady(TestCluster.READY);
      var alone = LeakCheck.within(west);
      east.ok("keyspace create copied");
      east.ok("put a 1 --keyspace=copied");
      west.ok("standby follow east");
      Eventually.until(
          () -> west.run("standby status").out(), status -> status.contains("copy: complete"));
      east.ok("standby switchover");
      west.ok("keyspace drop copied");
      alone.awaitReplicas(0);
      east.ok("standby detach --yes --both-writable");

      alone.awaitRelease();
    }
  }
}
