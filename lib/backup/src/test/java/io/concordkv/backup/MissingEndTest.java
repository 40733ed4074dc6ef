package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.ChainWriter;
import io.concordkv.backup.repository.NewestBackup;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.repository.ShardItems;
import io.concordkv.backup.repository.SingleSaveCheck;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.RestoreProof;
import io.concordkv.backup.schedule.TargetEvidence;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.base.Bytes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// A backup whose end is lost, or is missing in the listings of its target.
final class MissingEndTest {
  private static final long DAY = Duration.ofDays(1).toMillis();

  private final ScheduledCluster world = scheduled(300, 0);

  private static ScheduledCluster scheduled(long uploadMillis, long delayMillis) {
    var world = new ScheduledCluster(1, null);
    world.listings.delayMillis = delayMillis;
    world.cluster.ids = new HistoryIds(1, 2, 3, false);
    world.schedule = new BackupSchedule("test", DAY, DAY, uploadMillis, 1, 0, false);
    write(world, 2000);
    return world;
  }

  /// Writes for a while, and lets the schedule upload it all.
  private static void write(ScheduledCluster world, int millis) {
    world.run(millis, () -> world.cluster.put(1));
    world.run(1000, () -> {});
  }

  private ShardPositions present() {
    return world.cluster.at(world.cluster.now());
  }

  private List<String> names(String part) {
    return world.store.list(world.state.current()).stream()
        .filter(name -> name.contains(part))
        .toList();
  }

  private void requireFailure(String... texts) {
    assertThatThrownBy(world::verify).hasMessageContainingAll(texts);
    assertThatThrownBy(() -> world.at(RestorePoint.LATEST)).hasMessageContainingAll(texts);
  }

  @Test
  void a_listing_that_is_cut_anywhere_gives_all_data_or_an_error() {
    world.changeLeader(0);
    write(world, 1000);
    int untilReceipts = names("/").size() - names("/saved-").size();
    for (int count = 1; count <= untilReceipts; count++) {
      world.listings.cutAt(count);
      requireFailure("lacks its end", "listing");
    }
    world.listings.cutAt(untilReceipts + 1);
    assertThat(world.at(RestorePoint.LATEST).cut()).isEqualTo(present());
  }

  @Test
  void the_error_names_an_unlisted_object_and_a_time_that_has_all_data_of_one_writer() {
    world.listings.cutAt(1);
    assertThatThrownBy(() -> world.at(RestorePoint.LATEST))
        .hasMessageContaining(names("/index-").getLast())
        .satisfies(error -> {
          var time = Instant.parse(String.valueOf(error.getMessage()).split("--time=", 2)[1]);
          assertThat(world.at(time.toEpochMilli()).cut()).isEqualTo(present());
        });
  }

  @Test
  void a_backup_without_its_receipts_and_last_indexes_is_not_whole() {
    names("/saved-").forEach(world.store::delete);
    requireFailure("lacks its end", "/saved-*");
    for (var index : names("/index-").reversed()) {
      world.store.delete(index);
      requireFailure("lacks its end");
    }
    world.store.delete("WRITER");
    requireFailure("lacks its end", names("/data-").getLast());
    int indexed = world.repository.first(world.state.current()).data().size();
    names("/data-").stream().skip(indexed + 1).forEach(world.store::delete);
    requireFailure("lacks its end", names("/data-").getLast());
  }

  @Test
  void the_receipts_or_the_lease_prove_an_end_when_no_later_object_is_left() {
    var first = world.repository.first(world.state.current()).data().getLast().name();
    names("/saved-").forEach(world.store::delete);
    var lease = world.store.get("WRITER", 0, 1000);
    world.store.delete("WRITER");
    requireFailure("lacks its end");
    world.store.put("WRITER", lease);
    names("/").stream().filter(name -> name.compareTo(first) > 0).forEach(world.store::delete);
    requireFailure("lacks its end");
    world.store.delete("WRITER");
    world.verify();
  }

