package io.concordkv.member.restoration;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileSystem;
import io.concordkv.member.print.ShownText;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.util.List;

/// Warnings about data that a snapshot lacks. A restoration keeps them in the data directory, for
/// the log of the first start.
public final class OmissionWarnings {
  private static final String FILE = "omitted";

  private OmissionWarnings() {}

  public static void print(List<String> warnings, PrintStream err) {
    warnings.forEach(warning -> err.println("warning: " + ShownText.of(warning)));
  }

  /// Stores `warnings` in the data directory `files`.
  public static void keep(List<String> warnings, FileSystem files) {
    if (warnings.isEmpty()) {
      return;
    }
    var lines = warnings.stream().map(ShownText::of).toList();
    try (var file = files.open(FILE, FileSystem.Mode.WRITE)) {
      file.truncate(0);
      file.write(0, Bytes.of(String.join("\n", lines)).toByteBuffer());
      file.sync();
    }
    files.syncDirectory("");
  }

  /// The stored warnings.
  public static List<String> kept(FileSystem files) {
    if (!files.exists(FILE)) {
      return List.of();
    }
    try (var file = files.open(FILE, FileSystem.Mode.READ)) {
      var content = ByteBuffer.allocate(Math.toIntExact(file.size()));
      file.read(0, content);
      return Bytes.copyOf(content.flip()).toUtf8().lines().toList();
    }
  }

  /// Deletes the stored warnings.
  public static void discard(FileSystem files) {
    if (files.exists(FILE)) {
      files.delete(FILE);
    }
  }
}
