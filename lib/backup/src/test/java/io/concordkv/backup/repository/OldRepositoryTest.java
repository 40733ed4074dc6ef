package io.concordkv.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.OwnerClaims;
import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.base.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Repositories that an older release has written under a wrong clock, and the cost of large ones.
final class OldRepositoryTest {
  private static final long HOUR = Duration.ofHours(1).toMillis();

  private final OldRepository old = new OldRepository();

  private String backup(long position, long... hours) {
    return old.backup(position, LongStream.of(hours).map(hour -> hour * HOUR).toArray());
  }

  private RestorePoint at(long hour) {
    return RestorePoint.at(old.repository, "", hour * HOUR);
  }

  private String newest() {
    return RestorePoint.at(old.repository, "", RestorePoint.LATEST).backup();
  }

  private List<String> expired(long keepHours, long hour) {
    return new BackupPruner(old.repository, Duration.ofHours(keepHours), hour * HOUR).expired();
  }

  @Test
  void positions_order_the_backups() {
    var ids = List.of(backup(1, 10, 99), backup(2, 99), backup(3, 11, 12), backup(5, 1));
    assertThat(old.repository.select("")).isEqualTo(ids);
    assertThat(newest()).isEqualTo(ids.getLast());
    assertThat(expired(0, 200)).doesNotContain(ids.getLast());
  }

  @Test
  void the_lease_orders_two_backups_with_the_same_start() {
    var ids = List.of(backup(1, 99), backup(1, 10, 11));
    old.schedule(ids.getLast());
    assertThat(old.repository.select("")).isEqualTo(ids);
    assertThat(newest()).isEqualTo(ids.getLast());
  }

