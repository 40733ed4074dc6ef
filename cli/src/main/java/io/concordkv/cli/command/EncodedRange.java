package io.concordkv.cli.command;

import com.google.protobuf.ByteString;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.member.text.ByteText;
import java.util.List;

/// A key range as the API encodes it.
///
/// @param end the exclusive end. It is empty for a single key, and one zero byte for all keys from
///   `key` on
public record EncodedRange(ByteString key, ByteString end) {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  public static EncodedRange of(
      List<String> arguments, boolean prefix, boolean fromKey, String usage) {
    if (prefix && fromKey) {
      throw bad("`--prefix` and `--from-key` cannot be set at the same time, choose one");
    }
    if (arguments.isEmpty()) {
      throw bad(usage);
    }
    if ((prefix || fromKey) && arguments.size() > 1) {
      throw bad(
          "too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
    }
    if (arguments.size() > 2) {
      throw bad(usage);
    }
    var key = ByteText.encode(arguments.getFirst());
    if (prefix || fromKey) {
      var range = PrefixRange.of(key);
      return new EncodedRange(range.key(), fromKey ? ZERO : range.end());
    }
    var end = arguments.size() > 1 ? ByteText.encode(arguments.get(1)) : ByteString.EMPTY;
    return new EncodedRange(key, end);
  }

  private static CommandFailure bad(String message) {
    return new CommandFailure(ExitCode.BAD_ARGUMENTS, message);
  }
}
