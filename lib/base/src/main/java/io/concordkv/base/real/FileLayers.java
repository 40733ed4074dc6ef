package io.concordkv.base.real;

import io.concordkv.base.env.FileSystem;
import java.nio.file.Path;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The file systems that wrap the files of some directories of this process.
final class FileLayers {
  private static final ConcurrentSkipListMap<Path, UnaryOperator<FileSystem>> LAYERS =
      new ConcurrentSkipListMap<>();

  private FileLayers() {}

  static void put(Path directory, UnaryOperator<FileSystem> layer) {
    LAYERS.put(directory.toAbsolutePath().normalize(), layer);
  }

  /// The layer of `directory` or of the nearest directory above it; null if there is none.
  static @Nullable UnaryOperator<FileSystem> of(Path directory) {
    for (var at = directory.toAbsolutePath().normalize(); at != null; at = at.getParent()) {
      var layer = LAYERS.get(at);
      if (layer != null) {
        return layer;
      }
    }
    return null;
  }
}
