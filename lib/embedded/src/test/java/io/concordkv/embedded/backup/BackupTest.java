package io.concordkv.embedded.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileException;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.embedded.log.ArchivedSegment;
import io.concordkv.embedded.log.CommitRecord;
import io.concordkv.embedded.log.LogArchive;
import io.concordkv.embedded.store.CheckpointJob;
import io.concordkv.embedded.store.StoreWorld;
import io.concordkv.storage.engine.WriteBatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class BackupTest {
  static final BackupOptions ARCHIVED =
      BackupOptions.DEFAULT
          .withArchive(Path.of("archive"))
          .withSegmentAge(Duration.ofMillis(50))
          .withArchiveLag(64 << 10);
  static final Options SMALL =
      Options.DEFAULT
          .withLog(64 << 10, 16 << 10)
          .withBatchBytes(8 << 10)
          .withBackup(BackupOptions.DEFAULT);
  static final Options SEPARATED = SMALL.withSetting("separate-values-from", "1000");
  static final Duration LONG = Duration.ofSeconds(10);

  static StoreWorld opened(Options options) {
    var world = new StoreWorld(1, options);
    world.simulation.withoutFaultSites();
    assertThat(world.open(_ -> {})).isTrue();
    return world;
  }

  static void write(StoreWorld world, int commits) {
    for (int i = 0; i < commits; i++) {
      world.submit(noise(world.contents.size()));
      world.runFor(Duration.ofMillis(60));
    }
  }

  /// An incompressible batch.
  private static WriteBatch noise(int number) {
    var value = new byte[1500];
    new SplittableRandom(number).nextBytes(value);
    return new WriteBatch().put(Bytes.of("key-" + number % 20), Bytes.wrap(value));
  }

  static BackupManifest backup(StoreWorld world, String name) {
    return Objects.requireNonNull(world.backup(name, null));
  }

  static BackupManifest backup(StoreWorld world, String name, String base) {
    return Objects.requireNonNull(world.backup(name, base));
  }

  static void verify(StoreWorld world, String name) {
    new RestoreJob(world.folder(StoreWorld.BACKUPS), name, null, RestoreTarget.LATEST, (_, _) -> {})
        .verify();
  }

  private static void assertRestored(StoreWorld world, String backup) {
    var restored = world.restored(backup, false, RestoreTarget.LATEST);
    assertThat(restored.content()).isEqualTo(world.contents.getLast());
  }

  @Test
  void a_second_backup_of_tables_has_only_the_new_ones() {
    onlyNewOnes(SMALL);
  }

  @Test
  void a_second_backup_of_tables_and_value_files_has_only_the_new_ones() {
    var world = onlyNewOnes(SEPARATED);
    for (var name : List.of("full", "next")) {
      assertThat(world.disk().paths())
          .anyMatch(path ->
              path.startsWith(StoreWorld.BACKUPS + "/" + name + "/") && path.endsWith(".values"));
    }
  }

  private static StoreWorld onlyNewOnes(Options options) {
    // Prevent compactions, which would replace the tables.
    var world = opened(options.withSetting("level0-tables", "64"));
    write(world, 100);
    var full = backup(world, "full");
    write(world, 3);
    var next = backup(world, "next", "full");
    var last = backup(world, "last", "next");

    assertThat(full.kind()).isEqualTo(BackupManifest.Kind.FULL);
    assertThat(next.kind()).isEqualTo(BackupManifest.Kind.FILES);
    assertThat(Objects.requireNonNull(next.base()).name()).isEqualTo("full");
    assertThat(List.of(full.from(), full.to(), next.from(), next.to()))
        .containsExactly(0L, 100L, 100L, 103L);
    assertThat(next.ownBytes()).isLessThan(full.ownBytes() / 2);
    assertThat(last.ownBytes()).isLessThan(next.ownBytes());
    for (var name : List.of("next", "last")) {
      verify(world, name);
      assertRestored(world, name);
    }
    // The checkpoint was removed.
    assertThat(world.disk().paths()).noneMatch(path -> path.startsWith(CheckpointJob.DIRECTORY));
    return world;
  }

  @Test
  void a_second_backup_of_pages_is_the_log_if_that_is_archived() {
    for (boolean archived : new boolean[] {true, false}) {
      var world =
          opened(
              SMALL
                  .withEngine("bplustree")
                  .withBackup(archived ? ARCHIVED : BackupOptions.DEFAULT));
      write(world, 40);
      backup(world, "full");
      write(world, 3);
      var next = backup(world, "next", "full");
      assertThat(next.kind())
          .isEqualTo(archived ? BackupManifest.Kind.LOG : BackupManifest.Kind.FILES);
      assertThat(next.to()).isEqualTo(43);
      verify(world, "next");
      assertRestored(world, "next");
    }
  }

  @Test
  void a_restore_reports_its_progress() {
    var world = opened(SMALL.withEngine("bplustree").withBackup(ARCHIVED));
    write(world, 40);
    backup(world, "full");
    write(world, 10);
    backup(world, "next", "full");
    write(world, 10);
    world.runFor(Duration.ofSeconds(5));
    for (boolean archive : new boolean[] {true, false}) {
      var progress = world.restored("next", archive, RestoreTarget.LATEST).progress;
      assertThat(progress).isSortedAccordingTo(Comparator.comparingLong(StoreWorld.Progress::done));
      assertThat(progress)
          .extracting(StoreWorld.Progress::total)
          .containsOnly(progress.getFirst().total());
      assertThat(progress.getFirst().done()).isLessThan(progress.getFirst().total());
      assertThat(progress.getLast().done()).isEqualTo(progress.getLast().total());
      assertThat(progress.size()).isGreaterThan(3);
    }
  }

  @Test
  void damage_is_found_by_verifying_and_is_not_restored() {
    damageIsFound(SMALL.withEngine("bplustree").withBackup(ARCHIVED), "");
    damageIsFound(SEPARATED, ".values");
  }

  /// @param files the suffix of the files to damage in both backups
  private static void damageIsFound(Options options, String files) {
    var world = opened(options);
    write(world, 20);
    backup(world, "full");
    write(world, 3);
    backup(world, "next", "full");
    for (var path : world.disk().paths()) {
      if (path.startsWith(StoreWorld.BACKUPS)
          && path.endsWith(files)
          && !path.endsWith(FileSystemDirectory.UNFINISHED)) {
        int middle = world.disk().content(path).length / 2;
        world.disk().flipBit(path, middle, 2);
        assertThatThrownBy(() -> verify(world, "next"))
            .as(path)
            .isInstanceOf(CorruptionError.class)
            .hasMessageContaining(path.substring(path.lastIndexOf('/') + 1));
        assertThatThrownBy(() -> world.restored("next", false, RestoreTarget.LATEST))
            .isInstanceOf(CorruptionError.class);
        world.disk().flipBit(path, middle, 2);
      }
    }
    verify(world, "next");
    world.folder(StoreWorld.BACKUPS).child("full").child(BackupManifest.FILES).deleteAll();
    assertThatThrownBy(() -> verify(world, "next"))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining("it is missing");
  }

  @Test
  void a_missing_or_different_base_is_reported() {
    var world = opened(SMALL);
    write(world, 3);
    backup(world, "full");
    backup(world, "next", "full");
    assertThatThrownBy(() -> world.backup("full", null))
        .isInstanceOf(FileException.class)
        .hasMessageContaining("cannot make a backup in n:backups/full");
    assertThatThrownBy(() -> world.backup("other", "nonesuch"))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("there is no backup n:backups/nonesuch");

    var full = world.folder(StoreWorld.BACKUPS).child("full");
    full.deleteFile(BackupManifest.NAME);
    assertThatThrownBy(() -> verify(world, "next"))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining(
            "next is based on full, and there is no complete backup n:backups/full");
    assertThatThrownBy(() -> verify(world, "full"))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("there is no complete backup in n:backups/full");

    full.child(BackupManifest.FILES).deleteAll();
    backup(world, "full");
    assertThatThrownBy(() -> verify(world, "next"))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining("based on another full");
  }

  @Test
  void a_backup_and_an_archive_of_another_store_are_rejected() {
    var world = opened(SMALL.withBackup(ARCHIVED));
    write(world, 3);
    backup(world, "full");
    write(world, 3);
    var directory = world.folder("");
    var identity = StoreIdentity.read(directory.files(), StoreIdentity.NAME);
    world.simulation.kill("n");
    var files = world.simulation.env("n").files();
    new StoreIdentity(identity.id() + 1, identity.current(), null).write(files, "");

    assertThatThrownBy(() -> world.open(_ -> {}))
        .isInstanceOfSatisfying(
            ConcordException.class,
            refused -> assertThat(refused.code()).isEqualTo(ErrorCode.BAD_SETTING))
        .hasMessageContaining("the archive in n:archive belongs to another store");
    var other = world.with(SMALL);
    assertThat(other.open(_ -> {})).isTrue();
    assertThatThrownBy(() -> other.backup("next", "full"))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("belongs to another store");
  }

  @Test
  void an_archive_that_cannot_be_written_stops_writes_only_at_the_permitted_lag() {
    var world = opened(SMALL.withEngine("hash").withBackup(ARCHIVED));
    backup(world, "empty");
    world.disk().failWrites("archive/", Integer.MAX_VALUE);
    var refused = new ArrayList<Outcome.Rejected>();
    while (refused.isEmpty()) {
      int number = world.contents.size();
      world.submit(
          noise(number),
          ValidationSet.NONE,
          outcome -> {
            if (outcome instanceof Outcome.Rejected no) {
              refused.add(no);
            }
          });
      if (refused.isEmpty()) {
        world.runFor(Duration.ofMillis(60));
      }
      if (refused.isEmpty()) {
        var next = new TreeMap<>(world.contents.getLast());
        noise(number).changes().forEach(change -> put(next, change));
        world.contents.add(next);
      }
      assertThat(number).isLessThan(200);
    }
    assertThat(refused.getFirst().error().code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(refused.getFirst().error())
        .hasMessageContaining("the limit set by archive-lag-bytes")
        .hasMessageContaining("cannot write archive/");
    assertThat(world.contents).hasSizeGreaterThan(40);
    assertThat(world.store().retention().state().orElseThrow().failure()).isPresent();

    world.disk().failWrites("", 0);
    world.runFor(Duration.ofMinutes(2));
    write(world, 3);
    world.runFor(LONG);
    assertThat(world.store().retention().state().orElseThrow().failure()).isEmpty();
    var restored = world.restored("empty", true, RestoreTarget.LATEST);
    assertThat(restored.content()).isEqualTo(world.contents.getLast());
    // The log was trimmed again.
    long log = world.disk().paths().stream().filter(path -> path.endsWith(".seg")).count();
    assertThat(log).isLessThan(20);
  }

  private static void put(Map<Bytes, Bytes> content, WriteBatch.Change change) {
    if (change instanceof WriteBatch.Change.Put(var key, var value)) {
      content.put(key, value);
    }
  }

  @Test
  void missing_commits_in_the_archive_are_reported_by_number() {
    var world = opened(SMALL.withEngine("hash").withBackup(ARCHIVED));
    backup(world, "empty");
    write(world, 60);
    world.runFor(LONG);
    var archive = LogArchive.of(world.folder("archive"));
    var pieces = archive.segments();
    assertThat(pieces).hasSizeGreaterThan(5);
    var gone = pieces.get(2);
    archive.directory().deleteFile(gone.name());

    assertThatThrownBy(() -> world.restored("empty", true, RestoreTarget.LATEST))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining(
            "the commits %d to %d are missing in n:archive: restore up to commit %d"
                .formatted(gone.firstCommit(), gone.lastCommit(), gone.firstCommit() - 1));
    var before = world.restored("empty", true, RestoreTarget.commit(gone.firstCommit() - 1));
    assertThat(before.content()).isEqualTo(world.contents.get((int) gone.firstCommit() - 1));
    assertThatThrownBy(() -> world.backup("next", "empty"))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("make a full one");
  }

  @Test
  void an_unreachable_commit_or_time_is_reported() {
    var world = opened(SMALL.withBackup(ARCHIVED));
    var start = world.wall();
    write(world, 10);
    backup(world, "full");
    assertThatThrownBy(() -> world.restored("full", true, RestoreTarget.commit(7)))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("contains all commits up to 10, not only up to 7");
    assertThatThrownBy(() -> world.restored("full", true, RestoreTarget.time(start)))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("which is after " + start);
    assertThatThrownBy(() -> world.restored("full", true, RestoreTarget.commit(11)))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("the last available commit is 10");
  }

  @Test
  void commits_of_one_sync_are_compressed_together_and_restored_to_any_millisecond() {
    var second = Durability.interval(Duration.ofSeconds(1));
    var world = opened(SMALL.withBackup(ARCHIVED).withDurability(second));
    backup(world, "empty");
    long raw = 0;
    var middle = world.wall();
    for (int i = 0; i < 200; i++) {
      var value = "{\"id\": %d, \"city\": \"Lima\", \"tags\": [\"customer\"]}".formatted(i);
      var batch = new WriteBatch().put(Bytes.of("user-" + i), Bytes.of(value));
      raw += batch.bytes();
      world.submit(batch);
      middle = i == 99 ? world.wall() : middle;
      world.runFor(Duration.ofMillis(2));
    }
    world.runFor(Duration.ofSeconds(1));
    assertThat(world.store().replayBytes()).isPositive().isLessThan(raw / 2);
    world.runFor(LONG);
    var restored = world.restored("empty", true, RestoreTarget.time(middle));
    assertThat(restored.content()).isEqualTo(world.contents.get(100));
  }

  @Test
  void an_archive_is_pruned_up_to_a_backup() {
    var world = opened(SMALL.withEngine("hash").withBackup(ARCHIVED));
    write(world, 30);
    var full = backup(world, "full");
    write(world, 30);
    world.runFor(LONG);
    var archive = LogArchive.of(world.folder("archive"));
    int before = archive.segments().size();
    int removed = archive.prune(full.to());
    assertThat(removed).isBetween(1, before - 1);
    assertThat(archive.segments().getFirst().lastCommit()).isGreaterThan(full.to());
    var restored = world.restored("full", true, RestoreTarget.LATEST);
    assertThat(restored.content()).isEqualTo(world.contents.getLast());
  }

  @Test
  void a_restored_store_does_not_write_to_the_archive_of_the_old_one() {
    var world = opened(SMALL.withBackup(ARCHIVED));
    write(world, 3);
    backup(world, "full");
    var restored = world.restored("full", false, RestoreTarget.LATEST);
    long id = StoreIdentity.read(restored.folder("").files(), StoreIdentity.NAME).id();
    assertThat(id)
        .isNotEqualTo(StoreIdentity.read(world.folder("").files(), StoreIdentity.NAME).id());
  }

  @Test
  void the_files_have_the_bytes_of_the_format() {
    var world = new StoreWorld(1, SMALL);
    world.open(_ -> {});
    var directory = world.folder("formats");
    var _ = LogArchive.open(directory, 0x0102030405060708L);
    assertThat(hex(world, "formats/ARCHIVE"))
        .isEqualTo("434b4152" + "00000001" + "0102030405060708" + "4d0f67f1");

    var group = new CommitRecord(0);
    group.add(new WriteBatch().delete(Bytes.of("c")).mark(7), 1000);
    try (var writer = new ArchivedSegment.Writer(directory, LogArchive.UNFINISHED, 5)) {
      writer.add(group.finish());
      assertThat(writer.finish()).isEqualTo(new ArchivedSegment(7, 7));
    }
    assertThat(hex(world, "formats/00000000000000000007-00000000000000000007.log"))
        .isEqualTo(
            "434b4c46"
                + "00000002"
                + "0000000000000005"
                + "02"
                + "00"
                + "0000001a"
                + "03"
                + "18"
                + "0000000000000007"
                + "00000000000003e8"
                + "00000001"
                + "01000163"
                + "cffef259"
                + "00"
                + "0000000000000007"
                + "0000000000000007"
                + "00000000000003e8"
                + "1d8d4aba");

    var file = new BackupManifest.FileEntry("CURRENT", 9, Bytes.wrap(new byte[32]), false);
    var settings = new TreeMap<>(Map.of("a", "b"));
    var base = new BackupManifest.Base("mon", 3);
    new BackupManifest(
            1, 5, BackupManifest.Kind.FILES, base, "lsm", settings, 7, 9, 1000, List.of(file))
        .write(directory);
    assertThat(hex(world, "formats/BACKUP"))
        .isEqualTo(
            "434b4255"
                + "00000001"
                + "0000000000000001"
                + "0000000000000005"
                + "01"
                + "01"
                + "036d6f6e"
                + "0000000000000003"
                + "036c736d"
                + "01"
                + "0161"
                + "0162"
                + "0000000000000007"
                + "0000000000000009"
                + "00000000000003e8"
                + "01"
                + "0743555252454e54"
                + "0000000000000009"
                + "00".repeat(32)
                + "00"
                + "84c62632");
    assertThat(BackupManifest.read(world.folder(""), "formats").files()).containsExactly(file);
    assertThat(BackupManifest.read(world.folder(""), "formats").time()).isEqualTo(1000);
  }

  private static String hex(StoreWorld world, String path) {
    return HexFormat.of().formatHex(world.disk().content(path));
  }
}
