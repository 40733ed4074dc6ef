package io.concordkv.inspection.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.concordkv.edge.metrics.LatencyCounts;
import io.concordkv.proto.v1.Latency;
import io.concordkv.proto.v1.LoadSample;
import io.concordkv.proto.v1.MetricsRequest;
import io.concordkv.proto.v1.MetricsResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The samples of members over time, and their sum.
final class LoadHistoryTest {
  private static final long START = 1_800_000_000_000L;

  private static Latency latency(int count, long micros) {
    var counts = new LatencyCounts();
    for (int i = 0; i < count; i++) {
      counts.add(micros * 1000);
    }
    var none = new long[LatencyCounts.BUCKETS];
    return LatencyMessages.between(none, counts.addTo(none.clone()));
  }

  private static LoadHistory history(int seconds, Latency writes) {
    var history = new LoadHistory();
    for (int second = 1; second <= seconds; second++) {
      history.add(sample(second, writes));
    }
    return history;
  }

  private static LoadSample sample(int second, Latency writes) {
    return LoadSample.newBuilder()
        .setTimeMillis(START + second * 1000L)
        .setDurationMillis(1000)
        .setRequests(writes.getCount())
        .setWrites(writes)
        .setKeys(second)
        .build();
  }

  private static MetricsResponse part(LoadHistory history) {
    var samples = history.read(MetricsRequest.getDefaultInstance());
    return MetricsResponse.newBuilder().setStepSeconds(1).addMembers(samples).build();
  }

  @Test
  void a_percentile_is_exact_to_13_percent() {
    for (long micros = 16; micros < 60_000_000; micros += micros / 7) {
      assertThat(LatencyMessages.summary(latency(1, micros)).getP50Micros())
          .isCloseTo(micros, withinPercentage(13));
    }
  }

  @Test
  void a_long_window_has_longer_steps_and_only_complete_ones() {
    var history = history(6 * 3600 + 125, latency(2, 100));
    var all = history.read(MetricsRequest.newBuilder().setWindowSeconds(-1).build());
    assertThat(all.getSamplesList()).hasSize(360).allMatch(step -> step.getRequests() <= 120);
    var last = all.getSamples(359);
    assertThat(last.getWrites().getCount()).isEqualTo(120);
    assertThat(last.getKeys()).isEqualTo(6 * 3600 + 120);
    var next = MetricsRequest.newBuilder().setAfterMillis(last.getTimeMillis());
    assertThat(history.read(next.build()).getSamplesCount()).isEqualTo(5);
    assertThat(history.read(next.setWindowSeconds(3600).build()).getSamplesList()).isEmpty();
    assertThat(history.read(next.setAfterMillis(Long.MAX_VALUE).build()).getSamplesList())
        .isEmpty();
  }

  @Test
  void the_samples_continue_after_the_clock_was_set_back() {
    var history = history(100, latency(1, 100));
    history.add(sample(20, latency(1, 100)));
    assertThat(part(history).getMembers(0).getSamplesCount()).isEqualTo(20);
  }

  @Test
  void the_cluster_merges_histograms_and_waits_only_for_punctual_members() {
    var fast = part(history(10, latency(990, 100)));
    var slow = part(history(9, latency(20, 50_000)));
    var stalled = part(history(2, latency(0, 1)));
    var cluster = LoadSums.ofCluster(List.of(fast, slow, stalled)).getClusterList();
    assertThat(cluster).hasSize(9).allMatch(sum -> sum.getRequests() == 1010);
    var writes = cluster.getLast().getWrites();
    assertThat(writes.getP50Micros()).isCloseTo(100, withinPercentage(13));
    assertThat(writes.getP99Micros()).isCloseTo(50_000, withinPercentage(13));
    assertThat(writes.getBucketsList()).isEmpty();
  }
}
