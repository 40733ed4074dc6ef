package io.concordkv.storage.engine;

import static io.concordkv.storage.engine.EveryByte.DIRECTORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Changes every byte of engines of about 1 MiB, one at a time: each read is exact or refused.
@Tag("scaled")
@Tag("heavy")
final class EveryByteTest {
  private static final int KEYS = 1200;
  private static final int TABLES = 6;

  @Test
  void a_changed_byte_of_any_file_of_lsm_is_refused_or_harmless() {
    var settings =
        Map.of("level0-tables", "64", "separate-values-from", "4000", "block-cache-bytes", "0");
    var counts = EveryByte.change(new Written("lsm", settings));
    assertThat(counts).containsOnlyKeys("sst", "values", "manifest", "CURRENT");
    counts.forEach((kind, count) -> {
      // The checksum of a manifest edit is not needed once another edit follows.
      int harmless = kind.equals("manifest") ? count.changed() / 10 + 1 : 0;
      assertThat(count.refused()).as(kind).isBetween(count.changed() - harmless, count.changed());
    });
  }

  @Test
  void a_changed_byte_of_the_file_of_bplustree_is_refused_or_harmless() {
    var counts = EveryByte.change(new Written("bplustree", Map.of("cache-bytes", "0")));
    assertThat(counts).hasSize(1);
    // The header has several copies, and a page may not fill its last unit.
    var count = counts.values().iterator().next();
    assertThat(count.refused()).isGreaterThan(count.changed() / 2);
  }

  /// An engine with values of all sizes and deleted ranges.
  static final class Written implements EveryByte.Store {
    private final String name;
    private final Map<String, String> settings;
    private final TreeMap<Bytes, Bytes> content = new TreeMap<>();
    private final List<Bytes> keys = new ArrayList<>();

    Written(String name, Map<String, String> settings) {
      this.name = name;
      this.settings = settings;
    }

    private Engine opened(Env env) {
      return Engines.installed().open(env, name, DIRECTORY, settings);
    }

    @Override
    public void write(Simulation simulation, Env env) {
      var engine = opened(env);
      var noise = new SplittableRandom(1); // which no compression makes smaller
      for (int i = 1; i <= KEYS; i++) {
        var key = key(i * 7 % KEYS);
        var value = new byte[i % 50 == 0 ? 5000 : i % 1400];
        noise.nextBytes(value);
        content.put(key, Bytes.wrap(value));
        engine.write(new WriteBatch().put(key, Bytes.wrap(value)).mark(i));
        if (i % (KEYS / TABLES) == 0) {
          var range = new KeyRange(key(i / 2), key(i / 2 + 5));
          content.keySet().removeIf(range::contains);
          engine.deleteRange(range);
          engine.sync();
        }
      }
      assertThat(engine.sizes().disk()).isBetween(700_000L, 2_000_000L);
      engine.close();
      keys.addAll(content.keySet());
    }

    private static Bytes key(int i) {
      return Bytes.of("key-%05d".formatted(i));
    }

    @Override
    public int questions() {
      return 1 + keys.size() + 1;
    }

    @Override
    public void open(Env env) {
      opened(env).close();
    }

    @Override
    public void ask(Env env, int question) {
      try (var engine = opened(env)) {
        if (question == 0) {
          readAll(engine);
        } else if (question <= keys.size()) {
          read(engine, keys.get(question - 1));
        } else {
          scrub(engine);
        }
      }
    }

    private void read(Engine engine, Bytes key) {
      assertThat(engine.get(key)).isEqualTo(content.get(key));
    }

    private void readAll(Engine engine) {
      assertThat(engine.mark()).isEqualTo(KEYS);
      var found = new TreeMap<Bytes, Bytes>();
      try (var cursor = engine.scan(KeyRange.ALL, Order.ASCENDING)) {
        while (cursor.next()) {
          found.put(cursor.key(), cursor.value());
        }
      }
      assertThat(found.equals(content)).as("everything is exact").isTrue();
    }

    /// Reads the parts that no lookup of a key needs.
    private static void scrub(Engine engine) {
      for (long file : engine.files()) {
        try (var scrub = Objects.requireNonNull(engine.scrub(file))) {
          while (scrub.step(1 << 20) > 0) {
            // To the end.
          }
        }
      }
    }
  }
}
