package io.concordkv.backup;

import static io.concordkv.backup.WrittenChain.keyspace;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.ContentHash;
import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.ChainWriter;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The gaps, hashes and states that a reader finds in the indexes of a backup.
final class BackupHistoryTest {
  private static final List<String> NAMES = List.of("a", "b", "alone", "wide", "unknown");

  private final WrittenChain chain =
      new WrittenChain(
          keyspace("a", true, 1),
          keyspace("b", true, 2),
          keyspace("alone", false, 3),
          keyspace("wide", false, 4, 5));

  BackupHistoryTest() {
    LongStream.rangeClosed(1, 5).forEach(shard -> chain.append(shard, "p5.0 e5.1"));
    chain.commit();
  }

  private void commit(String items) {
    chain.append(1, items);
    chain.commit();
  }

  /// No catalog has the shard 0.
  @ParameterizedTest
  @CsvSource({"1, a b", "3, alone", "5, wide", "0, a b unknown"})
  void a_gap_concerns_its_keyspace_and_those_that_may_share_transactions_with_it(
      long shard, String concerned) {
    long from = chain.millis - 900;
    chain.writer.addGap(shard, from, from + 2);
    chain.commit();
    var point = chain.at(from + 1);
    assertThat(NAMES.stream().filter(name -> point.gap(name).isPresent()))
        .containsExactly(concerned.split(" ", -1));
    assertThat(chain.at(from).gap()).isEmpty();
    assertThat(chain.at(from + 2).gap()).isEmpty();
  }

  @Test
  void a_hash_counts_from_its_cut_until_the_next_base() {
    var first = new ContentHash(1, 5, 5, 0, 1, 0);
    var second = new ContentHash(1, 7, 7, 0, 2, 0);
    chain.writer.add(first);
    chain.writer.add(second);
    commit("c6");
    assertThat(chain.at(RestorePoint.LATEST).history().hash(1)).contains(first);
    commit("c7");
    assertThat(chain.at(RestorePoint.LATEST).history().hash(1)).contains(second);
    commit("p8.0 e8.1");
    assertThat(chain.at(RestorePoint.LATEST).history().hash(1)).isEmpty();
  }

  @Test
  void an_unreachable_object_counts_as_no_damage_and_gives_no_older_state() {
    commit("c6");
    long millis = chain.millis;
    commit("c7");
    commit("c8");
    var names = new ArrayList<>(chain.store.list(chain.id));
    names.addAll(chain.store.list("backups"));
    int failures = 0;
    for (var name : names) {
      chain.store.unreachable = name::equals;
      for (var expected : Map.of(millis - 1, 6L, millis, 7L, RestorePoint.LATEST, 8L).entrySet()) {
        try {
          assertThat(chain.at(expected.getKey()).cut().of(1))
              .as(name)
              .isEqualTo(expected.getValue());
        } catch (BackupException failed) {
          assertThat(failed.kind()).as(name).isEqualTo(BackupException.Kind.TARGET);
          failures++;
        }
      }
    }
    assertThat(failures).isGreaterThan(3 * chain.objects("index").size());
  }

  @Test
  void a_revision_is_not_searched_in_a_sharded_keyspace_or_past_a_damaged_index() {
    commit("c6");
    commit("c7");
    assertThatThrownBy(() -> RestorePoint.atRevision(chain.repository, "", "wide", 5))
        .hasMessageContaining("use --time");
    var last = chain.objects("index").getLast();
    chain.store.put(last, Bytes.of("damaged"));
    assertThatThrownBy(() -> RestorePoint.atRevision(chain.repository, "", "a", 7))
        .hasMessageContaining(last + " is damaged");
  }

  @Test
  void a_receipt_for_a_future_time_is_not_written() {
    long saved = chain.repository.summary(chain.id).savedMillis();
    chain.writer.confirm(chain.millis + Duration.ofDays(1).toMillis(), chain.millis);
    assertThat(chain.repository.summary(chain.id).savedMillis()).isEqualTo(saved);
  }

  @Test
  void a_new_feature_level_is_saved_although_the_keyspaces_are_the_same() {
    var keyspaces = chain.at(RestorePoint.LATEST).catalog().keyspaces();
    chain.writer.catalog(
        new ClusterCatalog(ModelCluster.ID, 1, 2, keyspaces, SourceIdentity.UNKNOWN));
    chain.commit();
    assertThat(chain.at(RestorePoint.LATEST).catalog().featureLevel()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"4, 2", "2, 4"})
  void a_backup_does_not_continue_with_another_founding_or_lineage(long founding, long lineage) {
    var own = new WrittenChain(keyspace("a", false, 1));
    var catalog =
        new ClusterCatalog(
            ModelCluster.ID, 1, 1, List.of(keyspace("a", false, 1)), SourceIdentity.UNKNOWN);
    own.writer =
        ChainWriter.create(OwnerClaims.of(own.repository, true), 1, true, List.of(), own.millis);
    own.writer.catalog(
        catalog.of(new SourceIdentity(new HistoryIds(2, 2, 2, false), List.of(), 0, List.of())));
    var other =
        new SourceIdentity(new HistoryIds(founding, lineage, 2, false), List.of(), 0, List.of());
    assertThatThrownBy(() -> own.writer.catalog(catalog.of(other)))
        .hasMessageContaining("was replaced");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void only_a_later_backup_of_all_keyspaces_lets_this_one_expire(boolean partial) {
    var catalog = chain.at(RestorePoint.LATEST).catalog();
    chain.writer =
        ChainWriter.create(
            OwnerClaims.of(chain.repository, false),
            1,
            false,
            partial ? List.of("left-out") : List.of(),
            chain.millis);
    chain.writer.catalog(catalog);
    LongStream.rangeClosed(1, 5).forEach(shard -> chain.append(shard, "p6.0 e6.1"));
    chain.commit();
    assertThat(new BackupPruner(chain.repository, Duration.ZERO, chain.millis).expired())
        .isEqualTo(partial ? List.of() : List.of(chain.id));
  }
}
