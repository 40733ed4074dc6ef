package io.concordkv.embedded.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.env.FileSystem;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.StoreConfigs;
import io.concordkv.embedded.backup.BackupManifest;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.files.StoreIdentity;
import io.concordkv.embedded.files.StoreIdentity.EngineDirectory;
import io.concordkv.embedded.files.StoreLayout;
import io.concordkv.embedded.log.ArchivedSegment;
import io.concordkv.embedded.log.CommitCompression;
import io.concordkv.embedded.log.CommitRecord;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.wal.Wal;
import io.concordkv.storage.wal.WalRecord;
import io.concordkv.testkit.DecoderFuzzer;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Changed files of a store, its archive and its backups, with valid checksums.
final class StoreDecodingProperty {
  private static final ViewPublisher NOBODY =
      new ViewPublisher() {
        @Override
        public void publish(View view, long sequence, Runnable closed) {
          view.close();
          closed.run();
        }

        @Override
        public boolean closeIfUnused() {
          return true;
        }

        @Override
        public boolean hasOpenTransactions() {
          return false;
        }
      };

  private final SimEnv env = new Simulation(1).env("n1");
  private final FileSystem files = env.files();

  @Test
  void a_changed_identity_file_is_rejected_or_read_as_it_is() {
    new StoreIdentity(7, new EngineDirectory("lsm", 3), new EngineDirectory("array", 4))
        .write(files, "");
    var valid = withoutChecksum(StoreIdentity.NAME);
    DecoderFuzzer.check(
        3000,
        List.of(valid),
        damaged -> {
          writeSealed(StoreIdentity.NAME, damaged);
          return StoreIdentity.read(files, StoreIdentity.NAME);
        });
  }

  @Test
  void a_store_in_a_directory_with_a_negative_number_is_damage() {
    new StoreIdentity(7, new EngineDirectory("lsm", -1), null).write(files, "");
    assertThatThrownBy(() -> StoreIdentity.read(files, StoreIdentity.NAME))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining(StoreIdentity.NAME);
  }

  @Test
  void a_changed_manifest_is_rejected_or_read_as_it_is() {
    var parent = new FileSystemDirectory(files, "backups");
    var directory = parent.child("b");
    directory.create();
    seal("000.sst", new BackupManifest.Base("a", 1)).write(directory);
    var path = directory.pathOf(BackupManifest.NAME);
    var valid = withoutChecksum(path);
    DecoderFuzzer.check(
        3000,
        List.of(valid),
        damaged -> {
          writeSealed(path, damaged);
          return BackupManifest.read(parent, "b");
        });
  }

  /// A restore would write to that path.
  @Test
  void a_manifest_with_a_path_to_another_directory_is_damage() {
    var parent = new FileSystemDirectory(files, "backups");
    var directory = parent.child("b");
    directory.create();
    for (var name : List.of("../../STORE", "..", ".", "", "a/b", "a\\b")) {
      seal(name, null).write(directory);
      assertThatThrownBy(() -> BackupManifest.read(parent, "b"))
          .isInstanceOf(CorruptionError.class);
      if (!name.isEmpty()) {
        seal("000.sst", new BackupManifest.Base(name, 1)).write(directory);
        assertThatThrownBy(() -> BackupManifest.read(parent, "b"))
            .isInstanceOf(CorruptionError.class)
            .hasMessageContaining(BackupManifest.NAME);
      }
    }
    seal("000.sst", null).write(directory);
    assertThat(BackupManifest.read(parent, "b").files()).hasSize(1);
  }

  private static BackupManifest seal(String file, BackupManifest.@Nullable Base base) {
    var settings = new TreeMap<String, String>();
    settings.put("memtable-bytes", "1000000");
    var stored = new BackupManifest.FileEntry(file, 99, Bytes.wrap(new byte[32]), true);
    return new BackupManifest(
        2, 3, BackupManifest.Kind.FILES, base, "lsm", settings, 1, 9, 1000, List.of(stored));
  }

