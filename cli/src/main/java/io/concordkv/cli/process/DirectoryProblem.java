package io.concordkv.cli.process;

import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;

/// Explains why a path is unusable as a data directory, before any file is opened.
final class DirectoryProblem {
  private DirectoryProblem() {}

  /// Returns an empty result if the path is a directory or can be created as one.
  static Optional<String> of(Path path) {
    var whole = path.toAbsolutePath().normalize();
    for (var each = whole; each != null; each = each.getParent()) {
      if (Files.isDirectory(each)) {
        return each.equals(whole) || Files.isWritable(each)
            ? Optional.empty()
            : Optional.of(whole + " cannot be created: nothing can be written in " + each);
      }
      if (Files.exists(each, LinkOption.NOFOLLOW_LINKS)) {
        var kind = Files.exists(each) ? "is a file, not a directory" : "is a broken symbolic link";
        return Optional.of(
            each.equals(whole)
                ? each + " " + kind
                : whole + " cannot be created: " + each + " " + kind);
      }
    }
    return Optional.empty();
  }

  /// Returns the reason why `path` is not a readable directory.
  static String missing(Path path) {
    return Files.exists(path)
        ? path + " is a file, not a directory"
        : "there is no directory " + path;
  }
}
