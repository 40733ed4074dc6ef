package io.concordkv.embedded.map;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.testing.ConcurrentNavigableMapTestSuiteBuilder;
import com.google.common.collect.testing.TestStringSortedMapGenerator;
import com.google.common.collect.testing.features.CollectionFeature;
import com.google.common.collect.testing.features.CollectionSize;
import com.google.common.collect.testing.features.MapFeature;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.Transaction;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.testkit.Repetitions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import junit.framework.TestFailure;
import junit.framework.TestResult;
import junit.framework.TestSuite;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the suite of Guava's testlib for a `ConcurrentNavigableMap`, with all its views and
/// submaps. The suite is written for JUnit 3, so this class runs its cases itself.
@Tag("scaled")
final class MapContractTest {
  @TempDir Path directory;

  private static final class Maps extends TestStringSortedMapGenerator {
    private final ConcordDb db;
    private final List<Transaction> open = new ArrayList<>();
    private boolean inTransaction;
    private int names;

    Maps(ConcordDb db) {
      this.db = db;
    }

    @Override
    protected SortedMap<String, String> create(Map.Entry<String, String>[] entries) {
      var map = StoredMap.of(db, "map-" + names++, Codec.STRING, Codec.STRING);
      for (int i = 0; i < entries.length; i++) {
        // A transaction has the first entry in the store, and the others among its writes.
        (i > 0 && inTransaction ? map.in(begin(i == 1)) : map)
            .set(entries[i].getKey(), entries[i].getValue());
      }
      return inTransaction ? map.in(begin(entries.length < 2)) : map;
    }

    private Transaction begin(boolean fresh) {
      if (fresh) {
        open.add(db.begin(Isolation.SERIALIZABLE));
      }
      return open.getLast();
    }
  }

  @Test
  void a_map_meets_the_contract_alone_and_in_a_transaction() {
    var options =
        Options.DEFAULT
            .withEngine("redblack")
            .withDurability(Durability.interval(Duration.ofHours(1)));
    try (var db = ConcordDb.open(directory, options)) {
      var maps = new Maps(db);
      var cases = new ArrayList<junit.framework.Test>();
      collect(
          ConcurrentNavigableMapTestSuiteBuilder.using(maps)
              .named("StoredMap")
              .withFeatures(
                  MapFeature.GENERAL_PURPOSE,
                  CollectionFeature.SUPPORTS_ITERATOR_REMOVE,
                  CollectionFeature.KNOWN_ORDER,
                  Repetitions.of(CollectionSize.SEVERAL, CollectionSize.ANY))
              .createTestSuite(),
          cases);
      var result = new TestResult();
      int step = Repetitions.of(7, 1);
      for (int at = 0; at < cases.size(); at += step) {
        for (boolean inTransaction : List.of(false, true)) {
          maps.inTransaction = inTransaction;
          cases.get(at).run(result);
          maps.open.forEach(Transaction::close);
          maps.open.clear();
          // Reuse the names, because each new map syncs a file.
          db.deleteRange(KeyRange.ALL);
          maps.names = 0;
        }
      }
      System.out.println(result.runCount() + " cases");
      var failures = Collections.list(result.errors());
      failures.addAll(Collections.list(result.failures()));
      assertThat(failures.stream().map(TestFailure::toString).limit(20)).isEmpty();
      assertThat(result.runCount()).isGreaterThan(1_000);
    }
  }

  private static void collect(junit.framework.Test test, List<junit.framework.Test> cases) {
    if (test instanceof TestSuite suite) {
      Collections.list(suite.tests()).forEach(each -> collect(each, cases));
    } else {
      cases.add(test);
    }
  }
}
