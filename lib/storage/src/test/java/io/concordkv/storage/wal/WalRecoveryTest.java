package io.concordkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.wal.WalFormat.SegmentHeader;
import io.concordkv.testkit.SimDisk;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The rules for opening in docs/formats/wal.md, on logs that the test writes group by group.
final class WalRecoveryTest {
  private static final String DIRECTORY = "wal";
  private static final long EPOCH = 77;

  /// The size of a group with one record of one byte.
  private static final int GROUP = WalFormat.GROUP_HEADER_BYTES + 11;

  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final FileSystem files = simulation.env("n").files();
  private final SimDisk disk = simulation.disk("n");

  private ByteWriter segment = new ByteWriter();
  private long first;
  private long end;
  private long sequence;
  private int chain;

  /// @param records the payloads, joined
  /// @param gaps the first and the exclusive last position of each damage
  private record Found(String records, List<Long> gaps, WalTail tail) {}

  @AfterEach
  void all_files_are_closed() {
    assertThat(disk.openFiles(DIRECTORY)).isZero();
  }

  private String startSegment() {
    files.createDirectories(DIRECTORY);
    first = end;
    segment = new ByteWriter().raw(new SegmentHeader(++sequence, first, EPOCH, chain).encode());
    return save();
  }

  /// Appends a group for each character, each after a sync of the previous one.
  private void synced(String payloads) {
    payloads.chars().forEach(payload -> group(Character.toString(payload), end));
  }

  private void group(String payload, long durable) {
    var body = new ByteWriter().u64(9).u8(3).bytes(Bytes.of(payload)).finish();
    var header = new ByteWriter().u64(EPOCH).u64(end).u64(durable).u32(chain);
    var checked = header.u32(body.length()).u32(1).raw(body).finish();
    chain = Crc32c.of(checked);
    append(new ByteWriter().u32(WalFormat.GROUP_MAGIC).u32(chain).raw(checked).finish());
  }

  private void append(Bytes bytes) {
    segment.raw(bytes);
    end += bytes.length();
    save();
  }

  private String save() {
    var path = WalFormat.segmentPath(DIRECTORY, first);
    try (var file = files.open(path, FileSystem.Mode.WRITE)) {
      file.write(0, segment.toBytes().toByteBuffer());
    }
    return path;
  }

  private void acknowledge(long position) {
    try (var marker = AckMarker.open(files, DIRECTORY)) {
      marker.write(position);
    }
  }

  /// Damages the checksum of the group at `position` of the last segment.
  private void damageGroup(long position) {
    disk.corrupt(save(), WalFormat.SEGMENT_HEADER_BYTES + position - first + 4, 1);
  }

  /// Reads the log, and checks that the read-only rescue finds the same as the recovery.
  private Found open() {
    var paths = disk.paths();
    var records = new StringBuilder();
    var gaps = new ArrayList<Long>();
    var tail =
        WalRescue.read(
            files,
            DIRECTORY,
            record -> records.append(record.payload().toUtf8()),
            damage -> gaps.addAll(List.of(damage.from(), damage.to())));
    var rescued = new Found(records.toString(), List.copyOf(gaps), tail);
    assertThat(disk.paths()).isEqualTo(paths);

    records.setLength(0);
    gaps.clear();
    var recovery =
        WalRecovery.run(
            files,
            DIRECTORY,
            (record, _) -> records.append(record.payload().toUtf8()),
            damage -> gaps.addAll(List.of(damage.from(), damage.to())));
    recovery.marker().close();
    assertThat(new Found(records.toString(), gaps, recovery.tail())).isEqualTo(rescued);
    return rescued;
  }

