package io.concordkv.bench.soak;

import io.concordkv.bench.process.ProcessMemory;
import io.concordkv.bench.process.ServerCpu;
import java.io.File;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Measures the members from outside, so it works with any build. Each sample is the mean of all
/// members.
final class ResourceSampler {
  private static final double MIB = 1 << 20;

  private final ResourceSeries heap = new ResourceSeries("live heap (MiB)", 4, 0.05);
  private final ResourceSeries resident = new ResourceSeries("resident memory (MiB)", 32, 0.1);
  private final ResourceSeries threads = new ResourceSeries("threads", 4, 0);
  private final ResourceSeries openFiles = new ResourceSeries("open files", 10, 0);
  private final ResourceSeries storedFiles = new ResourceSeries("stored files", 10, 0);
  private final ResourceSeries disk = new ResourceSeries("disk (MiB)", 128, 0);
  private final ResourceSeries cpu = new ResourceSeries("CPU per write (ms)", 0, 0.5);
  private final SoakCluster cluster;
  private long lastMicros;
  private long lastWrites;

  ResourceSampler(SoakCluster cluster) {
    this.cluster = cluster;
  }

  List<ResourceSeries> series() {
    return List.of(heap, resident, threads, openFiles, storedFiles, disk, cpu);
  }

  /// Adds a sample to each series. Throws if a member has ended.
  ///
  /// @param writes the write requests since the start
  void sample(long writes) {
    var processes = cluster.processIds();
    double members = processes.size();
    cpu.samples.add(
        (ServerCpu.micros(processes) - lastMicros) / 1000.0 / members / (writes - lastWrites));
    heap.samples.add(mean(ProcessMemory::liveHeap) / MIB);
    resident.samples.add(mean(ProcessMemory::resident) / MIB);
    threads.samples.add(mean(id -> children(new File("/proc/" + id + "/task")).count()));
    openFiles.samples.add(mean(id -> children(new File("/proc/" + id + "/fd")).count()));
    var files =
        IntStream.range(0, processes.size())
            .boxed()
            .flatMap(member -> tree(cluster.dataDirectory(member).toFile()))
            .toList();
    storedFiles.samples.add(files.size() / members);
    disk.samples.add(files.stream().mapToLong(File::length).sum() / MIB / members);
    // The forced collections do not count.
    lastMicros = ServerCpu.micros(processes);
    lastWrites = writes;
  }

  private double mean(ToLongFunction<Long> ofProcess) {
    return cluster.processIds().stream().mapToLong(ofProcess).average().orElseThrow();
  }

  /// Unlike `Files.walk`, it tolerates files that are deleted meanwhile.
  private static Stream<File> tree(File root) {
    return Stream.concat(Stream.of(root), children(root).flatMap(ResourceSampler::tree));
  }

  private static Stream<File> children(File directory) {
    return Stream.ofNullable(directory.listFiles()).flatMap(Stream::of);
  }
}
