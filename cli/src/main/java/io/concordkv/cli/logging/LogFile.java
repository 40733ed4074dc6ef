package io.concordkv.cli.logging;

import io.concordkv.member.options.LogRotation;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.ZoneId;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// A log file to which lines are appended.
final class LogFile implements LogOutput.Target {
  private final Path path;
  private final long maxBytes;
  private final @Nullable RotatedLogs rotated;
  private final Executor background;
  private FileOutputStream file;
  private long sizeBytes;

  /// @param rotation the rule for replacing the file, or null if it grows without a limit
  /// @param background deletes and compresses rotated files
  LogFile(Path path, @Nullable LogRotation rotation, Clock clock, Executor background)
      throws IOException {
    this.path = path.toAbsolutePath();
    this.background = background;
    var directory = Objects.requireNonNull(this.path.getParent());
    if (!Files.isDirectory(directory)) {
      Files.createDirectories(directory);
    }
    file = new FileOutputStream(path.toFile(), true);
    sizeBytes = Files.size(path);
    maxBytes = rotation == null ? Long.MAX_VALUE : (long) rotation.megabytes() << 20;
    rotated =
        rotation == null ? null : new RotatedLogs(this.path, rotation, clock, System::nanoTime);
    if (rotated != null) {
      background.execute(rotated::prune);
    }
  }

  /// @throws UncheckedIOException if the file cannot be opened
  static LogFile open(String path, @Nullable LogRotation rotation) {
    var threads = Thread.ofPlatform().name("log-rotation").daemon(true);
    try {
      return new LogFile(
          Path.of(path), rotation, Clock.system(ZoneId.systemDefault()), threads::start);
    } catch (IOException e) {
      var why = "cannot write the log file " + path + " of --log-outputs";
      throw new UncheckedIOException(why, e);
    }
  }

  @Override
  public void write(byte[] line) throws IOException {
    if (rotated != null && sizeBytes > 0 && sizeBytes + line.length > maxBytes) {
      rotate(rotated);
    }
    file.write(line);
    sizeBytes += line.length;
  }

  /// After a failure, the next line tries again.
  private void rotate(RotatedLogs into) throws IOException {
    var permissions = Files.exists(path) ? Files.getPosixFilePermissions(path) : null;
    if (permissions != null) {
      Files.move(path, into.nextName());
    }
    var previous = file;
    file = new FileOutputStream(path.toFile(), true);
    sizeBytes = 0;
    previous.close();
    background.execute(into::prune);
    if (permissions != null) {
      Files.setPosixFilePermissions(path, permissions);
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
