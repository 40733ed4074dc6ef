package io.concordkv.house;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// The stages in `.ci/stages` together run every test and every linter.
final class CiStagesTest {
  /// These targets only combine or repeat the tests of others.
  private static final List<String> SHORTCUTS =
      List.of("test-all", "test-clients", "test-unit", "test-e2e");

  private final Path root = ProjectLayout.checkout();
  private final String makefile = ProjectLayout.makefiles();
  private final List<List<String>> stages =
      Files.readAllLines(root.resolve(".ci/stages")).stream()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .map(line -> List.of(line.split("\\s+", -1)))
          .toList();

  CiStagesTest() throws IOException {}

  private List<String> inMakefile(String pattern) {
    return Pattern.compile("(?m)^" + pattern)
        .matcher(makefile)
        .results()
        .map(found -> found.group(1))
        .toList();
  }

  private static String variable(List<String> stage, String prefix, String otherwise) {
    return stage.stream()
        .filter(word -> word.startsWith(prefix))
        .map(word -> word.substring(prefix.length()))
        .findAny()
        .orElse(otherwise);
  }

  @Test
  void each_target_that_tests_or_lints_is_in_a_stage() {
    var run = new TreeSet<>(SHORTCUTS);
    stages.forEach(stage -> run.addAll(stage.subList(2, stage.size())));
    run.addAll(List.of(inMakefile("lint-all: ([^#]*)").getFirst().split(" ", -1)));
    assertThat(inMakefile("((test|lint)[a-z0-9-]*):")).contains("test-cpp").isSubsetOf(run);
    assertThat(run).contains("conformance", "differential", "sim");
  }

  @Test
  void each_stage_has_a_name_of_its_own_and_a_documented_group() throws IOException {
    assertThat(stages).map(stage -> stage.get(1)).doesNotHaveDuplicates();
    assertThat(Files.readString(root.resolve("docs/internals/testing.md")))
        .contains(stages.stream().map(stage -> "`" + stage.getFirst() + "`").toList());
  }

  @Test
  void the_long_tests_of_any_class_are_in_exactly_one_stage() {
    for (var module :
        ProjectLayout.folders().map(folder -> folder.getFileName().toString()).toList()) {
      for (char initial = 'A'; initial <= 'Z'; initial++) {
        var name = Path.of(initial + "Test");
        assertThat(stages)
            .as("%s in %s", name, module)
            .filteredOn(stage -> runsLongTests(stage, module, name))
            .hasSize(1);
      }
    }
  }

  private static boolean runsLongTests(List<String> stage, String module, Path name) {
    var modules = variable(stage, "MODULE=", module);
    var glob = "glob:" + variable(stage, "CLASS=", "*");
    return stage.contains("test-long")
        && List.of(modules.split("[!,]", -1)).contains(module) != modules.startsWith("!")
        && name.getFileSystem().getPathMatcher(glob).matches(name);
  }

  @Test
  void each_class_that_needs_other_programs_is_named_by_a_target() throws IOException {
    var sources =
        ProjectLayout.folders()
            .map(folder -> folder.resolve("src/test"))
            .filter(Files::isDirectory)
            .toList();
    var tag = Pattern.compile("(?m)^ *@Tag\\(\"(protocol|upgrade)\"");
    var tagged = new TreeSet<String>();
    for (var file : NamingRules.javaFiles(sources)) {
      var name = file.getFileName().toString().replace(".java", "");
      tag.matcher(Files.readString(file))
          .results()
          .forEach(found -> tagged.add(found.group(1) + "," + name));
    }
    var named = String.join("|", inMakefile(".*call long-tests,([\\w,*]+)")).replace("*", ".*");
    assertThat(tagged).isNotEmpty().allMatch(each -> each.matches(named));
  }

  @Test
  void no_stage_sets_a_variable_that_the_script_overrides() {
    assertThat(stages.stream().flatMap(List::stream))
        .noneMatch(word -> word.matches("(AMOUNT|ROTATION|RESULTS|OPTIONS)=.*"));
  }
}
