package io.concordkv.embedded.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileSystem;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.wal.WalRecord;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ArchivedSegmentTest {
  private static final long STORE = 5;
  private final FileSystem files = new Simulation(1).env("n1").files();
  private final FileSystemDirectory directory = new FileSystemDirectory(files, "archive");

  @BeforeEach
  void make() {
    directory.create();
  }

  @Test
  void single_commits_are_compressed_together() {
    long bytes = 0;
    var written = new ArrayList<String>();
    var records = new ArrayList<WalRecord>();
    for (int i = 1; i <= 5000; i++) {
      var value = Bytes.of("{\"id\": " + i + ", \"city\": \"Porto\", \"tags\": [\"customer\"]}");
      var batch = new WriteBatch().put(Bytes.of("user/" + i), value).mark(i);
      var record = record(i, batch);
      assertThat(record.kind()).isEqualTo(CommitRecord.RAW);
      bytes += record.payload().length();
      records.add(record);
      written.add(text(batch));
    }
    var segment = write(records);
    assertThat(size(segment)).isLessThan(bytes / 2);
    assertThat(read(segment)).isEqualTo(written);
  }

  @Test
  void incompressible_commits_are_stored_uncompressed() {
    var chance = new SplittableRandom(1);
    var written = new ArrayList<String>();
    var records = new ArrayList<WalRecord>();
    for (int i = 1; i <= 40; i++) {
      var value = new byte[20_000];
      chance.nextBytes(value);
      var batch = new WriteBatch().put(Bytes.of("key"), Bytes.wrap(value)).mark(i);
      records.add(record(i, batch));
      written.add(text(batch));
    }
    var segment = write(records);
    assertThat(size(segment)).isBetween(800_000L, 802_000L);
    assertThat(read(segment)).isEqualTo(written);
  }

  @Test
  void a_segment_of_version_1_stores_single_groups() {
    var segment = new ArchivedSegment(7, 7);
    put(
        segment,
        "434b4c46"
            + "00000001"
            + "0000000000000005"
            + "01"
            + "03"
            + "00000018"
            + "0000000000000007"
            + "00000000000003e8"
            + "00000001"
            + "01000163"
            + "1f03e589"
            + "00"
            + "0000000000000007"
            + "0000000000000007"
            + "00000000000003e8"
            + "1d8d4aba");
    assertThat(read(segment)).containsExactly(text(new WriteBatch().delete(Bytes.of("c")).mark(7)));
  }

  private static String text(WriteBatch batch) {
    return batch.mark() + ": " + batch.changes();
  }

  private static WalRecord record(long number, WriteBatch batch) {
    var group = new CommitRecord(0);
    group.add(batch.mark(number), 1000);
    return group.finish();
  }

  private ArchivedSegment write(List<WalRecord> records) {
    try (var writer = new ArchivedSegment.Writer(directory, LogArchive.UNFINISHED, STORE)) {
      records.forEach(writer::add);
      return writer.finish();
    }
  }

  private List<String> read(ArchivedSegment segment) {
    var batches = new ArrayList<String>();
    try (var reader = new ArchivedSegment.Reader(directory, segment, STORE)) {
      for (var group = reader.next(); group != null; group = reader.next()) {
        group.read(batch -> batches.add(text(batch)));
      }
    }
    return batches;
  }

  private long size(ArchivedSegment segment) {
    try (var file = files.open(directory.pathOf(segment.name()), FileSystem.Mode.READ)) {
      return file.size();
    }
  }

  private void put(ArchivedSegment segment, String hex) {
    try (var file = files.open(directory.pathOf(segment.name()), FileSystem.Mode.WRITE)) {
      file.write(0, Bytes.wrap(HexFormat.of().parseHex(hex)).toByteBuffer());
    }
  }
}
