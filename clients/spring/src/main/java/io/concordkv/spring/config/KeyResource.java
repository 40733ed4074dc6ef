package io.concordkv.spring.config;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import java.io.ByteArrayInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.AbstractResource;
import org.springframework.util.StringUtils;

/// A key as a file for Spring Boot's loaders.
final class KeyResource extends AbstractResource {
  /// An escaped backslash, or a character beyond ASCII with its needless backslash.
  private static final Pattern TO_ESCAPE = Pattern.compile("\\\\\\\\|\\\\?([^\\x00-\\x7F]+)");

  final String key;
  private final @Nullable ByteString value;
  private final String hint;

  /// @param value null if the key does not exist
  /// @param hint the hint of the location, which can name the format and the encoding
  KeyResource(String key, @Nullable ByteString value, String hint) {
    this.key = key;
    this.value = value;
    this.hint = hint;
  }

  @Override
  public boolean exists() {
    return value != null;
  }

  @Override
  public String getFilename() {
    return key.substring(KeyLocation.folderOf(key).length());
  }

  @Override
  public String getDescription() {
    return KeyLocation.SCHEME + key;
  }

  @Override
  public InputStream getInputStream() throws IOException {
    if (value == null) {
      throw new FileNotFoundException(getDescription());
    }
    boolean properties =
        hint.contains(".")
            ? hint.contains(".properties")
            : StringUtils.endsWithIgnoreCase(key, ".properties");
    return properties && !hint.contains("encoding") ? escaped(value) : value.newInput();
  }

  /// Values in the cluster are UTF-8, but Boot reads properties as ISO 8859-1. Escapes have the
  /// same meaning in both.
  private static InputStream escaped(ByteString value) throws IOException {
    if (!value.isValidUtf8()) {
      throw new IOException("the value is not UTF-8. Convert it, as with iconv -f latin1 -t utf8");
    }
    var text =
        TO_ESCAPE
            .matcher(withoutByteOrderMark(value))
            .replaceAll(found ->
                Matcher.quoteReplacement(
                    found.group(1) == null ? found.group() : escapes(found.group(1))));
    return new ByteArrayInputStream(text.getBytes(US_ASCII));
  }

  private static String escapes(String text) {
    var escapes = new StringBuilder();
    text.chars().forEach(unit -> escapes.append("\\u%04x".formatted(unit)));
    return escapes.toString();
  }

  static String withoutByteOrderMark(ByteString value) {
    return value.toStringUtf8().replaceFirst("^\\x{FEFF}", "");
  }
}
