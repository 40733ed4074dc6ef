package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.repository.ChainWriter;
import io.concordkv.backup.repository.GapCause;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.repository.ShardItems;
import io.concordkv.base.Bytes;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The drop of a replaced keyspace is a gap exactly if the backup needs a change that it lacks.
///
/// A restore replaces the keyspace `big` at 2 s. The backup is confirmed at 10 s, and sees the drop
/// of the old shard at 18 s. All keyspaces allow transactions.
final class ReplacedKeyspaceTest {
  private static final long OTHER = 1;
  private static final long OLD = 2;
  private static final long NEW = 3;
  private static final long SAVED = 5;
  private static final BackupIndex.Gap OF_DROP = new BackupIndex.Gap(10_000, 18_000, List.of(OLD));

  private final Repository repository = new ScheduledCluster(1, null).repository;
  private final TreeMap<Long, Long> cut = new TreeMap<>();
  private ChainWriter writer =
      ChainWriter.create(OwnerClaims.of(repository, false), 1000, true, List.of(), 1000);
  private long version;
  private long seenMillis;

  ReplacedKeyspaceTest() {
    catalog(1000, keyspace(OTHER, "other"), keyspace(OLD, "big"));
    base(OTHER, 1000, ShardPositions.NONE);
    base(OLD, 1000, ShardPositions.NONE);
    save(1000);
    replaced(2000);
    base(NEW, 2100, ShardPositions.NONE);
    save(2100);
  }

  private static ClusterCatalog.Keyspace keyspace(long shard, String name) {
    var shards = List.of(new ClusterCatalog.Shard(shard, Bytes.EMPTY, Bytes.EMPTY));
    return new ClusterCatalog.Keyspace((int) shard, name, true, Bytes.EMPTY, shards);
  }

  private static ShardPositions old(long position) {
    return new ShardPositions(new TreeMap<>(Map.of(OLD, position)));
  }

  private void catalog(long millis, ClusterCatalog.Keyspace... keyspaces) {
    writer.catalog(
        new ClusterCatalog(1, ++version, 1, List.of(keyspaces), SourceIdentity.UNKNOWN),
        seenMillis,
        millis);
    seenMillis = millis;
  }

  private void replaced(long millis) {
    catalog(
        millis, keyspace(OTHER, "other"), keyspace(OLD, "big~replaced-2"), keyspace(NEW, "big"));
  }

  private void append(long shard, long millis, JournalItem item) {
    writer.append(new ShardItems(shard, List.of(item)), millis);
    cut.put(shard, item.position());
  }

  private void base(long shard, long millis, ShardPositions needs) {
    append(shard, millis, new JournalItem.BasePiece(SAVED, 0, List.of(), Bytes.EMPTY));
    append(shard, millis, new JournalItem.BaseEnd(SAVED, millis, 1, 1, needs));
  }

  /// Appends a change that `other` has made at 12 s.
  private void change(long nowMillis, ShardPositions needs) {
    append(
        OTHER,
        nowMillis,
        new JournalItem.Change(6, 12_000, 2, needs, false, List.of(), List.of(), Bytes.EMPTY));
  }

  private void drop() {
    catalog(18_000, keyspace(OTHER, "other"), keyspace(NEW, "big"));
    append(OLD, 18_000, new JournalItem.Drop(18_000, ShardPositions.NONE));
  }

  private void save(long millis) {
    writer.commit(new ShardPositions(new TreeMap<>(cut)), millis);
    writer.confirm(millis, millis);
  }

  private void resume() {
    writer = ChainWriter.resume(OwnerClaims.of(repository, false), writer.id(), 1000, true);
    seenMillis = 0;
    replaced(9000);
  }

  private RestorePoint at(long millis) {
    save(20_000);
    return RestorePoint.at(repository, "", millis);
  }

  @Test
  void no_gap_is_left_if_the_backup_has_all_needed_changes() {
    save(10_000);
    change(12_100, old(SAVED));
    drop();
    var point = at(15_000);
    assertThat(point.gap()).isEmpty();
    assertThat(point.cut().of(OTHER)).isEqualTo(6);
    assertThat(point.catalog().shardIds()).containsExactly(OTHER, NEW);
  }

  @Test
  void a_resumed_backup_knows_the_saved_changes() {
    resume();
    save(10_000);
    change(12_100, old(SAVED));
    drop();
    assertThat(at(15_000).gap()).isEmpty();
  }

  @Test
  void a_base_after_the_drop_leaves_only_its_own_gap() {
    save(10_000);
    drop();
    catalog(19_000, keyspace(OTHER, "other"), keyspace(NEW, "big"), keyspace(4, "fresh"));
    base(4, 19_100, old(ShardPositions.DROPPED));
    assertThat(at(15_000).gap()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_missing_decision_is_a_gap(boolean readAfterDrop) {
    save(10_000);
    if (readAfterDrop) {
      drop();
      change(18_100, old(SAVED + 1));
    } else {
      change(12_100, old(SAVED + 1));
      drop();
    }
    var point = at(15_000);
    assertThat(point.cut().of(OTHER)).as("the change is not restored").isEqualTo(SAVED);
    assertThat(point.gap("other")).contains(OF_DROP);
    assertThat(writer.takeGapCauses())
        .filteredOn(cause -> cause.explains(OF_DROP))
        .map(GapCause::reason)
        .containsExactly(
            "the keyspace big was replaced, and dropped before its part of a transaction was saved");
  }

  @Test
  void an_outcome_from_a_third_party_is_a_gap() {
    save(10_000);
    drop();
    change(18_100, old(ShardPositions.DROPPED));
    assertThat(at(15_000).gap()).contains(OF_DROP);
  }

  @Test
  void a_drop_is_a_gap_unless_the_replacement_was_confirmed() {
    resume();
    drop();
    assertThat(at(15_000).gap()).contains(new BackupIndex.Gap(2100, 18_000, List.of(OLD)));
  }
}
