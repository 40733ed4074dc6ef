package io.concordkv.released;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// A library that programs import, with its supported packages.
///
/// @param sources the root of its source files
record ApiModule(String name, Path sources, List<String> packages) {
  static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));

  /// The sentence with which the `package-info.java` of each unsupported package ends.
  static final String INTERNAL = "This package is internal.";

  private static final String SOURCES = "src/main/java";
  private static final Pattern NAME = Pattern.compile("(?m)^module (\\S+)");
  private static final Pattern EXPORT = Pattern.compile("(?m)^ +exports (\\S+);");

  /// Returns the modules with a `module-info.java`, and the two automatic ones.
  static List<ApiModule> all() throws IOException {
    var all = new ArrayList<ApiModule>();
    for (var sources : shippedSources()) {
      var descriptor = sources.resolve("module-info.java");
      if (Files.exists(descriptor)) {
        var text = Files.readString(descriptor);
        all.add(new ApiModule(groups(NAME, text).getFirst(), sources, groups(EXPORT, text)));
      }
    }
    for (var name : List.of("junit", "spring")) {
      var sources = ROOT.resolve("clients").resolve(name).resolve(SOURCES);
      var supported = new ArrayList<String>();
      for (var each : packagesIn(sources)) {
        if (!isMarkedInternal(sources, each)) {
          supported.add(each);
        }
      }
      all.add(new ApiModule("io.concordkv." + name, sources, supported));
    }
    return all;
  }

  /// Returns the source roots of all modules except the benchmarks and the test tools.
  static List<Path> shippedSources() throws IOException {
    try (var modules =
        Files.find(
            ROOT, 2, (path, _) -> Files.isDirectory(path.resolve(SOURCES + "/io/concordkv")))) {
      return modules
          .filter(module -> !module.startsWith(ROOT.resolve("bench")))
          .filter(module -> !module.startsWith(ROOT.resolve("testing")))
          .map(module -> module.resolve(SOURCES))
          .sorted()
          .toList();
    }
  }

  static List<String> packagesIn(Path sources) throws IOException {
    try (var files = Files.walk(sources.resolve("io"))) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> sources.relativize(file.getParent()).toString().replace('/', '.'))
          .distinct()
          .sorted()
          .toList();
    }
  }

  static boolean isMarkedInternal(Path sources, String name) throws IOException {
    return Files.readString(folder(sources, name).resolve("package-info.java")).contains(INTERNAL);
  }

  /// Returns the source files of the supported packages.
  List<Path> files() throws IOException {
    var all = new ArrayList<Path>();
    for (var each : packages) {
      try (var files = Files.list(folder(sources, each))) {
        files.filter(Files::isRegularFile).sorted().forEach(all::add);
      }
    }
    return all;
  }

  /// Whether the type with this binary name is in a supported package.
  boolean contains(String type) {
    return packages.contains(type.substring(0, type.lastIndexOf('.')));
  }

  private static Path folder(Path sources, String name) {
    return sources.resolve(name.replace('.', '/'));
  }

  private static List<String> groups(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> found.group(1)).toList();
  }
}
