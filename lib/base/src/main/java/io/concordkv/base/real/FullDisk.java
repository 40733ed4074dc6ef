package io.concordkv.base.real;

import io.concordkv.base.env.FileException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Detects that a disk is full. Java has no exception for that, only a message in the language of
/// the system. This class learns the message from `/dev/full`, a device that is always full.
/// Without that device it compares the free space with the size of the write.
final class FullDisk {
  private static final Path ALWAYS_FULL = Path.of("/dev/full");

  /// The word is similar in most languages.
  private static final String QUOTA = "quota";

  private static final String ENGLISH = "No space left";

  private static final @Nullable String WORDS = learn();

  private FullDisk() {}

  private static @Nullable String learn() {
    if (!Files.isWritable(ALWAYS_FULL)) {
      return null;
    }
    try (var device = Files.newOutputStream(ALWAYS_FULL, StandardOpenOption.WRITE)) {
      device.write(0);
      return null;
    } catch (IOException full) {
      return full.getMessage();
    }
  }

  /// Whether `cause` reports a full disk or an exceeded quota.
  static boolean isNamedBy(IOException cause) {
    var message = cause instanceof FileSystemException of ? of.getReason() : cause.getMessage();
    return message != null
        && (message.equals(WORDS)
            || message.contains(ENGLISH)
            || message.toLowerCase(Locale.ROOT).contains(QUOTA));
  }

  /// The exception for a failed write of `bytes` to the file at `place`.
  static FileException refused(
      String operation, String path, Path place, long bytes, IOException cause) {
    var failure = RealFileSystem.failure(operation, path, cause);
    boolean full =
        failure.kind() == FileException.Kind.FAILED && place.toFile().getUsableSpace() < bytes;
    return full ? new FileException(FileException.Kind.NO_SPACE, operation, path, cause) : failure;
  }
}
