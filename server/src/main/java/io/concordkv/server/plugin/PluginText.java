package io.concordkv.server.plugin;

import org.jspecify.annotations.Nullable;

/// Makes text from plugins and clients fit into a line of the log or a status of gRPC.
final class PluginText {
  /// Many clients accept 8 KiB of headers, and a character takes up to 9 bytes there.
  private static final int MAX_CHARS = 400;

  private PluginText() {}

  static String line(@Nullable String text) {
    var whole = String.valueOf(text);
    var cut = whole.length() > MAX_CHARS ? whole.substring(0, MAX_CHARS) + "..." : whole;
    return cut.replaceAll("[\\p{Cc}\\p{Cs}]", "?");
  }
}