  @Test
  void later_data_reveals_a_lost_end_behind_old_receipts_but_an_unfinished_upload_does_not() {
    for (boolean newLeader : List.of(false, true)) {
      var each = scheduled(300, 0);
      var id = each.state.current();
      var old = new TreeMap<String, Bytes>();
      each.store.list(id).forEach(name -> old.put(name, each.store.get(name, 0, 1 << 20)));
      if (newLeader) {
        each.changeLeader(0);
      }
      write(each, 1000);
      var later = new ArrayList<>(each.store.list(id));
      later.removeAll(old.keySet());
      var data = later.stream().filter(name -> name.contains("/data-")).toList();
      old.forEach(each.store::put);
      var raced = Stream.concat(old.keySet().stream(), data.stream()).sorted().toList();
      var first = new AtomicBoolean(true);
      each.listings.fault =
          names -> names.contains(data.getFirst()) && first.getAndSet(false) ? raced : names;
      each.verify();

      later.stream().filter(name -> !data.contains(name)).forEach(each.store::delete);
      assertThatThrownBy(each::verify).hasMessageContainingAll(data.getFirst(), data.getLast());
      assertThatThrownBy(() -> each.at(RestorePoint.LATEST)).hasMessageContaining("lacks its end");

      data.stream().skip(1).forEach(each.store::delete);
      each.verify();
    }
  }

  /// A backup with several data objects in its first index, and no receipt yet.
  private ChainWriter unconfirmed(int objectBytes) {
    var writer =
        ChainWriter.create(
            OwnerClaims.of(world.repository, false),
            objectBytes,
            false,
            List.of(),
            world.cluster.now());
    var first = world.repository.first(world.state.current());
    first.catalogs().forEach(each -> writer.catalog(each.of(world.cluster.identity())));
    first.data().stream()
        .flatMap(data -> world.repository.read(data).stream())
        .forEach(items -> writer.append(items, world.cluster.now()));
    writer.commit(first.cut(), world.cluster.now());
    return writer;
  }

  @Test
  void a_backup_before_its_first_receipt_is_whole_unless_other_objects_disagree() {
    var id = unconfirmed(1).id();
    world.verify();
    world.listings.fault =
        names -> names.stream().anyMatch(name -> name.startsWith(id)) ? names.subList(0, 1) : names;
    assertThatThrownBy(world::verify).hasMessageContainingAll("listing", id + "/data-");
    world.listings.cutAt(Integer.MAX_VALUE);
    SingleSaveCheck.noteRecorded(world.repository, id, List.of(id));
    assertThatThrownBy(world::verify).hasMessageContaining(id + "/saved-*");
    var records = world.store.get(id + "/recorded", 0, 1000);
    world.store.delete(id + "/recorded");
    assertThatThrownBy(world::verify).hasMessageContaining(id + "/saved-*");
    var later = world.state.current();
    SingleSaveCheck.noteRecorded(world.repository, later, List.of(id, later));
    assertThatThrownBy(world::verify).hasMessageContaining(id + "/saved-*");
    world.store.delete("RECORDED");
    world.verify();
    world.store.put(id + "/recorded", records);
    assertThatThrownBy(world::verify).hasMessageContaining(id + "/saved-*");
  }

  @Test
  void full_objects_of_an_interrupted_upload_are_no_sign_of_a_lost_index() {
    var writer = unconfirmed(Repository.LEAST_OBJECT_BYTES);
    var piece = world.repository.read(writer.index().data().getFirst()).getFirst();
    while (world.store.list(writer.id()).size() < 4) {
      var many = Collections.nCopies(1000, piece.items().getFirst());
      writer.append(new ShardItems(piece.shard(), many), world.cluster.now());
    }
    world.verify();
  }

