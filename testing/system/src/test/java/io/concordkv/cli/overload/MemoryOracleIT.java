package io.concordkv.cli.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.testkit.Repetitions;
import io.concordkv.transport.LoopbackPorts;
import io.netty.handler.codec.http2.Http2Exception;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Under generated loads, a member retains no more memory than its budget has reserved.
@Tag("long")
final class MemoryOracleIT {
  static LongStream seeds() {
    return Repetitions.seeds(1, 2).map(seed -> Long.getLong("oracle.seed", seed));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void the_budget_covers_the_retained_memory(long seed) throws IOException, Http2Exception {
    var directory = TestCluster.fresh("memory-oracle");
    var log = directory.resolve("member.log");
    var ports = LoopbackPorts.free(2);
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(MemoryOracle.JVM_OPTIONS);
    command.addAll(
        List.of(
            "-cp",
            System.getProperty("java.class.path"),
            MemoryOracle.class.getName(),
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:" + ports.getFirst(),
            "--listen-peer-urls=http://127.0.0.1:" + ports.getLast(),
            // The time limit of requests follows from it, and the collections take time.
            "--election-timeout=50000",
            "--max-request-bytes=" + GeneratedLoads.REQUEST_BYTES));
    var member = new ProcessBuilder(command).redirectError(log.toFile()).start();
    try (var loads = new GeneratedLoads(seed, ports.getFirst())) {
      var previous = "start";
      for (var load : loads.all()) {
        check(member, log, load.stores(), "after " + previous);
        previous = "seed %d, %s".formatted(seed, load.name());
        try {
          load.steps().run();
        } finally {
          check(member, log, true, previous);
        }
        loads.disconnect();
      }
    } finally {
      member.destroyForcibly().onExit().join();
    }
  }

  /// @param rarely whether the member pauses its comparisons until the next check
  private static void check(Process member, Path log, boolean rarely, String load)
      throws IOException {
    if (member.isAlive()) {
      member.outputWriter().append(rarely ? MemoryOracle.RARELY : "").append('\n').flush();
    }
    var output = new StringBuilder();
    var line = member.inputReader().readLine();
    while (line != null && !line.startsWith(MemoryOracle.REPORT)) {
      output.append(line).append('\n');
      line = member.inputReader().readLine();
    }
    System.out.println(load + ": " + line);
    assertThat(line)
        .as("%s%n%s%s", load, output, Files.readString(log))
        .startsWith(MemoryOracle.REPORT + MemoryOracle.WITHIN);
  }
}
