package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class BlockedLogIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /// The capacity of a pipe on Linux.
  private static final int PIPE_BYTES = 64 << 10;

  @Test
  void a_server_starts_serves_and_stops_with_a_full_pipe(@TempDir Path directory) throws Exception {
    var pipe = directory.resolve("pipe").toFile();
    var log = Files.createFile(directory.resolve("etcd.log"));
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    var ports = LoopbackPorts.free(2);
    var url = "http://127.0.0.1:" + ports.get(0);
    var builder =
        new ProcessBuilder(
            ServerUnderTest.command(
                List.of(
                    "etcd",
                    "--data-dir=" + directory.resolve("data"),
                    "--listen-client-urls=" + url,
                    "--advertise-client-urls=" + url,
                    "--listen-peer-urls=http://127.0.0.1:" + ports.get(1),
                    "--log-outputs=stderr," + log,
                    "--warning-unary-request-duration=1ns")));
    builder.environment().put("ETCD_CAUSES_A_WARNING", "1");
    // The JVM would name these options on standard error.
    builder.environment().keySet().removeAll(List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"));
    try (var unread = new RandomAccessFile(pipe, "rw")) {
      unread.write(new byte[PIPE_BYTES]);
      var server = builder.redirectError(pipe).start();
      try (var client = ConcordClient.open(ClientOptions.of(url).withCallTimeout(LIMIT))) {
        Eventually.holds("the server is ready", LIMIT, () -> read(log).contains("ready to serve"));
        var _ = client.kv().put("a", "1");
        var _ = client.kv().put("a", "2");
        server.destroy();
        assertThat(server.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      } finally {
        server.destroyForcibly();
      }
    }
    assertThat(read(log)).contains("slow request", "\"msg\":\"stopped\"");
  }

  private static String read(Path log) {
    try {
      return Files.readString(log);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