  @Test
  void later_uploads_overtake_a_backup_with_a_future_time() {
    var running = backup(1, 10, 11, 12);
    old.continuous = false;
    var _ = backup(2, 99);
    assertThat(newest()).isEqualTo(running);
    assertThat(expired(0, 200)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void an_accepted_loss_of_writes_is_not_mistaken_for_a_wrong_clock(boolean adopts) {
    var _ = backup(50, 10, 11);
    old.adopts = adopts;
    var reverted = backup(1, 12, 13);
    old.schedule(adopts ? "" : reverted);
    assertThat(newest()).isEqualTo(reverted);
  }

  @Test
  void a_restored_cluster_follows_its_predecessor() {
    var origin = backup(50, 99);
    old.source = new SourceIdentity(new HistoryIds(4, 4, 4, false), List.of(origin), 0, List.of());
    assertThat(backup(1, 10)).isEqualTo(newest());
  }

  @Test
  void times_that_the_clock_has_shown_twice_are_a_gap() {
    var id = backup(1, 8, 10, 20, 12, 21, 23);
    assertThat(LongStream.of(9, 11, 13, 22).mapToObj(hour -> at(hour).gap().isPresent()))
        .containsExactly(false, true, true, false);
    assertThat(new ChainVerifier(old.repository, id).misdated()).hasSize(1);
  }

  @Test
  void a_backup_with_too_early_times_is_doubted_and_expires_no_other() {
    var right = backup(1, 10, 12, 14);
    var _ = backup(4, 1, 15);
    assertThat(ClockDoubts.of(at(13), 20 * HOUR).orElseThrow()).contains(right, "--backup");
    assertThat(ClockDoubts.of(RestorePoint.at(old.repository, right, 13 * HOUR), 20 * HOUR))
        .isEmpty();
    var _ = backup(6, 2, 3);
    var _ = backup(8, 4);
    assertThat(expired(10, 16)).isEmpty();
  }

  @Test
  void a_backup_that_jumped_over_a_time_does_not_hide_the_writes_of_its_successor() {
    var jumped = backup(1, 10);
    old.put(new IndexChain.Receipt(99 * HOUR, 0, "0").name(jumped), Bytes.EMPTY);
    var successor = backup(1, 11, 12, 14);
    assertThat(at(13).backup()).isEqualTo(successor);
    assertThat(ClockDoubts.of(at(13), 100 * HOUR)).isEmpty();
    assertThat(ClockDoubts.of(at(15), 100 * HOUR).orElseThrow()).contains(successor);
  }

  @Test
  void a_scan_lists_one_backup_in_a_step_and_few_when_repeated() {
    var ids =
        LongStream.range(1, 20).mapToObj(day -> backup(2 * day, 24 * day, 24 * day + 1)).toList();
    var scan = new ForkScan(old.repository);
    do {
      assertThat(old.listings).hasSizeLessThan(2);
      old.listings.clear();
    } while (scan.step());
    var seen = new TreeSet<String>();
    for (var _ : ids) {
      old.listings.clear();
      scan = scan.again(ids.getLast());
      assertThat(scan.finish().problem()).isEmpty();
      assertThat(old.listings).hasSizeLessThan(5);
      seen.addAll(old.listings);
    }
    assertThat(seen).containsAll(ids);
  }

  @Test
  void a_reader_announces_nearly_all_objects() {
    var _ = backup(1, LongStream.range(1, 200).toArray());
    var point = at(200);
    assertThat(point.hasRecord(1, _ -> false)).isFalse();
    assertThat(old.unannounced).hasSizeLessThan(20);
  }

  private void become(long founding, long lineage, boolean adopts, String... known) {
    old.source =
        new SourceIdentity(
            new HistoryIds(founding, lineage, lineage, false), List.of(known), 0, List.of());
    old.adopts = adopts;
    OwnerClaims.of(old.repository, true).take(1, old.source);
  }

  private String doubt(long hour) {
    return BackupOrder.of(old.repository).doubt(hour * HOUR).orElse("");
  }

  @ParameterizedTest
  @ValueSource(strings = {"failover", "recovery", "restore", "single"})
  void a_new_history_follows_the_future_backups_of_its_predecessor(String event) {
    var ids = new ArrayList<>(List.of(backup(40, 5), backup(50, 98), backup(60, 99)));
    switch (event) {
      case "failover" -> become(4, 4, true);
      case "recovery" -> become(2, 4, false);
      case "restore" -> become(4, 4, false, ids.getLast());
      default -> become(2, 4, false, ids.get(1), ids.get(2));
    }
    long position = event.equals("recovery") ? 1_000_000_030 : 1;
    ids.add(backup(position, 10));
    old.adopts = false;
    ids.add(backup(position + 1, 11));
    assertThat(old.repository.select("")).isEqualTo(ids);
    assertThat(newest()).isEqualTo(ids.getLast());
    assertThat(doubt(12)).isEmpty();
    assertThat(expired(0, 200)).doesNotContain(ids.getLast());
  }

  @ParameterizedTest
  @CsvSource({"lease, 200", "owner, 200", "record, 200", "future, 20"})
  void an_order_by_contradicted_times_is_doubted_and_stops_pruning(String evidence, long hour) {
    old.continuous = !evidence.equals("record");
    var _ = backup(1, 5);
    become(2, 2, true);
    var future = backup(50, 99);
    become(evidence.equals("owner") ? 4 : 2, 2, true);
    var actual = backup(2, 10);
    if (evidence.equals("lease")) {
      old.schedule(actual);
    } else if (evidence.equals("record")) {
      SingleSaveCheck.noteRecorded(old.repository, future, List.of(future));
      SingleSaveCheck.noteRecorded(old.repository, actual, List.of(actual));
    }
    assertThat(doubt(hour)).contains(actual + " may be newer than " + future);
    assertThat(expired(0, hour)).isEmpty();
  }

  @Test
  void failovers_under_a_right_clock_raise_no_doubt() {
    var ids = new ArrayList<String>();
    for (int founding : List.of(2, 4, 2)) {
      become(founding, founding, true);
      ids.add(backup(9 - ids.size(), 10 + ids.size()));
      old.schedule(ids.getLast());
      assertThat(doubt(20)).isEmpty();
    }
    assertThat(expired(0, 20)).isEqualTo(ids.subList(0, 2));
  }

  @Test
  void a_restore_lists_nearly_all_backups_in_parallel_tasks() {
    LongStream.range(1, 100).forEach(day -> backup(2 * day, 24 * day, 24 * day + 1));
    assertThat(at(24 * 99 + 5).gap()).isPresent();
    assertThat(old.repository.gaps()).hasSize(98);
    assertThat(old.listings).hasSizeLessThan(10);
  }

  @Test
  void a_backup_from_before_all_its_predecessors_is_doubted_once_the_clock_returns() {
    var first = backup(1, 50, 51);
    var _ = backup(3, 10, 12);
    assertThat(ClockDoubts.of(at(11), 99 * HOUR)).isEmpty();
    var _ = backup(5, 53);
    assertThat(ClockDoubts.of(at(11), 99 * HOUR).orElseThrow()).contains(first);
  }

  @Test
  void an_abandoned_future_backup_does_not_fill_a_later_gap() {
    var _ = backup(1, 10, 99);
    var later = backup(5, 11, 12);
    assertThat(at(13).backup()).isEqualTo(later);
    assertThat(at(13).gap()).isPresent();
  }

  @ParameterizedTest
  @CsvSource({"0, 11, true", "0, 12, false", "1, 11, false"})
  void two_histories_at_one_time_are_a_fork_unless_only_a_wrong_clock_explains_them(
      long repositoryId, long startHour, boolean forked) {
    old.repositoryId = repositoryId;
    var _ = backup(1, 10, 12);
    old.source = new SourceIdentity(new HistoryIds(2, 4, 4, false), List.of(), 0, List.of());
    var _ = old.backup(1_000_000_030, startHour * HOUR - ClockDoubts.SKEW_MILLIS, 13 * HOUR);

    assertThat(BackupForks.of(old.repository).problem().isPresent()).isEqualTo(forked);
  }

  @ParameterizedTest
  @CsvSource({
    // continuous future backup, continuous successors, start of the last one, whether it expires
    "true, true, 14, true",
    "false, false, 14, true",
    "true, false, 14, false",
    "true, true, 100, false"
  })
  void a_future_backup_expires_only_after_an_equal_successor_and_under_a_plausible_clock(
      boolean continuous, boolean successors, long lastHour, boolean expires) {
    old.continuous = continuous;
    var future = backup(1, 99);
    old.continuous = successors;
    var expired = List.of(future, backup(5, 10), backup(6, 11));
    var _ = backup(8, 12);
    var _ = backup(9, lastHour);

    assertThat(expired(7, 20)).isEqualTo(expired.subList(expires ? 0 : 1, 3));
  }

  @ParameterizedTest
  @CsvSource({"14, '', true", "14, running, true", "14, other, false", "11, running, false"})
  void a_schedule_overtakes_an_adopting_single_backup_only_if_it_has_continued(
      long endHour, String lease, boolean overtakes) {
    var other = backup(40, 5);
    var running = backup(50, 10, endHour);
    old.continuous = false;
    old.adopts = true;
    var adopting = backup(1, 12);
    if (!lease.isEmpty()) {
      old.schedule(lease.equals("running") ? running : other);
    }

    assertThat(BackupOrder.of(old.repository).newest()).isEqualTo(overtakes ? running : adopting);
  }

  @Test
  void a_gap_is_joined_with_the_repeated_times_that_overlap_it() {
    old.gaps =
        List.of(
            new BackupIndex.Gap(9 * HOUR, 13 * HOUR, List.of(1L)),
            new BackupIndex.Gap(19 * HOUR, 22 * HOUR, List.of(1L)));
    var _ = backup(1, 8, 10, 20, 12, 21, 23);

    for (long hour : List.of(10, 15, 21)) {
      assertThat(at(hour).gap()).contains(BackupIndex.Gap.between(9 * HOUR, 22 * HOUR));
    }
  }
}
