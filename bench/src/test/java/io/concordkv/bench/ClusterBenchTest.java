package io.concordkv.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.bench.process.LoopThread;
import io.concordkv.bench.process.ScrapedMetrics;
import io.concordkv.bench.process.ServerCpu;
import io.concordkv.bench.report.BenchReport;
import io.concordkv.bench.report.LoadFigures;
import io.concordkv.bench.report.LoadFigures.Cost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterBenchTest {
  @Test
  void processor_time_is_read_behind_a_name_with_spaces_and_parentheses() {
    var stat = "42 (a b) c) S 1 42 42 0 -1 4194560 100 0 0 0 250 50 7 9 20 0 3 0 100 200 300";
    assertThat(ServerCpu.parse(stat)).isEqualTo(3_000_000);
  }

  @Test
  void processor_time_is_given_for_each_operation() {
    var nanos = new Histogram(3);
    for (int i = 0; i < 1000; i++) {
      nanos.recordValue(2_000_000);
    }
    var cost = new Cost(Cost.each(250_000, 1000), Cost.each(5, 0), false, Double.NaN);
    var figures = LoadFigures.of(nanos, 500_000_000, cost, 0);
    assertThat(figures.opsPerSecond()).isEqualTo(2000);
    assertThat(figures.p50Millis()).isBetween(1.99, 2.01);
    assertThat(BenchReport.json(new BenchReport.Cell("ours", "put", 10), 1, figures))
        .contains("\"server_cpu_us_per_op\":250.00,\"loop_cpu_us_per_op\":null,");
  }

  @Test
  void the_tables_show_medians_and_ratios() {
    var report = new BenchReport();
    for (double ops : List.of(100.0, 300.0, 1000.0)) {
      report.add(
          new BenchReport.Cell("ours", "put", 10),
          new LoadFigures(ops, 1, 2, new Cost(50, 20, true, 7000), 9, 0));
      report.add(
          new BenchReport.Cell("etcd", "put", 10),
          new LoadFigures(200, 1, 2, new Cost(200, Double.NaN, false, 14_000), 9, 1));
    }
    assertThat(report.table(List.of("ours", "etcd")).lines())
        .contains("| put | 10 | ours | 300 | 1.00 | 2.00 | 50.0 |  |  | 0 |")
        .contains("| put | 10 | etcd | 200 | 1.00 | 2.00 | 200.0 | 1.50 | 0.25 | 3 |");
    assertThat(report.costTable(List.of("ours", "etcd")))
        .contains("| put | 10 | ours | 20.0 * | 7,000 |  |  |")
        .contains("| put | 10 | etcd |  | 14,000 |  | 0.50 |")
        .contains("* This thread also serves the client connections");
  }

  @Test
  void the_loop_is_the_thread_of_the_node_or_else_that_of_the_connections(@TempDir Path process)
      throws IOException {
    thread(process, 1, "n0-log");
    assertThat(LoopThread.find(process, "n0")).isEmpty();
    var connections = thread(process, 2, "concord-io-1-1");
    assertThat(LoopThread.find(process, "n0")).contains(new LoopThread(connections, true));
    var own = new LoopThread(thread(process, 3, "n0"), false);
    assertThat(LoopThread.find(process, "n0")).contains(own);
    assertThat(own.micros()).isEqualTo(3);
  }

  private static Path thread(Path process, int id, String name) throws IOException {
    var thread = Files.createDirectories(process.resolve("task/" + id));
    Files.writeString(thread.resolve("comm"), name + "\n");
    Files.writeString(thread.resolve("schedstat"), id + "000 77 5\n");
    return thread;
  }

  @Test
  void the_metrics_of_both_systems_are_read() {
    assertThat(
            ScrapedMetrics.parse(
                "etcd_server_is_leader 1\nprocess_cpu_seconds_total 2.5\ngo_memstats_alloc_bytes_total 1e+06\n"))
        .isEqualTo(new ScrapedMetrics(true, 2.5, 1e6));
    assertThat(ScrapedMetrics.parse("concord_heap_allocated_bytes_total 7\n"))
        .isEqualTo(new ScrapedMetrics(false, Double.NaN, 7));
  }

  @Test
  void the_cost_of_reading_the_metrics_is_not_that_of_the_load() {
    var readings =
        new LoadMeasurement.Readings(
            List.of(new ScrapedMetrics(true, 1, 100)),
            List.of(new ScrapedMetrics(true, 1, 130)),
            List.of(new ScrapedMetrics(true, 1, 660)));
    assertThat(readings.growth(ScrapedMetrics::allocatedBytes)).isEqualTo(500);
  }

  @Test
  void existing_clusters_get_no_step_or_workload_that_would_outlast_the_run() {
    var settings = existing("BENCH_ETCD_ENDPOINTS", "https://a:1,https://b:2");
    assertThat(settings.existing())
        .extracting(ExistingCluster.Address::name)
        .containsExactly("concordkv", "etcd");
    assertThat(settings.steps()).isEmpty();
    assertThat(settings.workloads()).isNotEmpty().doesNotContain(ClientWorkload.GRANT);
    assertThatThrownBy(() -> existing("WORKLOADS", "lease-grant")).hasMessageContaining("leases");
    assertThatThrownBy(() -> existing("WITH", "auth")).hasMessageContaining("WITH applies to");
    assertThatThrownBy(() -> existing("BENCH_CACERT", "ca.pem")).hasMessageContaining("https://");
    assertThatThrownBy(() -> existing("BENCH_USER", "ann")).hasMessageContaining("NAME:PASSWORD");
    assertThatThrownBy(() -> existing("BENCH_ETCD_ENDPOINTS", "a:1")).hasMessageContaining("URLs");
  }

  private static BenchmarkSettings existing(String name, String value) {
    return BenchmarkSettings.from(
        Map.of("BENCH_ENDPOINTS", "http://127.0.0.1:2379", name, value), Path.of("/checkout"));
  }

  @Test
  void the_environment_sets_the_options() {
    var settings =
        BenchmarkSettings.from(
            Map.of("ROUNDS", "2", "WORKLOADS", "put,watch", "CLIENTS", "7", "WITH", "auth,tls"),
            Path.of("/checkout"));
    assertThat(settings.access()).isEqualTo(new ClusterAccess(true, true));
    assertThat(settings.rounds()).isEqualTo(2);
    assertThat(settings.workloads()).containsExactly(ClientWorkload.PUT, ClientWorkload.WATCH);
    assertThat(settings.clients()).containsExactly(7);
    assertThat(settings.etcd()).isNull();
    assertThatThrownBy(() -> BenchmarkSettings.from(Map.of("ROUNDS", "many"), Path.of("/checkout")))
        .hasMessageContaining("ROUNDS");
    assertThatThrownBy(
            () -> BenchmarkSettings.from(Map.of("WORKLOADS", "poke"), Path.of("/checkout")))
        .hasMessageContaining("no workload poke");
    assertThatThrownBy(() -> BenchmarkSettings.from(Map.of("WITH", "magic"), Path.of("/checkout")))
        .hasMessageContaining("WITH must be");
  }

  @Test
  void an_earlier_build_is_not_called_etcd() {
    var root = Path.of("/checkout");
    assertThat(BenchmarkSettings.from(Map.of("BEFORE", "/old/bin/etcd"), root).targets())
        .containsExactly(
            new FirstMinute.Target("concordkv", root.resolve("bin/etcd")),
            new FirstMinute.Target("before", Path.of("/old/bin/etcd")));
    assertThatThrownBy(() -> BenchmarkSettings.from(Map.of("BEFORE", "a", "ETCD", "b"), root))
        .hasMessageContaining("ETCD or BEFORE");
  }

  @Test
  void a_binary_of_this_project_is_refused(@TempDir Path directory) throws IOException {
    var root = directory.resolve("checkout");
    Files.createDirectories(root.resolve("bin"));
    program(root.resolve("bin/etcd"), "etcd Version: 3.7.1");
    program(directory.resolve("copy"), "etcd Version: 3.7.1 (ConcordKV 0.1)");
    program(directory.resolve("etcd"), "etcd Version: 3.5.0");
    Files.createSymbolicLink(directory.resolve("link"), root.resolve("bin/etcd"));

    ClusterBench.refuseOurselves(settings(root, directory.resolve("etcd")), root);
    var built = Files.createDirectories(root.resolve("testing/etcd/target")).resolve("etcd");
    program(built, "etcd Version: 3.7.1");
    ClusterBench.refuseOurselves(settings(root, built), root);
    for (var own : List.of("copy", "link", "checkout/bin/etcd")) {
      assertThatThrownBy(
              () -> ClusterBench.refuseOurselves(settings(root, directory.resolve(own)), root))
          .as(own)
          .hasMessageContaining("is ConcordKV itself");
    }
  }

  private static BenchmarkSettings settings(Path root, Path etcd) {
    return BenchmarkSettings.from(Map.of("ETCD", etcd.toString()), root);
  }

  private static void program(Path path, String version) throws IOException {
    Files.writeString(path, "#!/bin/sh\necho '" + version + "'\n");
    assertThat(path.toFile().setExecutable(true)).isTrue();
  }
}
