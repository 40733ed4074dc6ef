package io.concordkv.storage.engine.bplustree;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.real.RealEnv;
import io.concordkv.storage.KilledWriter;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import java.nio.file.Path;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The engine on a real file system; its process is killed while it writes.
@Tag("long")
final class BPlusTreeIT {
  private static final int KILLS = 6;
  private static final int CHECKPOINTS = 15;

  @TempDir Path directory;

  @Test
  void after_a_kill_exactly_the_durable_content_remains() throws Exception {
    long mark = 0;
    for (int kill = 0; kill < KILLS; kill++) {
      long durable =
          KilledWriter.run(BPlusTreeVictim.class, 0, CHECKPOINTS + 7 * kill, directory.toString());
      assertThat(durable).isGreaterThan(mark);
      mark = checkedMark();
      assertThat(mark).as("kill %d", kill).isGreaterThanOrEqualTo(durable);
    }
  }

  /// Checks that the remaining content matches its mark, and returns the mark.
  private long checkedMark() {
    try (var env =
        RealEnv.open(
            directory,
            "reader",
            failure -> {
              throw new AssertionError(failure);
            })) {
      try (var engine = BPlusTreeEngine.open(env, "engine", BPlusTreeVictim.options())) {
        var found = new TreeMap<Bytes, Bytes>();
        try (var cursor = engine.scan(KeyRange.ALL, Order.ASCENDING)) {
          while (cursor.next()) {
            found.put(cursor.key(), cursor.value());
          }
        }
        assertThat(found).isEqualTo(BPlusTreeVictim.contentAt(engine.mark()));
        assertThat(engine.validate()).isPositive();
        return engine.mark();
      }
    }
  }
}