  @Test
  void objects_that_a_writer_adds_during_a_read_are_no_sign_of_a_missing_end() {
    var before = names("/");
    world.changeLeader(0);
    write(world, 1000);
    var withLaterData =
        Stream.of(
                before.stream().filter(name -> !name.contains("/saved-")), names("/data-").stream())
            .flatMap(each -> each)
            .distinct()
            .sorted()
            .toList();
    for (var raced : List.of(before, withLaterData)) {
      var first = new AtomicBoolean(true);
      world.listings.fault =
          names -> names.contains(before.getFirst()) && first.getAndSet(false) ? raced : names;
      assertThat(world.repository.summary(world.state.current()).last().cut()).isEqualTo(present());
    }
    var first = new AtomicBoolean(true);
    world.listings.fault =
        names ->
            names.contains("backups/" + world.state.current()) && first.getAndSet(false)
                ? List.of()
                : names;
    assertThat(NewestBackup.problem(world.repository, RestorePoint.LATEST)).isEmpty();
  }

  @Test
  void a_lost_last_index_of_a_schedule_without_uploads_causes_a_new_backup() {
    var each = scheduled(0, 0);
    var id = each.state.current();
    each.store.list(id).stream()
        .filter(name -> !name.contains("/data-"))
        .forEach(each.store::delete);
    each.run(4000, () -> {});
    assertThat(each.state.current()).isNotEmpty().isNotEqualTo(id);
  }

  @Test
  void a_new_backup_that_is_damaged_before_it_counts_is_started_again() {
    var each = scheduled(300, 5000);
    var id = each.store.list("backups").getFirst();
    each.store.delete(id);
    each.run(12_000, () -> {});
    assertThat(each.state.error()).isEmpty();
    assertThat(each.state.current()).isNotEmpty();
  }

  @Test
  void a_reader_finds_the_indexes_that_a_delayed_listing_lacks() {
    world.listings.delayMillis = 5000;
    world.run(5000, () -> {});
    write(world, 3000);
    assertThat(world.state.error()).isEmpty();
    assertThat(world.at(RestorePoint.LATEST).cut()).isEqualTo(present());
    world.verify();

    world.listings.delayMillis = 0;
    write(world, 1000);
    assertThat(names("/saved-")).hasSize(2);
  }

  @Test
  void a_frozen_listing_is_reported() {
    var frozen = names("/");
    world.changeLeader(0);
    write(world, 1000);
    world.listings.fault = names -> names.contains(frozen.getFirst()) ? frozen : names;
    requireFailure("outdated", frozen.getLast());
  }

  @Test
  void a_schedule_counts_a_backup_only_when_readers_find_it() {
    for (long uploadMillis : List.of(300L, 0L)) {
      var each = scheduled(uploadMillis, 20_000);
      each.run(10_000, () -> {});
      assertThat(each.state.savedMillis()).isZero();
      assertThat(each.state.error()).contains("listing");
      each.run(12_000, () -> {});
      assertThat(each.state.error()).isEmpty();
      assertThat(each.repository.backups()).containsExactly(each.state.current());
      assertThat(each.at(RestorePoint.LATEST).cut()).isEqualTo(each.cluster.at(each.cluster.now()));
    }
  }

  @Test
  void a_schedule_fails_and_keeps_uploading_while_readers_miss_its_end() {
    var id = world.state.current();
    world.listings.cutAt(3);
    long cutMillis = world.cluster.now();
    write(world, 2000);
    assertThat(world.state.error()).contains("lacks its end", "listing");
    assertThat(world.state.savedMillis()).isLessThanOrEqualTo(cutMillis);

    world.listings.cutAt(Integer.MAX_VALUE);
    world.run(1000, () -> {});
    assertThat(world.state.error()).isEmpty();
    assertThat(world.repository.backups()).containsExactly(id);
    assertThat(world.at(RestorePoint.LATEST).cut()).isEqualTo(present());
  }

