package io.concordkv.released;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/// Files that released versions wrote.
public final class ReleasedData {
  static final Path FOLDER = Path.of("src", "test", "resources", "released");

  private ReleasedData() {}

  /// The text of a file that holds an expected response.
  public static String text(String name) throws IOException {
    return Files.readString(FOLDER.resolve(name));
  }

  /// Writes the content of `directory` to `target`, as a ZIP archive in Base64.
  static void pack(Path directory, Path target) throws IOException {
    var encoder = Base64.getMimeEncoder(76, new byte[] {'\n'});
    try (var archive = new ZipOutputStream(encoder.wrap(Files.newOutputStream(target)));
        var files = Files.walk(directory)) {
      for (var file : files.skip(1).sorted().toList()) {
        boolean isDirectory = Files.isDirectory(file);
        archive.putNextEntry(new ZipEntry(directory.relativize(file) + (isDirectory ? "/" : "")));
        if (!isDirectory) {
          Files.copy(file, archive);
        }
      }
    }
  }

  /// Unpacks the archive `name` into `target`.
  public static void unpack(String name, Path target) throws IOException {
    unpack(FOLDER.resolve(name), target);
  }

  static void unpack(Path source, Path target) throws IOException {
    var packed = Base64.getMimeDecoder().decode(Files.readAllBytes(source));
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
