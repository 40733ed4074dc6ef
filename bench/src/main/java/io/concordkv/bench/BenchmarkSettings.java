package io.concordkv.bench;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// How to measure, from the environment.
///
/// @param ours the launcher of this build
/// @param etcd the etcd to measure beside it, or null
/// @param before the launcher of an earlier build to measure in place of etcd, or null
/// @param rounds how often each figure is taken, after one round that is not counted
/// @param warmupMillis how long clients ask before a figure is taken
/// @param prepareMillis how long every workload runs on each system before the first figure, so
///   that caches are filled and a JVM has compiled the hot code
/// @param steps the measurements of new nodes
/// @param at the one node that is asked: 0 leads, 1 and 2 follow, 3 is a learner; all but that one
///   if empty
/// @param access how clients reach the clusters of the workloads
/// @param json where the figures go as JSON lines, null for standard output
record BenchmarkSettings(
    Path ours,
    @Nullable Path etcd,
    @Nullable Path before,
    int rounds,
    long measureMillis,
    long warmupMillis,
    long prepareMillis,
    List<FirstMinute.Step> steps,
    List<ClientWorkload> workloads,
    List<Integer> clients,
    OptionalInt at,
    ClusterAccess access,
    @Nullable Path json,
    Path directory) {
  static BenchmarkSettings from(Map<String, String> environment, Path root) {
    var etcd = value(environment, "ETCD", "");
    var before = value(environment, "BEFORE", "");
    if (!etcd.isEmpty() && !before.isEmpty()) {
      throw new IllegalArgumentException("a run compares two systems: give ETCD or BEFORE");
    }
    var json = value(environment, "JSON", "");
    return new BenchmarkSettings(
        Path.of(value(environment, "OURS", root.resolve("bin/etcd").toString())).toAbsolutePath(),
        etcd.isEmpty() ? null : Path.of(etcd).toAbsolutePath(),
        before.isEmpty() ? null : Path.of(before).toAbsolutePath(),
        (int) number(environment, "ROUNDS", 5),
        number(environment, "SECONDS_PER", 3) * 1000,
        number(environment, "WARMUP", 1) * 1000,
        number(environment, "PREPARE", 20) * 1000,
        FirstMinute.Step.parse(list(environment, "STEPS", FirstMinute.Step.ALL)),
        Stream.of(list(environment, "WORKLOADS", ClientWorkload.ALL).split(",", -1))
            .filter(name -> !name.isEmpty())
            .map(ClientWorkload::named)
            .toList(),
        Stream.of(value(environment, "CLIENTS", "1,100,1000").split(",", -1))
            .map(Integer::valueOf)
            .toList(),
        value(environment, "AT", "").isEmpty()
            ? OptionalInt.empty()
            : OptionalInt.of((int) number(environment, "AT", 0)),
        ClusterAccess.parse(value(environment, "WITH", "")),
        json.isEmpty() ? null : Path.of(json),
        Path.of(value(environment, "BENCH_DIR", root.resolve("bench/target/clusters").toString())));
  }

  /// The systems to measure, this build first.
  List<FirstMinute.Target> targets() {
    var first = new FirstMinute.Target("concordkv", ours);
    if (etcd != null) {
      return List.of(first, new FirstMinute.Target("etcd", etcd));
    }
    return before == null
        ? List.of(first)
        : List.of(first, new FirstMinute.Target("before", before));
  }

  private static String value(Map<String, String> environment, String name, String fallback) {
    var value = environment.getOrDefault(name, "");
    return value.isEmpty() ? fallback : value;
  }

  /// `none` is an empty list.
  private static String list(Map<String, String> environment, String name, String fallback) {
    var text = value(environment, name, fallback);
    return text.equals("none") ? "" : text;
  }

  private static long number(Map<String, String> environment, String name, long fallback) {
    var text = value(environment, name, Long.toString(fallback));
    try {
      long number = Long.parseLong(text);
      if (number >= 0) {
        return number;
      }
    } catch (NumberFormatException notOne) {
      // said below
    }
    throw new IllegalArgumentException(name + " must be a number, not " + text);
  }
}
