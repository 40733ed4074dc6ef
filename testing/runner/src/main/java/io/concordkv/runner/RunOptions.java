package io.concordkv.runner;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The arguments of a [TestRun].
///
/// @param modules the folders of the modules
/// @param tags `--tags=`: a tag expression of JUnit
/// @param integrationTags `--integration-tags=`: replaces `tags` for the classes with the suffix
///   `IT`
/// @param xmlFile `--xml=`: the file for the results as JUnit XML
/// @param globs `--classes=`: the simple names of classes, with commas; empty for all
/// @param failsOnSkips `--fail-on-skips`: whether a skipped test fails the run
/// @param jvmOptions the other arguments that start with `-` or `@`
record RunOptions(
    List<Path> modules,
    String tags,
    Optional<String> integrationTags,
    Optional<Path> xmlFile,
    List<String> globs,
    boolean failsOnSkips,
    List<String> jvmOptions) {
  static RunOptions parse(String... arguments) {
    var modules = new ArrayList<Path>();
    var jvmOptions = new ArrayList<String>();
    var tags = "any() | none()";
    Optional<String> integrationTags = Optional.empty();
    Optional<Path> xmlFile = Optional.empty();
    var classes = "";
    boolean failsOnSkips = false;
    for (var argument : arguments) {
      var value = argument.substring(argument.indexOf('=') + 1);
      if (argument.startsWith("--tags=")) {
        tags = value;
      } else if (argument.startsWith("--integration-tags=")) {
        integrationTags = Optional.of(value);
      } else if (argument.startsWith("--xml=")) {
        xmlFile = Optional.of(Path.of(value));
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
    return new RunOptions(modules, tags, integrationTags, xmlFile, globs, failsOnSkips, jvmOptions);
  }

  String tagsOf(TestClass test) {
    return test.isIntegration() ? integrationTags.orElse(tags) : tags;
  }

  boolean selects(TestClass test) {
    return globs.isEmpty() || globs.stream().anyMatch(test::matches);
  }
}