  private static List<Long> gap(long from, long to) {
    return List.of(from, to);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void a_damaged_header_loses_no_record(int damaged) {
    var paths = new ArrayList<String>();
    for (var payloads : List.of("ab", "cd", "ef")) {
      paths.add(startSegment());
      synced(payloads);
    }
    acknowledge(end);
    disk.corrupt(paths.get(damaged), 30, 1);
    assertThat(open()).isEqualTo(new Found("abcdef", List.of(), WalTail.CLEAN));
  }

  @Test
  void a_segment_with_a_damaged_header_and_first_group_keeps_its_other_groups() {
    startSegment();
    synced("a");
    var path = startSegment();
    synced("bc");
    acknowledge(end);
    damageGroup(GROUP);
    disk.corrupt(path, 30, 1);
    assertThat(open()).isEqualTo(new Found("ac", gap(GROUP, 2 * GROUP), WalTail.CLEAN));
  }

  @Test
  void an_unreadable_segment_between_others_is_reported() {
    startSegment();
    synced("a");
    var path = startSegment();
    synced("b");
    damageGroup(GROUP);
    disk.corrupt(path, 30, 1);
    startSegment();
    synced("c");
    acknowledge(end);
    assertThat(open()).isEqualTo(new Found("ac", gap(GROUP, 2 * GROUP), WalTail.CLEAN));
  }

  @Test
  void a_segment_under_the_name_of_another_is_not_replayed_there() {
    var path = startSegment();
    synced("a");
    var overwritten = startSegment();
    synced("b");
    startSegment();
    synced("c");
    acknowledge(end);
    files.delete(overwritten);
    files.link(path, overwritten);
    assertThat(open()).isEqualTo(new Found("ac", gap(GROUP, 2 * GROUP), WalTail.CLEAN));
  }

  @ParameterizedTest
  @CsvSource({"0, TORN", "1, LOST"})
  void an_unreadable_last_segment_is_a_loss_only_if_it_had_acknowledged_groups(
      int acknowledged, WalTail tail) {
    startSegment();
    synced("a");
    disk.corrupt(startSegment(), 30, 1);
    acknowledge(GROUP + acknowledged);
    assertThat(open()).isEqualTo(new Found("a", List.of(), tail));
  }

  @Test
  void a_complete_group_after_a_torn_one_of_the_same_write_is_cut_off() {
    startSegment();
    synced("a");
    acknowledge(end);
    group("b", GROUP);
    group("c", GROUP);
    damageGroup(GROUP);
    assertThat(open()).isEqualTo(new Found("a", List.of(), WalTail.TORN));
  }

  @Test
  void the_same_groups_are_damage_once_they_are_acknowledged() {
    startSegment();
    group("a", 0);
    group("b", 0);
    acknowledge(end);
    damageGroup(0);
    assertThat(open()).isEqualTo(new Found("b", gap(0, GROUP), WalTail.CLEAN));
  }

  @Test
  void groups_that_a_later_segment_has_cut_off_do_not_return_after_damage() {
    var path = startSegment();
    synced("ab");
    int kept = chain;
    synced("xy");
    end = 2 * GROUP;
    chain = kept;
    startSegment();
    synced("c");
    acknowledge(end);
    disk.corrupt(path, WalFormat.SEGMENT_HEADER_BYTES + GROUP + 4, 1);
    disk.corrupt(path, WalFormat.SEGMENT_HEADER_BYTES + 2 * GROUP + 4, 1);
    assertThat(open()).isEqualTo(new Found("ac", gap(GROUP, 2 * GROUP), WalTail.CLEAN));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_group_that_names_another_predecessor_is_reported(boolean startsSegment) {
    startSegment();
    synced("a");
    if (startsSegment) {
      // After a gap, only the header tells the predecessor.
      damageGroup(0);
      startSegment();
    }
    chain++;
    synced("b");
    acknowledge(end);
    assertThat(open().gaps()).endsWith((long) GROUP, (long) GROUP);
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "1, 0", "-1, 0"})
  void a_segment_of_another_log_is_refused(int sequenceError, int chainError) {
    startSegment();
    synced("a");
    sequence += sequenceError;
    chain += chainError;
    startSegment();
    synced("b");
    assertThatThrownBy(this::open)
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining("does not follow");
  }

  @Test
  void a_repeated_sequence_number_is_refused_after_damage_too() {
    startSegment();
    synced("a");
    damageGroup(0);
    sequence--;
    startSegment();
    assertThatThrownBy(this::open).hasMessageContaining("does not follow");
  }

  /// The search for the next group reads the file in windows.
  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 1, 2})
  void a_group_after_a_long_damage_is_found_at_the_edge_of_a_window(int shift) {
    startSegment();
    int length = SegmentReader.WINDOW_BYTES - WalFormat.GROUP_HEADER_BYTES + shift;
    append(Bytes.wrap(new byte[length]));
    synced("a");
    acknowledge(end);
    assertThat(open()).isEqualTo(new Found("a", gap(0, length), WalTail.CLEAN));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 4096})
  void a_torn_slot_of_the_marker_leaves_the_other_one(int slot) {
    startSegment();
    synced("a");
    acknowledge(2 * GROUP);
    acknowledge(3 * GROUP);
    disk.corrupt(DIRECTORY + "/" + WalFormat.MARKER, slot + 10, 1);
    assertThat(AckMarker.read(files, DIRECTORY)).isEqualTo(slot == 0 ? 2 * GROUP : 3 * GROUP);
    assertThat(open().tail()).isEqualTo(WalTail.LOST);
  }

  @Test
  void a_rescue_without_segments_reports_a_loss_unless_nothing_was_acknowledged() {
    files.createDirectories(DIRECTORY);
    assertThat(WalRescue.read(files, DIRECTORY, _ -> {}, _ -> {})).isEqualTo(WalTail.LOST);
    acknowledge(0);
    assertThat(WalRescue.read(files, DIRECTORY, _ -> {}, _ -> {})).isEqualTo(WalTail.CLEAN);
    acknowledge(GROUP);
    assertThat(WalRescue.read(files, DIRECTORY, _ -> {}, _ -> {})).isEqualTo(WalTail.LOST);
  }

  @Test
  void spare_files_are_deleted() {
    files.createDirectories(DIRECTORY);
    files.open(DIRECTORY + "/spare1", FileSystem.Mode.WRITE).close();
    WalRecovery.run(files, DIRECTORY, (_, _) -> {}, _ -> {}).marker().close();
    assertThat(files.list(DIRECTORY)).containsExactly(WalFormat.MARKER);
  }
}
