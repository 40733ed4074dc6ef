package io.concordkv.cli.print;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import java.util.Locale;

/// The formats of `--write-out`.
public enum OutputFormat {
  SIMPLE,
  JSON,
  FIELDS,
  TABLE,
  PROTOBUF;

  public static OutputFormat parse(String text) {
    for (var format : values()) {
      if (format.text().equals(text.toLowerCase(Locale.ROOT))) {
        return format;
      }
    }
    throw new CommandFailure(
        ExitCode.BAD_FEATURE,
        "unsupported output format \"" + text + "\" (use simple, json, fields, table or protobuf)");
  }

  /// Returns the failure of a command that does not have this format.
  public CommandFailure unsupported() {
    return new CommandFailure(ExitCode.BAD_FEATURE, text() + " not supported as output format");
  }

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
