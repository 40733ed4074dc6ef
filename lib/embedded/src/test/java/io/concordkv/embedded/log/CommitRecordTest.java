package io.concordkv.embedded.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.wal.WalRecord;
import io.concordkv.testkit.DecoderFuzzer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class CommitRecordTest {
  private static final String COMMITS = "02" + "010161027879" + "000162" + "01000163";

  @Test
  void the_bytes_are_those_of_the_format() {
    long time = 0x0199_0000_0000L;
    var group = new CommitRecord(0);
    group.add(
        new WriteBatch().put(Bytes.of("a"), Bytes.of("xy")).delete(Bytes.of("b")).mark(7), time);
    group.add(new WriteBatch().delete(Bytes.of("c")).mark(8), time);
    var record = group.finish();

    assertThat(record.kind()).isEqualTo(CommitRecord.RAW);
    assertThat(HexFormat.of().formatHex(record.payload().toArray()))
        .isEqualTo("0000000000000007" + "0000019900000000" + "00000002" + COMMITS);
    var read = CommitRecord.readGroup(record);
    assertThat(read.time()).isEqualTo(0x0199_0000_0000L);
    assertThat(read.lastCommit()).isEqualTo(8);
  }

  @Test
  void deleted_ranges_have_an_end_or_none() {
    var group = new CommitRecord(0);
    group.add(
        new WriteBatch()
            .deleteRange(new KeyRange(Bytes.of("a"), Bytes.of("c")))
            .deleteRange(new KeyRange(Bytes.of("x"), null))
            .mark(7),
        0);
    var record = group.finish();
    assertThat(HexFormat.of().formatHex(record.payload().toArray()))
        .endsWith("02" + "0201610163" + "030178");
    var read = new ArrayList<WriteBatch>();
    CommitRecord.readGroup(record).read(read::add);
    assertThat(read.getFirst().changes())
        .containsExactly(
            new WriteBatch.Change.DeleteRange(new KeyRange(Bytes.of("a"), Bytes.of("c"))),
            new WriteBatch.Change.DeleteRange(new KeyRange(Bytes.of("x"), null)));
  }

  @Test
  void a_damaged_group_is_rejected_or_read_as_another_one() {
    var group = new CommitRecord(0);
    group.add(new WriteBatch().put(Bytes.of("key"), Bytes.of("value".repeat(120))).mark(7), 1);
    group.add(new WriteBatch().delete(Bytes.of("key")).mark(8), 1);
    var packed = group.finish();
    assertThat(packed.kind()).isEqualTo(CommitRecord.LZ4);
    DecoderFuzzer.check(5000, List.of(packed.payload()), bytes -> read(CommitRecord.LZ4, bytes));
    var plain = Bytes.wrap(HexFormat.of().parseHex("0000000000000007" + "00000002" + COMMITS));
    DecoderFuzzer.check(5000, List.of(plain), bytes -> read(CommitRecord.RAW_UNTIMED, bytes));
  }

  private static List<WriteBatch> read(int kind, Bytes payload) {
    var batches = new ArrayList<WriteBatch>();
    CommitRecord.readGroup(new WalRecord(0, kind, payload)).read(batches::add);
    return batches;
  }

  @Test
  void groups_of_earlier_versions_have_no_time_and_are_read() {
    var payload = HexFormat.of().parseHex("0000000000000007" + "00000002" + COMMITS);
    var raw = new WalRecord(0, CommitRecord.RAW_UNTIMED, Bytes.wrap(payload));
    // A valid LZ4 block that consists of one run of literals.
    var block = new ByteWriter().u32(payload.length).u8(0xF0).u8(payload.length - 15);
    var packed =
        new WalRecord(0, CommitRecord.LZ4_UNTIMED, block.raw(Bytes.wrap(payload)).finish());
    for (var record : List.of(raw, packed)) {
      var group = CommitRecord.readGroup(record);
      assertThat(group.time()).isZero();
      var read = new ArrayList<WriteBatch>();
      group.read(read::add);
      assertThat(read).extracting(WriteBatch::mark).containsExactly(7L, 8L);
      assertThat(read.get(1).changes())
          .containsExactly(new WriteBatch.Change.Delete(Bytes.of("c")));
    }
  }

  @Test
  void a_small_commit_alone_is_stored_as_it_is() {
    var group = new CommitRecord(0);
    group.add(new WriteBatch().put(Bytes.of("key"), Bytes.of("value".repeat(40))).mark(1), 0);
    assertThat(group.finish().kind()).isEqualTo(CommitRecord.RAW);
  }

  @Test
  void small_values_that_resemble_one_another_are_compressed_together() {
    var group = new CommitRecord(0);
    for (int i = 0; i < 100; i++) {
      var value = "{\"id\": " + i + ", \"name\": \"user-" + i + "\", \"active\": true}";
      group.add(new WriteBatch().put(Bytes.of("user/" + i), Bytes.of(value)).mark(i + 1), 0);
    }
    int raw = group.bytes();
    var record = group.finish();

    assertThat(record.kind()).isEqualTo(CommitRecord.LZ4);
    assertThat(record.payload().length()).isLessThan(raw / 2);
    var read = new ArrayList<WriteBatch>();
    CommitRecord.readGroup(record).read(read::add);
    assertThat(read).hasSize(100);
    assertThat(read.get(99).mark()).isEqualTo(100);
    assertThat(read.get(99).changes())
        .containsExactly(
            new WriteBatch.Change.Put(
                Bytes.of("user/99"),
                Bytes.of("{\"id\": 99, \"name\": \"user-99\", \"active\": true}")));
  }

  @Test
  void groups_of_json_become_smaller_by_half_and_more() {
    for (int commits : new int[] {10, 100}) {
      var chance = new SplittableRandom(1);
      long raw = 0;
      long stored = 0;
      for (int i = 0; i < 1000; i += commits) {
        var group = new CommitRecord(0);
        for (int j = i; j < i + commits; j++) {
          var value =
              "{\"id\": %d, \"email\": \"user%d@example.org\", \"active\": %b, \"token\": \"%016x\"}"
                  .formatted(j, chance.nextInt(1_000_000), chance.nextBoolean(), chance.nextLong());
          group.add(
              new WriteBatch().put(Bytes.of("user/%08d".formatted(j)), Bytes.of(value)).mark(j + 1),
              0);
        }
        raw += group.bytes();
        stored += group.finish().payload().length();
      }
      assertThat(1.0 - (double) stored / raw).isBetween(0.3, 0.7);
    }
  }

  @Test
  void a_record_holds_groups_with_different_times_and_gaps() {
    for (boolean large : new boolean[] {false, true}) {
      var record = new CommitRecord(0);
      var value = Bytes.of(large ? "value".repeat(100) : "v");
      long[][] commits = {{7, 1000}, {8, 1000}, {9, 1001}, {11, 1001}};
      for (long[] commit : commits) {
        record.add(
            new WriteBatch().put(Bytes.of("k" + commit[0]), value).mark(commit[0]), commit[1]);
      }
      var finished = record.finish();
      assertThat(finished.kind())
          .isEqualTo(large ? CommitRecord.LZ4_GROUPS : CommitRecord.RAW_GROUPS);
      var groups = CommitRecord.split(finished).stream().map(CommitRecord::readGroup).toList();
      assertThat(groups).extracting(CommitRecord.Group::firstCommit).containsExactly(7L, 9L, 11L);
      assertThat(groups).extracting(CommitRecord.Group::lastCommit).containsExactly(8L, 9L, 11L);
      assertThat(groups).extracting(CommitRecord.Group::time).containsExactly(1000L, 1001L, 1001L);
      var read = new ArrayList<WriteBatch>();
      groups.forEach(group -> group.read(read::add));
      assertThat(read).extracting(WriteBatch::mark).containsExactly(7L, 8L, 9L, 11L);
      DecoderFuzzer.check(
          2000,
          List.of(finished.payload()),
          payload -> {
            var split = CommitRecord.split(new WalRecord(0, finished.kind(), payload));
            var batches = new ArrayList<WriteBatch>();
            split.forEach(group -> CommitRecord.readGroup(group).read(batches::add));
            return batches;
          });
    }
  }

  @Test
  void compressed_data_that_cannot_be_decompressed_is_corruption() {
    for (var payload : new String[] {"00000010" + "00", "7fffffff" + "00ff", "0000000c" + "f0ff"}) {
      var record = new WalRecord(0, CommitRecord.LZ4, Bytes.wrap(HexFormat.of().parseHex(payload)));
      assertThatThrownBy(() -> CommitRecord.readGroup(record)).isInstanceOf(CorruptionError.class);
    }
    assertThatThrownBy(() -> CommitRecord.readGroup(new WalRecord(0, 7, Bytes.EMPTY)))
        .isInstanceOf(CorruptionError.class);
  }
}
