package io.concordkv.bench.engines;

import io.concordkv.base.real.RealDirectories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/// Directories for targets below a common parent.
final class TargetDirectories implements AutoCloseable {
  private final Path root;
  private int number;

  /// Uses `parent`, or the directory for temporary files if `parent` is empty.
  TargetDirectories(String parent) {
    try {
      root =
          parent.isEmpty()
              ? Files.createTempDirectory("concord-engines")
              : Files.createTempDirectory(
                  Files.createDirectories(Path.of(parent)), "concord-engines");
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /// Creates an empty directory.
  Path fresh() {
    try {
      return Files.createDirectory(root.resolve(Integer.toString(number++)));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /// Returns the total size of all files below `directory`. A store in use may delete files in the
  /// meantime.
  long bytes(Path directory) {
    try (var paths = Files.walk(directory)) {
      long sum = 0;
      for (var path : paths.filter(Files::isRegularFile).toList()) {
        try {
          sum += Files.size(path);
        } catch (NoSuchFileException _) {
          // A deleted file does not count.
        }
      }
      return sum;
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  void remove(Path directory) {
    try {
      RealDirectories.deleteTree(directory);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Override
  public void close() {
    remove(root);
  }
}
