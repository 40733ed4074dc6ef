package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A member with twice as much data as heap.
@Tag("long")
final class SmallHeapIT {
  /// The JVM reads this variable last.
  private static final String OPTIONS = "_JAVA_OPTIONS";

  private static final int HEAP_MEGABYTES = 80;
  private static final int VALUES = 1600;
  private static final int VALUE_BYTES = 100_000;
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("key-" + number);
  }

  private static ByteString value(int number) {
    var bytes = new byte[VALUE_BYTES];
    new SplittableRandom(number).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  @Test
  void it_serves_restarts_and_saves_a_snapshot_that_the_same_heap_restores(@TempDir Path directory)
      throws IOException {
    var file = directory.resolve("saved.db");
    try (var cluster = TestCluster.of("small-heap", 1).withHeap(HEAP_MEGABYTES).found();
        var client = cluster.client(PATIENCE)) {
      for (int i = 0; i < VALUES; i++) {
        client.kv().put(key(i), value(i));
      }
      cluster.kill(0);
      cluster.restart(0);
      cluster.server(0).awaitReady(TestCluster.READY);

      for (int i = 0; i < VALUES; i += 7) {
        assertThat(client.kv().get(key(i)).orElseThrow().getValue()).isEqualTo(value(i));
      }
      var endpoint = "--endpoints=127.0.0.1:" + cluster.clientPort(0);
      LocalCommand.run("snapshot", "save", file.toString(), endpoint, "--command-timeout=5m")
          .succeeded();
    }

    assertThat(Files.size(file)).isGreaterThan((long) VALUES * VALUE_BYTES);
    var restored = directory.resolve("restored");
    var restore = List.of("snapshot", "restore", file.toString(), "--data-dir=" + restored);
    Ran.program(
            Map.of(OPTIONS, "-Xmx" + HEAP_MEGABYTES + "m"), "", ServerUnderTest.command(restore))
        .succeeded();
    assertThat(restored.resolve("identity")).exists();
  }
}
