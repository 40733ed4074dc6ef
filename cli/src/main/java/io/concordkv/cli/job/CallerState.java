package io.concordkv.cli.job;

import io.concordkv.member.text.ByteText;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The environment, the file descriptors and their limit that the caller gave to `bin/concord`.
///
/// The launcher records them, because they do not reach Java unchanged: it sets the locale and
/// variables of its own, its shell drops names such as `a.b`, and the JVM opens further files and
/// raises the limit.
final class CallerState {
  /// The environment in base64, with a zero byte after each variable. Only Linux provides it.
  private static final String ENVIRONMENT = "_CONCORD_CALLER";

  /// Empty, or the caller's `LC_ALL=…`.
  private static final String LOCALE = "concord.caller.locale";

  /// The open descriptors, separated by commas. Only Linux provides them.
  private static final String DESCRIPTORS = "concord.caller.descriptors";

  /// The soft limit of open files.
  private static final String FILE_LIMIT = "concord.caller.files";

  private CallerState() {}

  /// Returns the soft limit of open files, or [Long#MAX_VALUE] if it is unknown.
  static long fileLimit() {
    return Long.getLong(FILE_LIMIT, Long.MAX_VALUE);
  }

  /// Whether the launcher has started this process on Linux. It then runs only this command.
  static boolean isLinuxCommand() {
    return !System.getProperty(DESCRIPTORS, "").isEmpty();
  }

  /// Requires [#isLinuxCommand].
  static Set<Integer> descriptors() {
    return Stream.of(System.getProperty(DESCRIPTORS, "").split(","))
        .map(Integer::valueOf)
        .collect(Collectors.toSet());
  }

  /// Returns a modifiable map, with texts of [ByteText].
  static Map<String, String> environment() {
    var variables = new LinkedHashMap<String, String>();
    var recorded = System.getenv().getOrDefault(ENVIRONMENT, "");
    if (!recorded.isEmpty()) {
      Stream.of(ByteText.decode(Base64.getMimeDecoder().decode(recorded)).split("\0"))
          .forEach(each -> add(variables, each));
      return variables;
    }
    variables.putAll(System.getenv());
    variables.remove(ENVIRONMENT);
    var locale = System.getProperty(LOCALE);
    if (locale != null) {
      variables.remove("LC_ALL");
      add(variables, locale);
    }
    return variables;
  }

  private static void add(Map<String, String> variables, String assignment) {
    int sign = assignment.indexOf('=');
    if (sign > 0) {
      variables.putIfAbsent(assignment.substring(0, sign), assignment.substring(sign + 1));
    }
  }
}
