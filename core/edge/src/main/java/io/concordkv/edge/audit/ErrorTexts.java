package io.concordkv.edge.audit;

import java.util.regex.Pattern;

/// Shortens the errors that may quote a value, a query or the settings of a plugin.
final class ErrorTexts {
  /// Any write may fail with the words of a validator.
  private static final Pattern VALIDATOR =
      Pattern.compile("concordkv: validator [^ :]+( refuses the value| failed)?");

  private static final Pattern READS_VALUES =
      Pattern.compile("concordkv\\.v1\\.(Validators|Indexes|Series)/");

  /// An error up to its details.
  private static final Pattern CAUSE = Pattern.compile("(concordkv: |etcdserver: )?[^:\"(]*");

  private ErrorTexts() {}

  /// @param method the full name
  static String withoutValues(String method, String error) {
    var validator = VALIDATOR.matcher(error);
    if (validator.find()) {
      return error.substring(0, validator.end());
    }
    var cause = CAUSE.matcher(error);
    return READS_VALUES.matcher(method).lookingAt() && cause.lookingAt() ? cause.group() : error;
  }
}
