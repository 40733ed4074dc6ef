package io.concordkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.testkit.SimDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Snapshots of a log that another process owns.
class WalSnapshotTest {
  private static final WalOptions OPTIONS = new WalOptions(4096, 6, 16 << 10, 1 << 20);

  private WalWorld world = new WalWorld(1, OPTIONS);

  private void fill() {
    assertThat(world.open()).isTrue();
    for (int i = 0; i < 9; i++) {
      for (int j = 0; j <= i % 3; j++) {
        world.append(5 + i);
      }
      assertThat(world.syncAndWait()).isTrue();
    }
  }

  private FileSystem files() {
    return world.simulation.env("looker").files();
  }

  /// Takes a snapshot of the node's disk without its file locks.
  private WalSnapshot snapshot() {
    return WalSnapshot.take(disk(), WalWorld.DIRECTORY);
  }

  private FileSystem disk() {
    return world.alive() ? world.disk().medium() : world.simulation.env("n").files();
  }

  private static List<WalRecord> read(WalSnapshot snapshot) {
    var read = new ArrayList<WalRecord>();
    snapshot.read(read::add);
    return read;
  }

  private List<WalRecord> written() {
    return world.model().stream().map(WalWorld.At::record).toList();
  }

  private List<String> segments() {
    return world.disk().paths().stream().filter(path -> path.endsWith(".seg")).toList();
  }

  @Test
  void an_open_log_is_shown_as_it_is_and_can_be_read_again() {
    fill();
    try (var snapshot = snapshot()) {
      assertThat(read(snapshot)).isEqualTo(written()).isEqualTo(read(snapshot));
      assertThat(snapshot.tail()).isEqualTo(WalTail.CLEAN);
      assertThat(snapshot.damage()).isNull();
      assertThat(snapshot.segments()).isEqualTo(segments().size());
    }
  }

  @Test
  void later_records_are_not_in_the_snapshot() {
    fill();
    try (var snapshot = snapshot()) {
      var before = written();
      world.append(700);
      assertThat(world.syncAndWait()).isTrue();
      assertThat(read(snapshot)).isEqualTo(before);
    }
  }

  @Test
  void a_changed_byte_is_damage_with_file_and_offset_and_earlier_records_are_readable() {
    fill();
    world.kill();
    int shown = 0;
    for (var path : segments()) {
      for (int offset = 41; offset < 200; offset += 13) {
        world = new WalWorld(1, OPTIONS);
        fill();
        world.kill();
        world.disk().corrupt(path, offset, 0x55);
        try (var snapshot = snapshot()) {
          var found = read(snapshot);
          assertThat(found).isEqualTo(written().subList(0, found.size()));
          shown += found.size();
          if (found.size() < written().size()) {
            boolean lost = snapshot.tail() == WalTail.LOST && path.equals(segments().getLast());
            if (!lost) {
              assertThat(damage(snapshot))
                  .hasMessageContaining(path)
                  .hasMessageContaining("offset");
            }
            assertThat(snapshot.file()).isEqualTo(path);
            assertThat(snapshot.offset()).isLessThanOrEqualTo(offset);
          }
        }
      }
    }
    assertThat(shown).isPositive();
  }

  private static CorruptionError damage(WalSnapshot snapshot) {
    return Objects.requireNonNull(snapshot.damage());
  }

  @Test
  void a_damaged_header_ends_the_snapshot_before_its_segment() {
    fill();
    world.kill();
    var second = segments().get(1);
    world.disk().corrupt(second, 3, 0x55);
    try (var snapshot = snapshot()) {
      assertThat(damage(snapshot)).hasMessageContaining(second);
      assertThat(snapshot.segments()).isEqualTo(1);
      assertThat(read(snapshot)).isNotEmpty();
    }
  }

  @Test
  void a_missing_segment_in_the_middle_is_damage() {
    fill();
    world.kill();
    world.simulation.env("n").files().delete(segments().get(1));
    try (var snapshot = snapshot()) {
      assertThat(damage(snapshot)).hasMessageContaining("a later segment");
    }
  }

  @Test
  void one_segment_can_be_shown_alone() {
    fill();
    var name = segments().get(1).substring("wal/".length());
    try (var snapshot = WalSnapshot.ofSegment(world.disk().medium(), WalWorld.DIRECTORY, name)) {
      var found = read(snapshot);
      assertThat(found).isNotEmpty().hasSizeLessThan(written().size());
      assertThat(written()).containsSequence(found);
      assertThat(snapshot.damage()).isNull();
    }
  }

