package io.concordkv.embedded.files;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// Names of the directories of a store. The format is docs/formats/embedded.md.
public final class StoreLayout {
  /// The directory of the engine; later engines of the store add a number.
  public static final String ENGINE = "engine";

  /// The directory of the write-ahead log.
  public static final String LOG = "log";

  /// The names that a store uses in its directory.
  private static final Pattern OWN =
      Pattern.compile(
          "log|engine(-\\d+)?|checkpoint\\.new|reserve|LOCK|(STORE|HISTORY|ARCHIVED|CODECS)(\\.\\w+)?");

  private StoreLayout() {}

  /// Whether `name` is a lasting file or directory of a store, other than its lock.
  public static boolean isStored(String name) {
    return OWN.matcher(name).matches()
        && !name.equals(DirectoryLock.NAME)
        && !name.endsWith(".new");
  }

  /// Throws a [ConcordException] if the store in `directory` may replace or delete `target`.
  public static void checkOutside(Path directory, Path target) {
    var root = real(directory);
    var path = real(target);
    if (path.equals(root)
        || (path.startsWith(root)
            && OWN.matcher(root.relativize(path).getName(0).toString()).matches())) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          target + " is among the store's own files: choose a directory outside of " + directory);
    }
  }

  /// Throws a [ConcordException] if any store that exists above `target` may replace or delete it.
  public static void checkOutsideStores(Path target) {
    for (var above = real(target).getParent(); above != null; above = above.getParent()) {
      if (Files.isRegularFile(above.resolve(StoreIdentity.NAME))) {
        checkOutside(above, target);
      }
    }
  }

  /// Resolves the symbolic links in the part of `path` that exists.
  private static Path real(Path path) {
    var absolute = path.toAbsolutePath().normalize();
    var parent = absolute.getParent();
    try {
      return absolute.toRealPath();
    } catch (IOException missing) {
      return parent == null ? absolute : real(parent).resolve(parent.relativize(absolute));
    }
  }
}
