package io.concordkv.cli.backup;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.programs.InstalledProgram;
import io.concordkv.cli.programs.Ran;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;

/// `rclone serve s3` on loopback, with the bucket `backups`. Skips the test if it is not installed.
final class S3Server implements AutoCloseable {
  static final Map<String, String> CREDENTIALS =
      Map.of(
          "AWS_ACCESS_KEY_ID",
          "test",
          "AWS_SECRET_ACCESS_KEY",
          "test-secret",
          "AWS_EC2_METADATA_DISABLED",
          "true");

  private final int port = LoopbackPorts.free(1).getFirst();
  private final Process process;

  S3Server(Path directory) throws IOException {
    var rclone = InstalledProgram.assume("rclone", "rclone, at least 1.65");
    Assumptions.assumeTrue(
        Ran.program(Map.of(), "", List.of(rclone, "serve", "--help")).out().contains(" s3 "),
        "rclone is older than 1.65");
    Files.createDirectories(directory.resolve("s3/backups"));
    process =
        new ProcessBuilder(
                rclone,
                "serve",
                "s3",
                "--config=",
                "--addr=127.0.0.1:" + port,
                "--auth-key=test,test-secret",
                directory.resolve("s3").toString())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("s3.log").toFile())
            .start();
    Eventually.holds(
        "rclone listens",
        SingleMember.PATIENCE,
        () -> {
          try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
          } catch (IOException _) {
            return false;
          }
        });
  }

  String url(String path) {
    return "s3://" + path + "?region=us-east-1&endpoint=http://127.0.0.1:" + port;
  }

  @Override
  public void close() {
    var _ = process.destroyForcibly().onExit().join();
  }
}
