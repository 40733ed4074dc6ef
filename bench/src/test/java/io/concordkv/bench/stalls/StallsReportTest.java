package io.concordkv.bench.stalls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

final class StallsReportTest {
  private static SteadyLatencies latencies(int maxMillis, int errors) {
    var nanos = new Histogram(3);
    for (int i = 0; i < 1000; i++) {
      nanos.recordValue(2_000_000);
    }
    nanos.recordValue(maxMillis * 1_000_000L);
    return SteadyLatencies.of(nanos, errors);
  }

  @Test
  void the_rows_of_an_operation_stand_together() {
    var report = new StallsReport();
    for (var system : new String[] {"ours", "etcd"}) {
      for (var operation : new String[] {"txn", "hash"}) {
        report.add(
            new StallsReport.Row(
                operation, system, 1.5, latencies(5, 0), latencies(70, 1), latencies(6, 2)));
      }
    }
    assertThat(report.table().lines().skip(2))
        .containsExactly(
            "| txn | ours | 1.5 | 2.0 | 2.0 | 70 | 5 | 6 | 3 | 2.0 | 2.0 |",
            "| txn | etcd | 1.5 | 2.0 | 2.0 | 70 | 5 | 6 | 3 | 2.0 | 2.0 |",
            "| hash | ours | 1.5 | 2.0 | 2.0 | 70 | 5 | 6 | 3 | 2.0 | 2.0 |",
            "| hash | etcd | 1.5 | 2.0 | 2.0 | 70 | 5 | 6 | 3 | 2.0 | 2.0 |");
  }

  @Test
  void operations_are_chosen_by_name() {
    assertThat(LongOperation.parse("")).contains(LongOperation.values());
    assertThat(LongOperation.parse("txn,hash"))
        .containsExactly(LongOperation.TRANSACTION, LongOperation.HASH);
    assertThatThrownBy(() -> LongOperation.parse("walk"))
        .hasMessageContaining("no operation walk, only range, du, txn");
  }
}
