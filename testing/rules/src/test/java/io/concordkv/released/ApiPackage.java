package io.concordkv.released;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// One line of `packaging/java-api.txt`, the list of the supported API.
///
/// @param name the package below `io.concordkv`
/// @param types the supported types, or empty for all public ones
record ApiPackage(String module, String name, List<String> types) {
  static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));

  static List<ApiPackage> all() throws IOException {
    return Files.readAllLines(ROOT.resolve("packaging/java-api.txt")).stream()
        .filter(line -> line.matches("\\w.*"))
        .map(line -> List.of(line.strip().split(" +", -1)))
        .map(words -> new ApiPackage(words.get(0), words.get(1), words.subList(2, words.size())))
        .toList();
  }

  /// Whether the type with this binary name is supported. A nested type follows its outer one.
  boolean contains(String type) {
    int dot = type.lastIndexOf('.');
    return type.substring(0, dot).equals("io.concordkv." + name)
        && (types.isEmpty() || types.contains(type.substring(dot + 1).replaceFirst("\\$.*", "")));
  }
}
