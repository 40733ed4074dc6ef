package io.concordkv.bench;

import io.concordkv.bench.process.LoopThread;
import io.concordkv.bench.process.ScrapedMetrics;
import java.util.List;
import java.util.Optional;

/// A cluster that takes the workloads: one that the load program has started, or an existing one.
public interface MeasuredCluster extends AutoCloseable {
  /// The name of the system in the tables.
  String name();

  /// The prefix of all keys that the workloads use.
  String prefix();

  ClientChannels connect(int clients);

  /// The processes of the members; empty if the load program has not started them.
  List<Long> processIds();

  /// Reads the metrics of each member.
  List<ScrapedMetrics> metrics();

  /// The thread of the loop of a member, by its position in [#metrics()].
  Optional<LoopThread> loop(int member);

  @Override
  void close();
}
