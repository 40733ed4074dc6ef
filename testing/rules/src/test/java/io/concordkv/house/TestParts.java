package io.concordkv.house;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Rules that keep every test in a part of the build. docs/internals/testing.md has the tags.
final class TestParts {
  private static final Pattern KNOWN_TAG =
      Pattern.compile("@Tag\\(\"(smoke|heavy|long|scaled|protocol|upgrade)\"\\)");
  private static final Pattern AMOUNT = Pattern.compile("Repetitions\\.(of|seeds)\\(");
  private static final Pattern TAG = Pattern.compile("(?m)^\\s*(@Tags?\\b.*)$");
  private static final Pattern TEST =
      Pattern.compile(
          "(?m)^\\s*@(Test|TestFactory|TestTemplate|ParameterizedTest|RepeatedTest)\\b");

  /// The names that the runner and the configuration of Maven include.
  private static final Pattern INCLUDED = Pattern.compile(".*(Test|Property|IT)\\.java");

  private TestParts() {}

  /// Returns the tags that belong to no part of the build.
  static List<String> unknownTags(List<Path> directories) {
    var found = new ArrayList<String>();
    for (var file : NamingRules.javaFiles(directories)) {
      TAG.matcher(read(file))
          .results()
          .map(tag -> tag.group(1).strip())
          .filter(tag -> !KNOWN_TAG.matcher(tag).matches())
          .forEach(tag -> found.add(file.getFileName() + " has " + tag));
    }
    return found;
  }

  /// Returns the files with tests whose names the build does not include. Subclasses run the tests
  /// of abstract classes and interfaces.
  static List<String> ignoredFiles(List<Path> directories) {
    var found = new ArrayList<String>();
    for (var file : NamingRules.javaFiles(directories)) {
      var name = file.getFileName().toString();
      var text = read(file);
      var type = name.replace(".java", "");
      boolean inherited =
          Pattern.compile("(?m)^(public )?(abstract class|interface) " + type + "\\b")
              .matcher(text)
              .find();
      if (TEST.matcher(text).find() && !inherited && !INCLUDED.matcher(name).matches()) {
        found.add(name);
      }
    }
    return found;
  }

  /// Returns the files with tests whose full amount of repetitions would never run.
  static List<Path> withoutFullRun(List<Path> directories) {
    var found = new ArrayList<Path>();
    for (var file : NamingRules.javaFiles(directories)) {
      var text = read(file);
      boolean repeated =
          Stream.of("scaled", "long", "protocol")
              .anyMatch(tag -> text.contains("@Tag(\"" + tag + "\")"));
      if (AMOUNT.matcher(text).find() && TEST.matcher(text).find() && !repeated) {
        found.add(file);
      }
    }
    return found;
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
