package io.concordkv.cli.envfile;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ConfigText;
import io.concordkv.member.config.ServerSettings;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/// A file of lines `NAME=value`, as shells and container tools read them. The file is data: nothing
/// in it is executed, and variables are not replaced.
///
/// A line may start with `export` and have blanks around `=`. Names have any letter case. Values
/// may have quotes; ` #` starts a comment outside of them. Of a repeated name the last value
/// counts.
///
/// @param path for messages
/// @param values by name in upper case, each with file and line
record EnvFile(String path, Map<String, ServerSettings.Value> values) {
  private static final Pattern LINE =
      Pattern.compile("(?i)(?:export\\s+)?([a-z_][a-z0-9_-]*)\\s*=(.*)", Pattern.DOTALL);

  private static final Pattern COMMENT = Pattern.compile("(?:^|\\s)#.*", Pattern.DOTALL);

  /// @throws ConfigException with file, line, cause and remedy
  static EnvFile read(String path) {
    var file = new EnvFile(path, new LinkedHashMap<>());
    int number = 0;
    for (var line : ConfigText.read(path).split("\r\n|\r|\n", -1)) {
      number++;
      file.add(line.strip(), path + ", line " + number);
    }
    return file;
  }

  private void add(String line, String place) {
    if (line.isEmpty() || line.startsWith("#")) {
      return;
    }
    var parts = LINE.matcher(line);
    if (!parts.matches()) {
      throw new ConfigException(place + ": \"" + line + "\" is not of the form NAME=value");
    }
    var name = parts.group(1).toUpperCase(Locale.ROOT).replace('-', '_');
    var origin = place + ": " + name;
    values.remove(name);
    values.put(name, new ServerSettings.Value(value(parts.group(2).strip(), origin), origin));
  }

  private static String value(String text, String origin) {
    if (!text.startsWith("\"") && !text.startsWith("'")) {
      return literal(COMMENT.matcher(text).replaceFirst("").strip(), origin);
    }
    char quote = text.charAt(0);
    int end = text.indexOf(quote, 1);
    if (end < 0) {
      throw new ConfigException(
          origin + " has a " + quote + " that is not closed: add the closing quote");
    }
    var behind = text.substring(end + 1).strip();
    if (!behind.isEmpty() && !behind.startsWith("#")) {
      throw new ConfigException(
          origin + " has \"" + behind + "\" after the quotes: put all of the value in quotes");
    }
    var value = text.substring(1, end).strip();
    return quote == '"' ? literal(value, origin) : value;
  }

  /// Refuses a value that a shell would replace: used literally, it would be a wrong path or name.
  private static String literal(String value, String origin) {
    if (value.contains("$") || value.contains("`")) {
      throw new ConfigException(
          "%s: variables and commands as in %s are not replaced: write the value itself, or put it in single quotes if it is meant literally"
              .formatted(origin, value));
    }
    return value;
  }
}
