package io.concordkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class JoinedRecordsTest {
  /// Each record would get a group and a segment of its own.
  private static final WalOptions OPTIONS = new WalOptions(4096, 1, 2048, 1 << 20);

  private static final int RECORDS = 4;

  /// The numbers of records that survive a power cut, over all file operations of their sync.
  private static Set<Integer> survivors(boolean joinsThese) {
    var counts = new TreeSet<Integer>();
    boolean cut = true;
    for (int operation = 1; cut; operation++) {
      var simulation = new Simulation(operation).withoutFaultSites();
      var env = simulation.env("n");
      var wal = Wal.open(env, "wal", OPTIONS, _ -> {});
      wal.joinUntilSync();
      if (!joinsThese) {
        wal.sync(wal.end(), () -> {});
      }
      for (int i = 0; i < RECORDS; i++) {
        wal.append(new WalRecord(i, 1, Bytes.wrap(new byte[1500])));
      }
      simulation.disk("n").powerCutAtOperation(operation);
      wal.sync(wal.end(), () -> {});
      simulation.runFor(Duration.ofSeconds(1));
      cut = !env.alive();
      var found = new ArrayList<WalRecord>();
      Wal.open(simulation.env("n"), "wal", OPTIONS, found::add).close();
      counts.add(found.size());
    }
    return counts;
  }

  @Test
  void a_power_cut_keeps_all_joined_records_or_none() {
    assertThat(survivors(true)).containsExactly(0, RECORDS);
  }

  @Test
  void records_after_the_next_sync_have_their_own_groups() {
    assertThat(survivors(false)).contains(1, 2, 3);
  }
}
