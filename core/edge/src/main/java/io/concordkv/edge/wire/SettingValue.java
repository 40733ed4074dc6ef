package io.concordkv.edge.wire;

/// One setting of a running server, for display.
///
/// @param name the flag without dashes
/// @param value the text that the server has read; [#HIDDEN] in place of a secret
/// @param origin the kind of place that has the value
/// @param source that place: the flag, the variable or the path of the file; empty for a default
public record SettingValue(String name, String value, Origin origin, String source) {
  public static final String HIDDEN = "(hidden)";

  /// The places of settings, by rising precedence.
  public enum Origin {
    DEFAULT,
    FILE,
    VARIABLE,
    FLAG
  }
}
