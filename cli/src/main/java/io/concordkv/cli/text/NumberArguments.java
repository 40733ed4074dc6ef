package io.concordkv.cli.text;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;

/// Parses numbers in arguments and creates the error messages.
public final class NumberArguments {
  private NumberArguments() {}

  public static long signed(String text, ExitCode exit) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new CommandFailure(exit, notSigned(text));
    }
  }

  public static long leaseId(String text, String what) {
    try {
      return Long.parseLong(text, 16);
    } catch (NumberFormatException e) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS, what + " (" + notSigned(text) + "), expecting ID in Hex");
    }
  }

  public static long memberId(String text) {
    try {
      return Long.parseUnsignedLong(text, 16);
    } catch (NumberFormatException e) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS, "strconv.ParseUint: parsing \"" + text + "\": invalid syntax");
    }
  }

  public static String notSigned(String text) {
    return "strconv.ParseInt: parsing \"" + text + "\": invalid syntax";
  }
}
