package io.concordkv.house;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The documents and the Makefile name only files, tests and targets that exist. Maven runs a test
/// pattern that matches nothing without an error, so only this test notices a renamed class.
class DocumentsTest {
  private static final Path ROOT = ProjectLayout.checkout();
  private static final Pattern LINK = Pattern.compile("]\\((?!http)([^)#]+)[^)]*\\)");
  private static final Pattern TARGET = Pattern.compile("(?m)(?:^|`)make ([a-z][a-z-]*)");
  private static final Pattern TESTS = Pattern.compile("-D(?:it\\.)?test='?([^' ]+)");

  /// Matches no test intentionally, to skip the unit tests.
  private static final String NO_TEST = "NoUnitTest";

  @Test
  void links_lead_to_files() {
    var broken = new ArrayList<String>();
    documents()
        .forEach((file, text) ->
            matches(LINK, text)
                .filter(link -> !Files.exists(ROOT.resolve(file).resolveSibling(link)))
                .forEach(link -> broken.add(file + ": " + link)));
    assertThat(broken).isEmpty();
  }

  @Test
  void make_targets_exist() {
    var targets =
        matches(Pattern.compile("(?m)^([a-z][a-z0-9-]*):"), read(ROOT.resolve("Makefile")))
            .collect(Collectors.toSet());
    var missing = new ArrayList<String>();
    documents()
        .forEach((file, text) ->
            matches(TARGET, text)
                .filter(target -> !targets.contains(target))
                .forEach(target -> missing.add(file + ": make " + target)));
    assertThat(targets).contains("test");
    assertThat(missing).isEmpty();
  }

  @Test
  void commands_name_tests_that_exist() throws IOException {
    var classes = testClasses();
    var texts = new TreeMap<>(documents());
    texts.put(Path.of("Makefile"), read(ROOT.resolve("Makefile")));
    var missing = new ArrayList<String>();
    texts.forEach((file, text) ->
        matches(TESTS, text)
            .flatMap(names -> Stream.of(names.split(",")))
            .map(name -> name.replaceAll("\\$\\(\\w+\\)|#.*", ""))
            .filter(name -> !name.isEmpty() && !name.equals(NO_TEST))
            .filter(name -> classes.stream().noneMatch(glob(name).asMatchPredicate()))
            .forEach(name -> missing.add(file + ": " + name)));
    assertThat(missing).isEmpty();
  }

  private static Pattern glob(String name) {
    return Pattern.compile(name.replace("*", ".*"));
  }

  private static Stream<String> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().map((MatchResult found) -> found.group(1));
  }

  private static Set<String> testClasses() throws IOException {
    var names = new TreeSet<String>();
    for (var module : ProjectLayout.folders().toList()) {
      var folder = module.resolve("src/test/java");
      if (Files.isDirectory(folder)) {
        try (var files = Files.walk(folder)) {
          files
              .map(file -> file.getFileName().toString())
              .filter(name -> name.endsWith(".java"))
              .forEach(name -> names.add(name.substring(0, name.length() - ".java".length())));
        }
      }
    }
    return names;
  }

  /// Returns the text of each page by its path in the checkout.
  private static Map<Path, String> documents() {
    try (var top = Files.list(ROOT);
        var pages = Files.walk(ROOT.resolve("docs"))) {
      List<Path> files =
          Stream.concat(top, pages).filter(file -> file.toString().endsWith(".md")).toList();
      assertThat(files).isNotEmpty();
      var texts = new TreeMap<Path, String>();
      files.forEach(file -> texts.put(ROOT.relativize(file), read(file)));
      return texts;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
