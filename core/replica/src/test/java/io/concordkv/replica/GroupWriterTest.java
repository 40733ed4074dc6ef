package io.concordkv.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.replica.wire.LogRecord;
import io.concordkv.storage.wal.Wal;
import io.concordkv.storage.wal.WalOptions;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The records of a trim replace all earlier ones, whose segments are then deleted.
final class GroupWriterTest {
  private static final long GROUP = 7;
  private static final WalOptions OPTIONS =
      new WalOptions(16 << 10, Long.MAX_VALUE, 8 << 10, 1 << 20);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_trim_repeats_the_hard_state_and_the_suspicion(boolean suspect) {
    var simulation = new Simulation(1).withoutFaultSites();
    var env = simulation.env("n");
    var wal = Wal.open(env, "wal", OPTIONS, _ -> {});
    var founders = new ConfigurationEntry(Configuration.of(List.of(1L, 2L, 3L)), Bytes.EMPTY);
    var recovery = ReplicaRecovery.bootstrap(founders, suspect);
    var writer = new GroupWriter(env, wal, GROUP, recovery);
    writer.repair(recovery.repair());
    long trimStart = wal.end();

    writer.trim(recovery.start(), () -> {});
    simulation.runFor(Duration.ofSeconds(1));
    simulation.powerCut("n");

    var log = new GroupLog(GROUP);
    Wal.openAt(
        simulation.env("n"),
        "wal",
        OPTIONS,
        (record, end) -> {
          if (end > trimStart) {
            log.add(LogRecord.decode(record), end);
          }
        });
    log.complete();
    assertThat(log.start()).isEqualTo(recovery.start());
    assertThat(log.hardState()).isEqualTo(recovery.hardState());
    assertThat(log.suspect()).isEqualTo(suspect);
  }
}
