package io.concordkv.house;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Rules that keep every test in one of the two parts of the build: `make test` leaves out the
/// tests with the tag `long`, and `make test-long` runs these and those with the tag `scaled`.
final class TestParts {
  private static final String LONG = "@Tag(\"long\")";
  private static final String SCALED = "@Tag(\"scaled\")";
  private static final Pattern TAG = Pattern.compile("(?m)^\\s*(@Tags?\\b.*)$");
  private static final Pattern TEST =
      Pattern.compile(
          "(?m)^\\s*@(Test|TestFactory|TestTemplate|ParameterizedTest|RepeatedTest)\\b");

  /// The names that the configuration of Surefire and Failsafe includes.
  private static final Pattern INCLUDED = Pattern.compile(".*(Test|Property|IT)\\.java");

  private TestParts() {}

  /// Returns the tags that belong to no part of the build.
  static List<String> unknownTags(List<Path> directories) {
    var found = new ArrayList<String>();
    for (var file : NamingRules.javaFiles(directories)) {
      TAG.matcher(read(file))
          .results()
          .map(tag -> tag.group(1).strip())
          .filter(tag -> !tag.equals(LONG) && !tag.equals(SCALED))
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
      if (text.contains("Repetitions.of(") && TEST.matcher(text).find() && !text.contains(SCALED)) {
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
