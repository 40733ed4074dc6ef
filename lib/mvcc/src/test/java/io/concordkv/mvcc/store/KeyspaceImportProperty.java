package io.concordkv.mvcc.store;

import static io.concordkv.mvcc.store.ModelledStore.ALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.ImportedVersion;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.RandomMutations;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A history that arrives from another store in portions of any size, also within a revision.
final class KeyspaceImportProperty {
  private static final long ENDED_TTL = 1;

  @Test
  void an_imported_history_equals_its_source_at_each_revision() {
    Gen.check(15, KeyspaceImportProperty::run);
  }

  private static void run(Gen gen) {
    var source = new ModelledStore();
    var draw = new RandomMutations(gen);
    for (int step = 0; step < 80; step++) {
      var mutation = draw.mutation(source.model.revision);
      if (!(mutation instanceof Mutation.Compact)) {
        source.apply(mutation);
      }
    }
    var versions = new ArrayList<ImportedVersion>();
    for (var revision : source.model.log) {
      int sub = 0;
      for (var event : revision.events()) {
        versions.add(new ImportedVersion(event.pair(), sub++, event.kind() == Event.Kind.DELETE));
      }
    }

    var copy = new ModelledStore();
    while (!versions.isEmpty()) {
      var portion = versions.subList(0, Math.min(versions.size(), gen.between(1, 5)));
      var batch = new WriteBatch();
      KeyspaceImport.append(copy.store, portion, ENDED_TTL, batch);
      copy.engine.write(batch);
      portion.clear();
    }

    assertThat(KeyspaceImport.RowRelations.check(copy.store, Long.MAX_VALUE).get()).isTrue();
    var used =
        source.store.leases().stream()
            .map(StoredLease::id)
            .filter(id -> !source.store.leaseKeys(id).isEmpty())
            .toList();
    for (var store : List.of(copy.store, copy.reopened())) {
      for (long revision = 0; revision <= source.model.revision; revision++) {
        source.assertRange(store, RangeQuery.of(ALL).at(revision));
      }
      assertThat(store.leases()).extracting(StoredLease::id).isEqualTo(used);
      used.forEach(id -> assertThat(store.leaseKeys(id)).isEqualTo(source.store.leaseKeys(id)));
    }
  }
}
