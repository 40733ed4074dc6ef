package io.concordkv.spring.config;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

/// The keys of a folder that Spring Boot does not select: single keys, and documents with other
/// names. The folders of profiles, `@NAME/`, are not part of it.
final class FolderContents {
  private static final Pattern DOCUMENT = Pattern.compile("(?is).*\\.(ya?ml|properties)");

  /// A document of Spring Boot or Spring Cloud with any suffix, or another one with a usual
  /// profile.
  private static final Pattern OF_USUAL_PROFILE =
      Pattern.compile(
          "(?is)((application|bootstrap)-.+|.+-(prod(uction)?|live|stag(e|ing)|dev(elopment)?|test|qa|uat|local))\\.\\w+");

  private final BootFileRules rules;
  private final String folder;
  private final Map<String, ByteString> values;

  /// The keys without the folder, in their order.
  private final List<String> names;

  FolderContents(BootFileRules rules, String folder, Map<String, ByteString> values) {
    this.rules = rules;
    this.folder = folder;
    this.values = values;
    names =
        values.keySet().stream()
            .filter(key -> key.startsWith(folder) && !key.endsWith("/"))
            .map(key -> key.substring(folder.length()))
            .filter(name -> !name.startsWith("@"))
            .toList();
  }

  private boolean isDocument(String name) {
    return DOCUMENT.matcher(name).matches() || rules.selects(name);
  }

  /// Returns the keys that are no documents as properties, with a dot for each slash.
  Map<String, Object> singleKeys() {
    var properties = new LinkedHashMap<String, Object>();
    for (var name : names) {
      if (!isDocument(name)) {
        // Editors add a byte order mark, and `echo` a line end.
        var text =
            KeyResource.withoutByteOrderMark(Objects.requireNonNull(values.get(folder + name)));
        properties.put(name.replace('/', '.'), text.replaceFirst("\\r?\\n\\z", ""));
      }
    }
    return properties;
  }

  /// Returns the keys of the documents that apply to all profiles although Boot does not select
  /// them.
  ///
  /// @throws IllegalStateException if one of them may be meant for a single profile
  List<String> otherDocuments() {
    var others = unselected().stream().filter(this::isLoadedAnyway).toList();
    for (var name : others) {
      int hyphen = name.lastIndexOf('-');
      var relative = hyphen < 0 ? null : relativeOf(name, hyphen);
      if (relative != null || OF_USUAL_PROFILE.matcher(name).matches()) {
        throw new IllegalStateException(
            ("the key %s%s may be meant for one profile, because %s. If so, import"
                    + " concord:%1$s%s.%s instead of the folder, or set spring.config.name."
                    + " Otherwise rename the key, or import it by its name")
                .formatted(
                    folder,
                    name,
                    relative == null ? "its name ends like one" : folder + relative + " exists",
                    name.substring(0, hyphen),
                    StringUtils.getFilenameExtension(name)));
      }
    }
    return others.stream().map(name -> folder + name).toList();
  }

  /// Returns the keys of the documents that are never loaded.
  List<String> ignored() {
    return unselected().stream()
        .filter(name -> !isLoadedAnyway(name))
        .map(name -> folder + name)
        .toList();
  }

  private boolean isLoadedAnyway(String name) {
    return !name.contains("/") && !rules.hasChosenNames;
  }

  /// Returns a document with the same base name or the same profile, or null.
  private @Nullable String relativeOf(String name, int hyphen) {
    var base = name.substring(0, hyphen);
    var suffix = StringUtils.stripFilenameExtension(name).substring(hyphen);
    for (var other : names) {
      var stem = StringUtils.stripFilenameExtension(other);
      if (isDocument(other)
          && !other.contains("/")
          && !stem.equals(base + suffix)
          && (stem.equals(base)
              || stem.startsWith(base + "-")
              || (rules.selects(other) && stem.endsWith(suffix)))) {
        return other;
      }
    }
    return null;
  }

  /// Returns the documents that Boot does not select, and that no document of the folder imports.
  /// An inactive import counts, too: its document must not reach the other profiles.
  private List<String> unselected() {
    var unselected =
        names.stream()
            .filter(name -> isDocument(name) && (name.contains("/") || !rules.selects(name)))
            .toList();
    if (unselected.isEmpty()) {
      return unselected;
    }
    var imports = imports();
    return unselected.stream()
        .filter(name -> imports.stream().noneMatch(location -> covers(location, folder + name)))
        .toList();
  }

  private static boolean covers(KeyLocation location, String key) {
    var prefix = location.prefix();
    int placeholder = prefix.indexOf("${");
    if (placeholder >= 0) {
      return key.startsWith(prefix.substring(0, placeholder));
    }
    return (location.isFolder() || location.hasWildcard())
        ? key.startsWith(prefix)
        : (key.equals(location.folder() + location.name()) || key.startsWith(prefix + "-"));
  }

  private List<KeyLocation> imports() {
    var locations = new ArrayList<KeyLocation>();
    for (var name : names.stream().filter(this::isDocument).toList()) {
      var key = folder + name;
      var parent = KeyLocation.folderOf(key);
      try {
        for (var location :
            WrittenImports.in(rules.parse(new KeyResource(key, values.get(key), "")))) {
          if (KeyLocation.matches(location, parent)) {
            locations.add(KeyLocation.parse(location, parent, rules.extensions));
          }
        }
      } catch (IOException | RuntimeException invalid) {
        // Loading the document reports this. The document of another profile must not fail here.
      }
    }
    // An import of this folder or one above it selects no particular document.
    locations.removeIf(location -> location.isFolder() && folder.startsWith(location.folder()));
    return locations;
  }
}
