package io.concordkv.storage.wal;

import static io.concordkv.storage.engine.EveryByte.DIRECTORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.storage.engine.EveryByte;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Changes every byte of a log with several segments and of its marker, one at a time: all records
/// are returned, or the log is refused.
@Tag("scaled")
final class WalEveryByteTest {
  private static final WalOptions OPTIONS = new WalOptions(16 << 10, Long.MAX_VALUE, 4096, 1 << 20);
  private static final int RECORDS = 300;

  @Test
  void a_changed_byte_of_a_log_is_refused_or_harmless() {
    var counts = EveryByte.change(new Written());
    assertThat(counts).containsKeys("seg", "acked");
    var segments = Objects.requireNonNull(counts.get("seg"));
    assertThat(segments.refused()).isGreaterThan(segments.changed() / 2);
    // The marker has two copies, and a log without one is still readable.
    assertThat(Objects.requireNonNull(counts.get("acked")).refused()).isZero();
  }

  private static final class Written implements EveryByte.Store {
    private final List<WalRecord> records = new ArrayList<>();

    @Override
    public void write(Simulation simulation, Env env) {
      var wal = Wal.open(env, DIRECTORY, OPTIONS, _ -> {});
      for (int i = 0; i < RECORDS; i++) {
        var record = new WalRecord(i, i % 5, Bytes.of((i + ".").repeat(i % 50)));
        records.add(record);
        long position = wal.append(record);
        if (i % 10 == 9) {
          var synced = new boolean[1];
          wal.sync(position, () -> synced[0] = true);
          assertThat(simulation.runUntil(() -> synced[0], Duration.ofSeconds(10))).isTrue();
        }
      }
      wal.close();
    }

    @Override
    public int questions() {
      return 1;
    }

    @Override
    public void open(Env env) {
      ask(env, 0);
    }

    @Override
    public void ask(Env env, int question) {
      var found = new ArrayList<WalRecord>();
      try (var wal = Wal.open(env, DIRECTORY, OPTIONS, found::add)) {
        if (wal.tail() == WalTail.LOST) {
          // The host receives the damage and decides.
          assertThat(found.equals(records.subList(0, found.size()))).as("a beginning").isTrue();
          throw new CorruptionError("acknowledged records are lost");
        }
        assertThat(found.equals(records)).as("all records are there").isTrue();
      }
    }
  }
}