  @Test
  void a_schedule_reports_the_uploads_of_a_new_leader_that_readers_cannot_find() {
    world.listings.delayMillis = 10_000;
    world.run(10_000, () -> {});
    world.changeLeader(0);
    write(world, 2000);
    assertThat(world.state.error()).contains("listing", "/index-");
    world.run(10_000, () -> {});
    assertThat(world.state.error()).isEmpty();
  }

  @Test
  void a_schedule_without_uploads_reports_a_lost_end_and_later_replaces_the_backup() {
    var each = scheduled(0, 0);
    var id = each.state.current();
    each.run(6000, () -> {});
    each.store.list(id).stream()
        .filter(name -> name.contains("/saved-"))
        .forEach(each.store::delete);
    each.run(3000, () -> {});
    assertThat(each.state.error()).contains("lacks its end");
    each.simulation.clock("leader").jumpWall(Duration.ofMinutes(10));
    each.run(125_000, () -> {});
    assertThat(each.state.error()).isEmpty();
    assertThat(each.state.current()).isNotEqualTo(id);
  }

  @Test
  void only_a_lasting_fault_of_the_listing_causes_a_full_backup() {
    for (long uploadMillis : List.of(300L, 0L)) {
      var each = scheduled(uploadMillis, 0);
      var id = each.state.current();
      each.simulation.clock("leader").jumpWall(Duration.ofMinutes(10));
      each.run(3000, () -> {});
      each.prover =
          (_, backup, reply) -> reply.done(new RestoreProof(each.cluster.now(), backup, 9, 4, 4));
      each.schedule = new BackupSchedule("test", DAY, DAY, uploadMillis, 1, 20_000, false);
      UnaryOperator<List<String>> cut =
          names -> names.stream().filter(name -> !name.startsWith(id + "/saved-")).toList();
      for (int i = 0; i < 3; i++) {
        each.listings.fault = cut;
        each.run(60_000, () -> {});
        assertThat(each.state.error()).contains("listing");
        each.listings.fault = names -> names;
        each.run(15_000, () -> {});
        assertThat(each.state.error()).isEmpty();
      }
      assertThat(each.repository.backups()).containsExactly(id);
      each.listings.fault = cut;
      each.run(150_000, () -> {});
      assertThat(each.state.current()).isNotEqualTo(id);
    }
  }

  @Test
  void a_target_that_loses_each_new_backup_gets_ever_fewer_attempts() {
    var each = scheduled(300, 5000);
    var attempts = new TreeSet<String>();
    for (int second = 0; second < 300; second++) {
      for (var first : each.store.list("backups")) {
        attempts.add(first);
        each.store.delete(first);
      }
      each.run(1000, () -> {});
    }
    assertThat(attempts).hasSizeBetween(3, 10);
    assertThat(each.state.error()).isNotEmpty();

    each.schedule = new BackupSchedule("test", DAY, DAY, 300, 2, 0, false);
    each.run(12_000, () -> {});
    assertThat(each.state.error()).as("a request does not wait").isEmpty();
  }

  @Test
  void a_schedule_reports_a_target_that_delays_its_requests() {
    world.listings.delay = "the target answers 503";
    world.run(500, () -> {});
    assertThat(world.state.error()).isEqualTo("the target answers 503");
    world.listings.delay = "";
    world.run(500, () -> {});
    assertThat(world.state.error()).isEmpty();
  }

