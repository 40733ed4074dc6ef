package io.concordkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.real.RealEnv;
import io.concordkv.storage.KilledWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The log on a real file system; its process is killed while it writes.
final class WalIT {
  private static final int KILLS = 6;
  private static final int ACKNOWLEDGEMENTS = 40;

  @TempDir Path directory;

  @Test
  void acknowledged_records_survive_a_kill_in_order() throws Exception {
    long next = 1;
    for (int kill = 0; kill < KILLS; kill++) {
      long acknowledged =
          KilledWriter.run(
              WalVictim.class,
              next - 1,
              ACKNOWLEDGEMENTS * (kill + 1),
              directory.toString(),
              Long.toString(next));
      var numbers = read();
      assertThat(numbers).as("kill %d", kill).hasSizeGreaterThanOrEqualTo((int) acknowledged);
      for (int i = 0; i < numbers.size(); i++) {
        assertThat(numbers.get(i)).isEqualTo(i + 1L);
      }
      next = numbers.size() + 1L;
    }
    assertThat(next).isGreaterThan((long) KILLS * ACKNOWLEDGEMENTS);
  }

  private List<Long> read() {
    var numbers = new ArrayList<Long>();
    try (var env =
        RealEnv.open(
            directory,
            "reader",
            failure -> {
              throw new AssertionError(failure);
            })) {
      try (var wal =
          Wal.open(
              env,
              "wal",
              WalVictim.options(),
              record -> numbers.add(new ByteReader(record.payload()).u64()))) {
        assertThat(wal.tail()).isNotEqualTo(WalTail.LOST);
      }
    }
    return numbers;
  }
}
