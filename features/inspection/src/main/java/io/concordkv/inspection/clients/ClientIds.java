package io.concordkv.inspection.clients;

import java.util.Arrays;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The ids of watches and connections: hexadecimal numbers with hyphens. The first number is the
/// member.
final class ClientIds {
  private static final Pattern FORM = Pattern.compile("\\p{XDigit}{1,16}(-\\p{XDigit}{1,16}){0,2}");

  private ClientIds() {}

  static String of(long... numbers) {
    return Arrays.stream(numbers).mapToObj(Long::toHexString).collect(Collectors.joining("-"));
  }

  /// Returns the numbers of an id; none if `text` is no id.
  static long[] parse(String text) {
    var id = text.strip();
    return FORM.matcher(id).matches()
        ? Arrays.stream(id.split("-")).mapToLong(each -> Long.parseUnsignedLong(each, 16)).toArray()
        : new long[0];
  }
}
