package io.concordkv.embedded.files;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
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
          "log|engine(-\\d+)?|checkpoint\\.new|reserve|LOCK|(STORE|HISTORY|ARCHIVED)(\\.\\w+)?");

  private StoreLayout() {}

  /// Throws a [ConcordException] if the store in `directory` may replace or delete `target`.
  public static void checkOutside(Path directory, Path target) {
    var root = directory.toAbsolutePath().normalize();
    var path = target.toAbsolutePath().normalize();
    if (path.equals(root)
        || (path.startsWith(root)
            && OWN.matcher(root.relativize(path).getName(0).toString()).matches())) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          target + " is among the store's own files: choose a directory outside of " + directory);
    }
  }
}
