package io.concordkv.cli.backup;

import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import io.concordkv.cli.programs.InstalledProgram;
import io.concordkv.cli.programs.Ran;
import io.concordkv.member.repository.TargetUrl;
import io.concordkv.testkit.ChildProcess;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;

/// A real S3 server on loopback, with the bucket `backups`. Skips the test if it is not installed.
final class S3Server implements AutoCloseable {
  static final Map<String, String> CREDENTIALS =
      Map.of(
          "AWS_ACCESS_KEY_ID",
          "test",
          "AWS_SECRET_ACCESS_KEY",
          "test-secret",
          "AWS_EC2_METADATA_DISABLED",
          "true");

  private final int port;
  private final ChildProcess process;

  private S3Server(int port, ProcessBuilder program, Path log) {
    this.port = port;
    process = new ChildProcess(program, log);
  }

  static S3Server rclone(Path directory) throws IOException {
    var rclone = InstalledProgram.assume("rclone", "rclone, at least 1.65");
    Assumptions.assumeTrue(
        Ran.program(Map.of(), "", List.of(rclone, "serve", "--help")).out().contains(" s3 "),
        "rclone is older than 1.65");
    Files.createDirectories(directory.resolve("s3/backups"));
    int port = LoopbackPorts.free(1).getFirst();
    var program =
        new ProcessBuilder(
            rclone,
            "serve",
            "s3",
            "--config=",
            "--addr=127.0.0.1:" + port,
            "--auth-key=test,test-secret",
            directory.resolve("s3").toString());
    return new S3Server(port, program, directory.resolve("s3.log")).ready();
  }

  /// It creates the bucket at the first write of an administrator.
  static S3Server seaweedFs(Path directory) throws IOException {
    var weed = InstalledProgram.assume("weed", "none; conda-forge has seaweedfs");
    var data = Files.createDirectories(directory.resolve("seaweedfs"));
    var ports = LoopbackPorts.free(8).iterator();
    int port = ports.next();
    var command =
        new ArrayList<>(
            List.of(
                weed,
                "server",
                "-dir=" + data,
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.electionTimeout=1s",
                "-master.volumeSizeLimitMB=64",
                "-volume.max=20",
                "-s3",
                "-s3.port=" + port,
                "-s3.port.iceberg=0",
                "-s3.port.grpc=" + ports.next()));
    for (var part : List.of("master", "volume", "filer")) {
      command.add("-" + part + ".port=" + ports.next());
      command.add("-" + part + ".port.grpc=" + ports.next());
    }
    var program = new ProcessBuilder(command).directory(data.toFile());
    program.environment().putAll(CREDENTIALS);
    return new S3Server(port, program, directory.resolve("seaweedfs.log")).ready();
  }

  private S3Server ready() {
    try (var store = TargetUrl.parse(url("backups")).open(CREDENTIALS)) {
      process.awaitPort(port, SingleMember.PATIENCE);
      process.await("a successful write", SingleMember.PATIENCE, () -> writes(store));
      return this;
    } catch (IllegalStateException late) {
      close();
      throw late;
    }
  }

  private static boolean writes(ObjectStore store) {
    try {
      store.put("ready", Bytes.of("yes"));
      return true;
    } catch (BackupException _) {
      return false;
    }
  }

  String url(String path) {
    return "s3://" + path + "?region=us-east-1&endpoint=http://127.0.0.1:" + port;
  }

  @Override
  public void close() {
    process.kill();
  }
}
