package io.concordkv.cli.text;

import io.concordkv.member.text.ByteText;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// The arguments of this process with all their bytes. Java replaces bytes that its character set
/// lacks, so that different arguments become equal. Linux keeps the original.
public final class ProgramArguments {
  private static final Path ORIGINAL = Path.of("/proc/self/cmdline");
  private static final char REPLACEMENT = '\ufffd';

  private ProgramArguments() {}

  /// @param decoded the arguments that Java passes to `main`
  /// @throws IllegalArgumentException if bytes of an argument are lost
  public static List<String> of(String[] decoded) {
    var arguments = List.of(decoded);
    if (arguments.stream().allMatch(ProgramArguments::isAscii)) {
      return arguments;
    }
    byte[] original;
    try {
      original = Files.readAllBytes(ORIGINAL);
    } catch (IOException notLinux) {
      original = new byte[0];
    }
    var charset = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
    return restored(arguments, original, charset);
  }

  /// @param original the command line of the process, with a zero byte after each word
  /// @param charset character set of the decoded arguments
  static List<String> restored(List<String> decoded, byte[] original, Charset charset) {
    var words = words(original);
    var last = words.subList(Math.max(0, words.size() - decoded.size()), words.size());
    if (last.stream().map(word -> new String(word, charset)).toList().equals(decoded)) {
      return last.stream().map(ByteText::decode).toList();
    }
    for (var argument : decoded) {
      if (argument.indexOf(REPLACEMENT) >= 0) {
        throw new IllegalArgumentException(
            "the argument \"" + argument + "\" is not UTF-8; give the value on standard input");
      }
    }
    return decoded;
  }

  private static List<byte[]> words(byte[] original) {
    var words = new ArrayList<byte[]>();
    var start = 0;
    for (var i = 0; i < original.length; i++) {
      if (original[i] == 0) {
        words.add(Arrays.copyOfRange(original, start, i));
        start = i + 1;
      }
    }
    return words;
  }

  private static boolean isAscii(String text) {
    return StandardCharsets.US_ASCII.newEncoder().canEncode(text);
  }
}