  @Test
  void an_unlisted_or_headless_newest_backup_is_not_replaced_by_an_older_one() {
    var older = world.state.current();
    long before = world.cluster.now() - 500;
    world.schedule = new BackupSchedule("test", DAY, DAY, 300, 2, 0, false);
    write(world, 3000);
    var newest = world.state.current();
    world.listings.fault =
        names -> names.stream().filter(name -> !name.endsWith("/" + newest)).toList();
    assertThatThrownBy(() -> world.at(RestorePoint.LATEST))
        .hasMessageContainingAll("listing", newest, "--backup");
    assertThatThrownBy(() -> RestorePoint.atRevision(world.repository, "", "k2", 1))
        .hasMessageContaining(newest);
    assertThat(RestorePoint.at(world.repository, newest, RestorePoint.LATEST).cut())
        .isEqualTo(present());
    world.run(6000, () -> {});
    assertThat(world.state.error()).contains("listing", newest);

    world.listings.cutAt(Integer.MAX_VALUE);
    world.store.delete("backups/" + newest);
    assertThatThrownBy(() -> world.at(RestorePoint.LATEST))
        .hasMessageContaining("lacks the object backups/" + newest);
    assertThat(world.at(before).backup()).isEqualTo(older);
  }

  @Test
  void pruning_deletes_all_objects_behind_a_cut_listing() {
    var old = world.state.current();
    world.schedule = new BackupSchedule("test", DAY, DAY, 300, 2, 0, false);
    write(world, 3000);
    world.listings.fault =
        names ->
            names.stream().anyMatch(name -> name.startsWith(old)) ? names.subList(0, 1) : names;
    var pruner = new BackupPruner(world.repository, Duration.ZERO, world.cluster.now());
    while (pruner.step()) {
      assertThat(world.store.list(old).isEmpty() || world.store.list("started").size() == 2)
          .isTrue();
    }
    assertThat(pruner.deleted()).containsExactly(old);
    assertThat(world.store.list(old)).isEmpty();
  }

  @Test
  void a_proof_that_compared_no_shard_has_not_passed() {
    world.prover = (_, id, reply) -> reply.done(new RestoreProof(world.cluster.now(), id, 9, 4, 0));
    world.schedule = new BackupSchedule("test", DAY, DAY, 300, 1, DAY, false);
    world.run(1000, () -> {});
    assertThat(world.state.error()).contains("trial restore", "compared no shard");
    assertThat(world.state.evidence().proof()).isEqualTo(RestoreProof.NONE);
  }

  @Test
  void a_stored_proof_that_compared_no_shard_is_not_reported() {
    var old = world.state;
    var proof = new RestoreProof(world.cluster.now(), old.current(), 9, 4, 0);
    var evidence = old.evidence();
    world.state =
        new TargetState(
            old.location(),
            false,
            old.current(),
            old.count(),
            old.startedMillis(),
            old.requestedMillis(),
            old.savedMillis(),
            -1,
            "",
            old.backups(),
            new TargetEvidence(evidence.repository(), evidence.history(), List.of(), proof));
    world.changeLeader(0);
    assertThat(world.state.evidence().proof()).isEqualTo(RestoreProof.NONE);
  }

  @Test
  void a_writer_notices_that_its_first_receipt_is_not_listed() {
    var writer = unconfirmed(1000);
    world.listings.fault =
        names -> names.stream().filter(name -> !name.contains("/saved-")).toList();
    writer.confirm(world.cluster.now(), world.cluster.now());
    assertThat(writer.doubt()).isEmpty();
    writer.confirm(world.cluster.now(), world.cluster.now());
    assertThat(writer.doubt()).contains("listing", writer.id() + "/saved-");
  }

  @Test
  void a_proof_waits_until_a_reader_finds_all_uploads() {
    world.listings.delayMillis = 10_000;
    world.run(10_000, () -> {});
    world.changeLeader(0);
    write(world, 2000);
    var proven = new ArrayList<ShardPositions>();
    world.prover =
        (_, id, reply) -> {
          proven.add(world.at(RestorePoint.LATEST).cut());
          reply.done(new RestoreProof(world.cluster.now(), id, 9, 4, 4));
        };
    world.schedule = new BackupSchedule("test", DAY, DAY, 300, 1, DAY, false);
    world.run(25_000, () -> {});
    assertThat(proven).containsExactly(present());
    assertThat(world.state.error()).isEmpty();
  }
}
