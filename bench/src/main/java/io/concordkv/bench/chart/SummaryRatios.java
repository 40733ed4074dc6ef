package io.concordkv.bench.chart;

import io.concordkv.bench.chart.EtcdRatios.Ratio;
import java.util.List;

/// The comparisons of the README: five strengths and five weaknesses that most users meet.
final class SummaryRatios {
  /// @param group the heading in the summary
  /// @param section a word of the heading in the page
  private record Choice(String group, String name, String section, String label) {}

  private static final String THROUGHPUT = "Throughput of three members";
  private static final String LATENCY = "Latency";
  private static final String RESOURCES = "Memory and CPU";
  private static final List<Choice> CHOICES =
      List.of(
          new Choice(
              THROUGHPUT, "puts of 100 clients", "without TLS", "put, 100 clients, throughput"),
          new Choice(
              THROUGHPUT, "gets of 100 clients", "without TLS", "get, 100 clients, throughput"),
          new Choice(THROUGHPUT, "transactions on one hot key", "hot keys", "counter, throughput"),
          new Choice(
              THROUGHPUT,
              "transfers across 12 shards; etcd has one store",
              "hot keys",
              "transfers, 12 shards, throughput"),
          new Choice(
              LATENCY, "p99 of a quiet tenant beside a flood of lists", "tenant", "lists, p99"),
          new Choice(
              LATENCY,
              "p99 of 200 puts per second, with TLS",
              "mutual TLS",
              "200 puts per second, from 36 s: p99, ms"),
          new Choice(
              LATENCY,
              "start of three members",
              "without TLS",
              "start of three nodes until all are healthy, ms"),
          new Choice(
              RESOURCES,
              "memory with 1 GB of Kubernetes objects",
              "Kubernetes",
              "four lists: resident MB"),
          new Choice(RESOURCES, "CPU time to write these objects", "Kubernetes", "creation: CPU s"),
          new Choice(
              RESOURCES,
              "memory of an idle member",
              "without TLS",
              "an idle node, resident memory, MB"));

  private SummaryRatios() {}

  /// @throws IllegalArgumentException if `all` lacks one of them
  static List<Ratio> of(List<Ratio> all) {
    return CHOICES.stream().map(choice -> find(choice, all)).toList();
  }

  private static Ratio find(Choice choice, List<Ratio> all) {
    return all.stream()
        .filter(
            each -> each.section().contains(choice.section) && each.label().equals(choice.label))
        .map(each -> new Ratio(choice.group, choice.name, each.advantage()))
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException("the summary needs the row " + choice.label));
  }
}
