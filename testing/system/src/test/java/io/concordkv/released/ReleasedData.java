package io.concordkv.released;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.zip.ZipInputStream;

/// Files that released versions wrote.
public final class ReleasedData {
  private static final Path FOLDER = Path.of("src", "test", "resources", "released");

  private ReleasedData() {}

  /// The text of a file that holds an expected answer.
  public static String text(String name) throws IOException {
    return Files.readString(FOLDER.resolve(name));
  }

  /// Unpacks the archive `name` into `target`.
  public static void unpack(String name, Path target) throws IOException {
    var packed = Base64.getMimeDecoder().decode(Files.readAllBytes(FOLDER.resolve(name)));
    try (var archive = new ZipInputStream(new ByteArrayInputStream(packed))) {
      for (var entry = archive.getNextEntry(); entry != null; entry = archive.getNextEntry()) {
        var file = target.resolve(entry.getName());
        if (entry.isDirectory()) {
          Files.createDirectories(file);
        } else {
          Files.createDirectories(file.getParent());
          Files.copy(archive, file);
        }
      }
    }
  }
}
