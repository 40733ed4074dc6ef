package io.concordkv.mvcc.store;

import static io.concordkv.mvcc.store.ModelledStore.ALL;
import static io.concordkv.mvcc.store.ModelledStore.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Rows that contradict each other are reported, and no other row is served in their place.
final class InconsistentRowsTest {
  private static final KeyspaceFormat FORMAT = new KeyspaceFormat(1, 1);

  private final ModelledStore data = new ModelledStore();

  /// Writes the keys `k2` to `k8`, each in the revision of its name, and `k4` again in 9.
  InconsistentRowsTest() {
    data.apply(new Mutation.GrantLease(1, 60));
    for (int number : List.of(2, 3, 4, 5, 6, 7, 8, 4)) {
      data.apply(put(Bytes.of("k" + number), Bytes.of("v" + data.store.revision()), 1));
    }
  }

  private boolean fits(WriteBatch change) {
    var engine = data.engine.copy();
    engine.write(change);
    return KeyspaceImport.RowRelations.check(
            new MvccStore(engine, MvccOptions.DEFAULT, false), Long.MAX_VALUE)
        .get();
  }

  private static WriteBatch meta(long revision) {
    return new WriteBatch()
        .put(FORMAT.metaKey(), FORMAT.meta(new KeyspaceFormat.Meta(revision, -1, -1, -1)));
  }

  @ParameterizedTest
  @CsvSource({"k2, 2, 9", "k4, 9, 9", "k8, 8, 9", "k4, 4, 8"})
  void a_read_of_a_missing_version_fails(String key, long missing, long revision) {
    var store = data.reopened();
    data.engine.write(new WriteBatch().delete(FORMAT.dataKey(Bytes.of(key), missing, 0)));

    assertThatThrownBy(() -> store.range(RangeQuery.of(ALL).at(revision)).run())
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining("key " + key);
    assertThat(data.engine.openViews()).isZero();
  }

  @Test
  void a_store_with_a_version_beyond_its_revision_does_not_open() {
    data.engine.write(meta(8));

    assertThatThrownBy(data::reopened)
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining("has revision 9");
  }

  @Test
  void foreign_rows_must_have_the_versions_of_their_history_and_the_leases_of_their_keys() {
    assertThat(fits(new WriteBatch().delete(FORMAT.historyKey(5, 0)))).isTrue();

    var version = FORMAT.version(KeyspaceFormat.Version.TOMBSTONE);
    assertThat(
            List.of(
                new WriteBatch().delete(FORMAT.dataKey(Bytes.of("k8"), 8, 0)),
                new WriteBatch().delete(FORMAT.leaseKey(1)),
                new WriteBatch().put(FORMAT.historyKey(5, 0), Bytes.of("k6")),
                new WriteBatch().put(FORMAT.dataKey(Bytes.of("k2"), 0, 0), version),
                new WriteBatch().put(FORMAT.dataKey(Bytes.of("k2"), 2, -2), version),
                meta(8)))
        .noneMatch(this::fits);
  }

  @ParameterizedTest
  @CsvSource({"0, -1", "9223372036854775807, -1", "5, 6", "5, -2"})
  void a_foreign_state_with_impossible_revisions_is_refused(long revision, long compactRevision) {
    var value = FORMAT.meta(new KeyspaceFormat.Meta(revision, compactRevision, -1, -1));

    assertThatThrownBy(() -> KeyspaceImport.RowRelations.checkRow(FORMAT.metaKey(), value))
        .isInstanceOf(CorruptionError.class);
  }

  @Test
  void a_store_serves_nothing_while_its_rows_are_replaced() {
    var reload = data.store.reload();
    assertThatThrownBy(() -> data.store.range(RangeQuery.of(ALL)))
        .hasMessageContaining("being replaced");

    reload.get().run();

    data.assertRange(data.store, RangeQuery.of(ALL));
  }
}
