package io.concordkv.runner;

import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.PatternSyntaxException;

/// A class with tests.
///
/// @param module the folder of its module
/// @param name its qualified name
record TestClass(Path module, String name) {
  /// Returns the classes of `module` with the names that Surefire and Failsafe include. It reads
  /// the sources, because the compiled classes may include deleted ones.
  static List<TestClass> in(Path module) throws IOException {
    var sources = module.resolve("src/test/java");
    if (!Files.isDirectory(sources)) {
      return List.of();
    }
    try (var files = Files.walk(sources)) {
      return files
          .map(file -> sources.relativize(file).toString().replace(File.separatorChar, '.'))
          .filter(file -> file.matches(".*(Test|Property|IT)\\.java"))
          .sorted()
          .map(file -> new TestClass(module, file.substring(0, file.lastIndexOf('.'))))
          .toList();
    }
  }

  String simpleName() {
    return name.substring(name.lastIndexOf('.') + 1);
  }

  /// Whether the simple name matches a glob, such as `Lsm*Test`. A malformed glob matches no name,
  /// so the report lists it as unused.
  boolean matches(String glob) {
    try {
      return FileSystems.getDefault().getPathMatcher("glob:" + glob).matches(Path.of(simpleName()));
    } catch (PatternSyntaxException malformed) {
      return false;
    }
  }

  /// Whether the class uses real processes, sockets and clocks.
  boolean isIntegration() {
    return name.endsWith("IT");
  }

  /// The file for the output and the failures of the class.
  Path output() {
    return module.resolve("target/test-reports").resolve(name + ".txt");
  }

  @Override
  public String toString() {
    return module + " " + simpleName();
  }
}
