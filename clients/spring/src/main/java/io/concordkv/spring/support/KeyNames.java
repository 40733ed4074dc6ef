package io.concordkv.spring.support;

/// Builds keys from the names of an application.
public final class KeyNames {
  private KeyNames() {}

  /// Returns a name without slashes, so that the keys of `a/b` do not lie below those of `a`.
  public static String escape(String name) {
    return name.replace("%", "%25").replace("/", "%2F");
  }

  /// Refuses a text in which Spring has left a placeholder.
  public static void requireResolved(String subject, String text) {
    if (text.contains("${")) {
      throw new IllegalArgumentException(
          "%s has an unresolved placeholder in \"%s\". Define that property or variable"
              .formatted(subject, text));
    }
  }

  /// Returns the prefix with a slash at its end.
  public static String folder(String prefix) {
    var text = prefix.strip();
    return text.endsWith("/") ? text : text + "/";
  }
}
