package io.concordkv.spring.config;

import io.concordkv.spring.support.KeyNames;
import java.util.Collection;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.util.StringUtils;

/// A location in the cluster: a folder or a document, whose last folder name can be `*`.
///
/// @param folder the prefix up to and including its last slash
/// @param name the name of the document; empty for a folder
/// @param hint Boot's hint after the name, such as `[.yaml]`, or an empty text
record KeyLocation(String folder, String name, String hint, boolean optional) {
  static final String SCHEME = "concord:";

  /// Boot resolves all other locations against the folder of the importing document.
  private static final Pattern ABSOLUTE = Pattern.compile("(?s)/.*|[a-zA-Z][a-zA-Z0-9*]*:.*");

  private static final Pattern HINT = Pattern.compile("(\\[[^\\[\\]]*])*$");

  /// Whether a location names keys.
  ///
  /// @param parent the folder of the importing document, or null if that is no key
  static boolean matches(ConfigDataLocation location, @Nullable String parent) {
    return location.hasPrefix(SCHEME)
        || (parent != null
            && !location.getValue().isEmpty()
            && !ABSOLUTE.matcher(location.getValue()).matches());
  }

  /// Parses a location that [#matches]. Without one of the extensions or a hint, it is a folder.
  static KeyLocation parse(
      ConfigDataLocation location, @Nullable String parent, Collection<String> extensions) {
    var text = location.getNonPrefixedValue(SCHEME).strip();
    if (text.isEmpty()) {
      throw new IllegalArgumentException("an import needs a prefix, such as concord:config/shop/");
    }
    var hint = HINT.matcher(text).results().findFirst().orElseThrow().group();
    var path =
        StringUtils.cleanPath(
            (location.hasPrefix(SCHEME) ? "" : parent)
                + text.substring(0, text.length() - hint.length()));
    var extension = Objects.requireNonNullElse(StringUtils.getFilenameExtension(path), "");
    if (hint.isEmpty() && !extensions.contains(extension.toLowerCase(Locale.ROOT))) {
      return new KeyLocation(path.endsWith("/") ? path : path + "/", "", "", location.isOptional());
    }
    var folder = folderOf(path);
    return new KeyLocation(folder, path.substring(folder.length()), hint, location.isOptional());
  }

  static String folderOf(String key) {
    return key.substring(0, key.lastIndexOf('/') + 1);
  }

  boolean isFolder() {
    return name.isEmpty();
  }

  boolean hasWildcard() {
    return folder.endsWith("*/");
  }

  /// The common prefix of its keys, including the profile-specific variants of a document.
  String prefix() {
    return hasWildcard()
        ? folder.substring(0, folder.length() - "*/".length())
        : folder + StringUtils.stripFilenameExtension(name);
  }

  /// Refuses a location that would select other keys than its author meant.
  KeyLocation checked() {
    KeyNames.requireResolved("the import " + this, folder + name);
    if (prefix().isEmpty() || prefix().contains("*") || name.contains("*")) {
      throw new IllegalArgumentException(
          "the import "
              + this
              + " needs a prefix, and can have * only as its last folder, as in concord:config/*/");
    }
    return this;
  }

  @Override
  public String toString() {
    return SCHEME + folder + name + hint;
  }
}
