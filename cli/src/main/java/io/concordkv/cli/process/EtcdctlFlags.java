package io.concordkv.cli.process;

import io.concordkv.member.config.CommandWords;
import io.concordkv.member.config.ConfigException;
import java.util.ArrayList;
import java.util.List;

/// The global flags of `etcdctl` on the command lines of `snapshot verify|restore|status`.
///
/// Scripts put them, and those of the command, also before the word `snapshot`. The flags of a
/// connection have no effect here, because these commands only work on files. Nor have the flags of
/// `etcdutl` that tune its database.
final class EtcdctlFlags {
  static final String WRITE_OUT = "write-out";
  private static final String WRITE_OUT_SHORT = "w";

  private static final List<String> SWITCHES =
      List.of(
          "hex",
          "debug",
          "insecure-transport",
          "insecure-skip-tls-verify",
          "insecure-discovery",
          RestoreFlags.COMPACTED,
          RestoreFlags.KEEP,
          RestoreFlags.ALLOW_MISSING,
          RestoreFlags.SKIP_HASH);

  private static final List<String> WITHOUT_EFFECT =
      List.of(
          "hex",
          "debug",
          "insecure-transport",
          "insecure-skip-tls-verify",
          "insecure-discovery",
          "initial-memory-map-size",
          "timeout",
          "endpoints",
          "cacert",
          "cert",
          "key",
          "user",
          "password",
          "auth-jwt-token",
          "command-timeout",
          "dial-timeout",
          "keepalive-time",
          "keepalive-timeout",
          "max-request-bytes",
          "max-recv-bytes",
          "d",
          "discovery-srv",
          "discovery-srv-name");

  private EtcdctlFlags() {}

  /// Returns the words with the flags in front of `snapshot` moved to the end. Other command lines
  /// stay as they are.
  static List<String> last(List<String> words) {
    if (words.isEmpty() || !words.getFirst().startsWith("-") || !words.contains("snapshot")) {
      return words;
    }
    try {
      var parsed = parse(words);
      var operands = parsed.operands();
      if (operands.isEmpty()
          || !operands.getFirst().equals("snapshot")
          || !SnapshotFiles.knows(operands.subList(1, operands.size()))) {
        return words;
      }
      var ordered = new ArrayList<>(operands.subList(0, 2));
      ordered.addAll(parsed.flagWords());
      ordered.add("--");
      ordered.addAll(operands.subList(2, operands.size()));
      return ordered;
    } catch (ConfigException incomplete) {
      return words;
    }
  }

  private static CommandWords parse(List<String> words) {
    return CommandWords.ofServer(words, SWITCHES.toArray(String[]::new));
  }

  /// Parses the words after the name of the command, without the flags that have no effect.
  static CommandWords effective(List<String> words) {
    var parsed = parse(words);
    parsed.flags().keySet().removeAll(WITHOUT_EFFECT);
    var format = parsed.flags().remove(WRITE_OUT_SHORT);
    if (format != null) {
      parsed.flags().put(WRITE_OUT, format);
    }
    return parsed;
  }
}