  @Test
  void a_changed_log_segment_is_rejected_or_read_as_it_is() {
    var directory = new FileSystemDirectory(files, "archive");
    directory.create();
    var group = group(7);
    var block = new ByteWriter().u8(group.kind()).bytes(group.payload()).toBytes();
    var packed = Objects.requireNonNull(CommitCompression.compress(Bytes.wrap(new byte[100])));
    checkPieces(directory, 1, group.kind(), group.payload());
    checkPieces(directory, 2, 0, block);
    checkPieces(directory, 2, 1, packed);
  }

  private void checkPieces(FileSystemDirectory directory, int tag, int kind, Bytes valid) {
    DecoderFuzzer.check(
        2000,
        List.of(valid),
        payload -> {
          var out = new ByteWriter().u32(0x434B4C46).u32(tag).u64(5);
          int from = out.size();
          out.u8(tag).u8(kind).u32(payload.length()).raw(payload).u32(out.crc(from));
          from = out.size();
          out.u8(0).u64(7).u64(8).u64(1).u32(out.crc(from));
          var segment = new ArchivedSegment(7, 8);
          write(directory.pathOf(segment.name()), out.finish());
          var batches = new ArrayList<WriteBatch>();
          try (var reader = new ArchivedSegment.Reader(directory, segment, 5)) {
            for (var next = reader.next(); next != null; next = reader.next()) {
              next.read(batches::add);
            }
          }
          return batches;
        });
  }

  @Test
  void a_changed_group_in_the_log_is_rejected_or_read_as_it_is() {
    var group = group(1);
    DecoderFuzzer.check(
        300,
        List.of(group.payload(), group(2).payload()),
        payload -> {
          var simulation = new Simulation(1);
          log(simulation, new WalRecord(0, group.kind(), payload));
          var store =
              Store.open(
                  simulation.env("n1"),
                  StoreConfigs.of(Options.DEFAULT.withEngine("array")),
                  null,
                  NOBODY);
          return store.engine().count();
        });
  }

  @Test
  void invalid_commit_numbers_are_damage() {
    for (long first : new long[] {0, -1, Long.MIN_VALUE, Long.MAX_VALUE}) {
      var simulation = new Simulation(1);
      log(simulation, group(first));
      assertThatThrownBy(() ->
              Store.open(
                  simulation.env("n1"),
                  StoreConfigs.of(Options.DEFAULT.withEngine("array")),
                  null,
                  NOBODY))
          .isInstanceOf(CorruptionError.class);
    }
  }

  private static WalRecord group(long first) {
    var group = new CommitRecord(0);
    group.add(
        new WriteBatch().put(Bytes.of("a"), Bytes.of("one")).delete(Bytes.of("b")).mark(first),
        1000);
    group.add(
        new WriteBatch().deleteRange(new KeyRange(Bytes.of("c"), null)).mark(first + 1), 1000);
    return group.finish();
  }

  private static void log(Simulation simulation, WalRecord record) {
    var env = simulation.env("n1");
    var wal =
        Wal.open(
            env,
            StoreLayout.LOG,
            StoreConfigs.of(Options.DEFAULT.withEngine("array")).log(1 << 20),
            _ -> {});
    wal.sync(wal.append(record), () -> {});
    simulation.runFor(Duration.ofSeconds(1));
    wal.close();
    env.kill();
  }

  private Bytes withoutChecksum(String path) {
    try (var file = files.open(path, FileSystem.Mode.READ)) {
      var content = ByteBuffer.allocate((int) file.size());
      file.read(0, content);
      return Bytes.wrap(content.array(), 0, content.capacity() - 4);
    }
  }

  private void writeSealed(String path, Bytes content) {
    write(path, new ByteWriter().raw(content).u32(Crc32c.of(content)).finish());
  }

  private void write(String path, Bytes content) {
    try (var file = files.open(path, FileSystem.Mode.WRITE)) {
      file.truncate(0);
      file.write(0, content.toByteBuffer());
    }
  }
}
