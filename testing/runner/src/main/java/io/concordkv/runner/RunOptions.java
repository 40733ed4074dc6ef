package io.concordkv.runner;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The arguments of a [TestRun].
///
/// @param modules the folders of the modules
/// @param tags `--tags=`: a tag expression of JUnit
/// @param globs `--classes=`: the simple names of classes, with commas; empty for all
/// @param failsOnSkips `--fail-on-skips`: whether a skipped test fails the run
/// @param jvmOptions the other arguments that start with `-` or `@`
record RunOptions(
    List<Path> modules,
    String tags,
    List<String> globs,
    boolean failsOnSkips,
    List<String> jvmOptions) {
  static RunOptions parse(String... arguments) {
    var modules = new ArrayList<Path>();
    var jvmOptions = new ArrayList<String>();
    var tags = "any() | none()";
    var classes = "";
    boolean failsOnSkips = false;
    for (var argument : arguments) {
      var value = argument.substring(argument.indexOf('=') + 1);
      if (argument.startsWith("--tags=")) {
        tags = value;
      } else if (argument.startsWith("--classes=")) {
        classes = value;
      } else if (argument.equals("--fail-on-skips")) {
        failsOnSkips = true;
      } else if (argument.startsWith("-") || argument.startsWith("@")) {
        jvmOptions.add(argument);
      } else {
        modules.add(Path.of(argument));
      }
    }
    var globs = classes.isEmpty() ? List.<String>of() : List.of(classes.split(",", -1));
    return new RunOptions(modules, tags, globs, failsOnSkips, jvmOptions);
  }

  boolean selects(TestClass test) {
    return globs.isEmpty() || globs.stream().anyMatch(test::matches);
  }
}
