package io.concordkv.embedded.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.log.LogArchive;
import io.concordkv.embedded.store.StoreWorld;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A store with writes, crashes, backups and a log archive. Each backup must restore to any later
/// commit and time.
@Tag("scaled")
final class RestoreProperty {
  private static final int SEEDS = Repetitions.of(1, 6);

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree", "skiplist", "jsonfile"})
  void a_restore_to_any_commit_or_time_has_the_content_of_that_point(String engine) {
    for (int seed = 0; seed < SEEDS; seed++) {
      try {
        run(new Gen(seed), engine);
      } catch (Throwable failure) {
        throw new AssertionError("engine " + engine + ", seed " + seed, failure);
      }
    }
  }

  private static void run(Gen gen, String engine) {
    var backup =
        BackupOptions.DEFAULT
            .withArchive(Path.of("archive"))
            .withSegmentAge(Duration.ofMillis(gen.between(10, 200)));
    var world =
        new StoreWorld(
            gen.below(1000),
            Options.DEFAULT
                .withEngine(engine)
                .withLog(64 << 10, 16 << 10)
                .withBatchBytes(8 << 10)
                .withBackup(backup));
    assertThat(world.open(_ -> {})).isTrue();
    var times = new ArrayList<Instant>(List.of(world.wall()));
    var backups = new ArrayList<BackupManifest.Named>();
    for (int i = 0; i < 120; i++) {
      switch (gen.weighted(50, 4, 2)) {
        case 0 -> {
          world.submit(batch(gen));
          world.runFor(Duration.ofMillis(gen.between(10, 40)));
          times.add(world.wall());
          world.runFor(Duration.ofMillis(2));
        }
        case 1 -> {
          var base =
              backups.isEmpty() || gen.oneIn(4) ? null : backups.get(gen.below(backups.size()));
          backups.add(backup(world, "b" + backups.size(), base == null ? null : base.name()));
        }
        case 2 -> {
          world.simulation.powerCut("n");
          assertThat(world.open(_ -> {})).isTrue();
        }
        default -> throw new AssertionError();
      }
    }
    assertThat(world.failures).isEmpty();
    assertThat(world.published).isEqualTo(world.contents.size() - 1);
    backups.add(backup(world, "last", null));
    world.runFor(Duration.ofSeconds(5));
    assertThat(LogArchive.of(world.folder("archive")).lastCommit()).isEqualTo(world.published);
    for (var each : backups) {
      var whole = world.restored(each.name(), false, RestoreTarget.LATEST);
      assertThat(whole.published).isGreaterThanOrEqualTo(each.manifest().to());
      assertThat(whole.content()).isEqualTo(world.contents.get((int) whole.published));

      int commit = gen.between((int) whole.published, (int) world.published);
      var at = world.restored(each.name(), true, RestoreTarget.commit(commit));
      assertThat(at.published).isEqualTo(commit);
      assertThat(at.content()).isEqualTo(world.contents.get(commit));

      var then = times.get(commit);
      if (!then.isBefore(contentTime(world, each))) {
        var past = world.restored(each.name(), true, RestoreTarget.time(then));
        assertThat(past.published).isEqualTo(commit);
        assertThat(past.content()).isEqualTo(world.contents.get(commit));
      }
    }
  }

  private static BackupManifest.Named backup(StoreWorld world, String name, @Nullable String base) {
    return new BackupManifest.Named(name, Objects.requireNonNull(world.backup(name, base)));
  }

  /// The newest backup in the chain that contains files of the engine.
  private static BackupManifest content(StoreWorld world, BackupManifest.Named backup) {
    var chain = BackupManifest.chain(world.folder(StoreWorld.BACKUPS), backup.name());
    return chain.reversed().stream()
        .map(BackupManifest.Named::manifest)
        .filter(manifest -> manifest.kind() != BackupManifest.Kind.LOG)
        .findFirst()
        .orElseThrow();
  }

  private static Instant contentTime(StoreWorld world, BackupManifest.Named backup) {
    return Instant.ofEpochMilli(content(world, backup).time());
  }

  private static WriteBatch batch(Gen gen) {
    var batch = new WriteBatch();
    for (int j = gen.between(1, 4); j > 0; j--) {
      var key = Bytes.of("key-" + gen.below(40));
      if (gen.oneIn(4)) {
        batch.delete(key);
      } else {
        batch.put(key, Bytes.of(("value-" + gen.below(1000)).repeat(gen.between(1, 60))));
      }
    }
    return batch;
  }
}
