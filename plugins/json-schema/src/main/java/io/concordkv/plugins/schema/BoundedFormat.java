package io.concordkv.plugins.schema;

import com.networknt.schema.ExecutionContext;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.format.Format;
import java.util.Map;
import java.util.regex.Pattern;

/// A `format` of the drafts. No interrupt ends a check of the library, so texts have a limit.
record BoundedFormat(Format format) implements Format {
  private static final int MAX_CHARS = 4096;
  private static final Pattern STANDARD =
      Pattern.compile(
          "date|time|date-time|duration|(idn-)?(email|hostname)|ipv[46]|[ui]ri(-reference)?|uuid|uri-template|(relative-)?json-pointer|regex");

  static boolean isStandard(String name) {
    return STANDARD.matcher(name).matches();
  }

  /// Replaces the library's formats of a dialect.
  static void replace(Map<String, Format> formats) {
    formats.keySet().removeIf(STANDARD.asMatchPredicate().negate());
    formats.replaceAll((_, format) -> new BoundedFormat(format));
  }

  @Override
  public String getName() {
    return format.getName();
  }

  @Override
  public String getMessageKey() {
    return format.getMessageKey();
  }

  @Override
  public boolean matches(ExecutionContext check, SchemaContext schema, String text) {
    if (text.length() > MAX_CHARS) {
      throw new IllegalArgumentException(
          "too large: a text with a format has at most " + MAX_CHARS + " characters");
    }
    return getName().equals("regex") ? isPattern(text) : format.matches(check, schema, text);
  }

  /// The library would add each value to the patterns of the schema.
  private static boolean isPattern(String text) {
    try {
      var _ = new BacktrackingPattern(EcmaSyntax.parts(text));
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }
}