  @Test
  void a_snapshot_changes_nothing() {
    fill();
    var before = contents();
    snapshot().close();
    assertThat(contents()).isEqualTo(before);
  }

  private List<String> contents() {
    return world.disk().paths().stream()
        .map(path -> path + " " + java.util.Arrays.hashCode(world.disk().content(path)))
        .toList();
  }

  @Test
  void an_empty_directory_is_an_empty_log() {
    files().createDirectories("wal");
    try (var snapshot = WalSnapshot.take(files(), "wal")) {
      assertThat(read(snapshot)).isEmpty();
      assertThat(snapshot.tail()).isEqualTo(WalTail.CLEAN);
    }
  }

  /// The owner trims while the snapshot opens the first segment, or reuses its file at once.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_snapshot_starts_again_if_segments_are_trimmed_meanwhile(boolean reused) {
    fill();
    world.kill();
    var files = disk();
    var paths = segments();
    world
        .disk()
        .watch((path, _, _) -> {
          if (path.equals(paths.getFirst()) && segments().contains(path)) {
            files.rename(path, "wal/reused");
            if (reused) {
              world.disk().corrupt("wal/reused", 50, 0x55);
            } else {
              files.delete(paths.get(1));
            }
          }
        });

    try (var snapshot = WalSnapshot.take(files, WalWorld.DIRECTORY)) {
      assertThat(snapshot.damage()).isNull();
      assertThat(snapshot.segments()).isEqualTo(paths.size() - (reused ? 1 : 2));
      var found = read(snapshot);
      assertThat(found)
          .isNotEmpty()
          .isEqualTo(written().subList(written().size() - found.size(), written().size()));
    }
    assertThat(world.disk().openFiles("wal/")).isZero();
  }

  @Test
  void a_failed_read_is_reported_and_leaves_no_file_open() {
    fill();
    world.kill();
    var files = disk();
    var second = segments().get(1);
    world.disk().failReads(second, 2);

    assertThatThrownBy(() -> WalSnapshot.take(files, "wal")).isInstanceOf(FileException.class);
    assertThatThrownBy(() -> WalSnapshot.ofSegment(files, "wal", second.substring("wal/".length())))
        .isInstanceOf(FileException.class);
    assertThat(world.disk().openFiles("wal/")).isZero();
  }

  @Test
  void a_segment_of_another_log_at_the_same_position_is_damage() {
    fill();
    var second = segments().get(1);
    var foreign = world.disk().content(second);
    world = new WalWorld(2, OPTIONS);
    fill();
    world.kill();
    assertThat(segments().get(1)).isEqualTo(second);
    try (var file = disk().open(second, FileSystem.Mode.WRITE)) {
      file.write(0, ByteBuffer.wrap(foreign));
    }

    try (var snapshot = snapshot()) {
      assertThat(damage(snapshot))
          .hasMessageContaining(second)
          .hasMessageContaining("does not follow");
      assertThat(read(snapshot)).isEqualTo(written().subList(0, 6));
    }
  }

  @Test
  void a_log_that_has_lost_all_segments_is_not_an_empty_log() {
    fill();
    world.kill();
    segments().forEach(disk()::delete);

    try (var snapshot = snapshot()) {
      assertThat(damage(snapshot)).hasMessageContaining("records were acknowledged");
    }
  }

  @Test
  void records_that_change_after_the_snapshot_fail_its_read() {
    world = new WalWorld(1, new WalOptions(1 << 19, 100, 1 << 20, 1 << 20));
    assertThat(world.open()).isTrue();
    // More than the reader keeps in memory.
    for (int i = 0; i < 2; i++) {
      world.append(100_000);
      assertThat(world.syncAndWait()).isTrue();
    }
    world.kill();

    try (var snapshot = snapshot()) {
      world.disk().corrupt(segments().getFirst(), 1000, 0x55);
      assertThatThrownBy(() -> read(snapshot)).isInstanceOf(CorruptionError.class);
    }
  }

  @Test
  void an_opening_that_fails_at_any_read_leaves_no_file_open() {
    fill();
    world.kill();
    world.disk().corrupt(segments().get(1), 0, 0x55);
    var env = world.simulation.env("n");
    var found = new ArrayList<WalRecord>();

    for (int read = 1; ; read++) {
      found.clear();
      world.disk().failNth(SimDisk.Call.READ, read);
      try {
        Wal.open(env, WalWorld.DIRECTORY, OPTIONS, found::add).close();
        break;
      } catch (FileException _) {
        assertThat(world.disk().openFiles("wal/")).as("after read %d", read).isZero();
      }
    }
    assertThat(found).isEqualTo(written());
  }
}
