package io.concordkv.embedded.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.log.ArchiveLocation;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.OtherProgram;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A store reports a missing file or directory, and does not create a new one in its place.
final class MissingFilesTest {
  private static final Options SMALL =
      Options.DEFAULT.withLog(64 << 10, 16 << 10).withBatchBytes(8 << 10);

  private static StoreWorld written(Options options) {
    var world = new StoreWorld(1, options);
    world.simulation.withoutFaultSites();
    assertThat(world.open(_ -> {})).isTrue();
    world.submit(new WriteBatch().put(Bytes.of("a"), Bytes.of("1")));
    world.runFor(Duration.ofSeconds(1));
    return world;
  }

  @Test
  void a_store_without_its_file_STORE_is_rejected_and_not_changed() {
    var world = written(SMALL);
    world.simulation.env("n").files().rename(StoreIdentity.NAME, "elsewhere");
    for (var engine : List.of("bplustree", SMALL.engine())) {
      assertThatThrownBy(() -> world.with(SMALL.withEngine(engine)).open(_ -> {}))
          .isInstanceOf(CorruptionError.class)
          .hasMessageContaining("n: has engine, log of a store, but its file STORE is missing")
          .hasMessageContaining("concord engine repair");
      assertThat(world.disk().paths()).doesNotContain(StoreIdentity.NAME);
    }
    world.simulation.env("n").files().rename("elsewhere", StoreIdentity.NAME);
    assertThat(world.open(_ -> {})).isTrue();
    assertThat(world.content()).isEqualTo(world.contents.getLast());
  }

  @Test
  void an_idle_store_stops_after_the_loss_of_a_file() {
    var world = written(SMALL);
    OtherProgram.erase(world.disk(), "engine/CURRENT");
    world.simulation.runFor(Duration.ofSeconds(2));
    assertThat(world.failures)
        .singleElement()
        .asString()
        .contains("engine/CURRENT was deleted while the store was open");
  }

  @Test
  void a_killed_store_notices_that_its_only_segment_with_commits_is_gone() {
    var world =
        written(SMALL.withBackup(BackupOptions.DEFAULT.withSegmentAge(Duration.ofSeconds(1))));
    world.runFor(Duration.ofSeconds(5));
    OtherProgram.erase(world.disk(), "log/00000000000000000000.seg");
    OtherProgram.erase(world.disk(), "log/spare");
    assertThatThrownBy(() -> world.open(_ -> {}))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining("had commit 1, but its engine and its log end with commit 0");
  }

  @Test
  void an_unmounted_archive_is_not_replaced_by_a_new_one() {
    var options = SMALL.withBackup(BackupOptions.DEFAULT.withArchive(Path.of("archive")));
    var world = written(options);
    var identity = world.disk().content("archive/ARCHIVE");
    world.simulation.env("n").files().delete("archive/ARCHIVE.lock");
    world.simulation.env("n").files().delete("archive/ARCHIVE");
    assertThatThrownBy(() -> world.open(_ -> {}))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("the log archive of this store is missing in n:archive")
        .hasMessageContaining("mount or restore");
    assertThat(world.disk().paths()).noneMatch(path -> path.startsWith("archive/"));

    // The user can choose another archive, which then must exist.
    var other = world.with(SMALL.withBackup(BackupOptions.DEFAULT.withArchive(Path.of("other"))));
    assertThat(other.open(_ -> {})).isTrue();
    assertThat(other.disk().paths()).contains("other/ARCHIVE");
    assertThat(ArchiveLocation.recordedIn(other.folder(""))).isEqualTo("n:other");
    var again = world.simulation.env("n").files();
    try (var file = again.open("archive/ARCHIVE", FileSystem.Mode.CREATE)) {
      file.write(0, ByteBuffer.wrap(identity));
    }
    assertThat(world.open(_ -> {})).isTrue();

    // A store without an archive does not look for one.
    assertThat(world.with(SMALL).open(_ -> {})).isTrue();
    assertThat(world.disk().paths()).doesNotContain(ArchiveLocation.NAME);
  }

  @Test
  void the_place_of_an_archive_has_the_bytes_of_the_format() {
    var world = written(SMALL.withBackup(BackupOptions.DEFAULT.withArchive(Path.of("ar"))));
    assertThat(HexFormat.of().formatHex(world.disk().content(ArchiveLocation.NAME)))
        .isEqualTo("434b4150" + "00000001" + "04" + "6e3a6172" + "a8f1d8bc");
  }
}
