package io.concordkv.sim.mutant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.testkit.Repetitions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

class MutantPatchesTest {
  private static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));
  private static final Path MUTANTS = ROOT.resolve("testing/sim/mutants");

  @TestFactory
  List<DynamicTest> a_patch_applies() {
    return MutantPatch.all(MUTANTS).stream()
        .map(patch ->
            DynamicTest.dynamicTest(
                patch.name(),
                () -> {
                  var mutated = patch.mutated(ROOT);
                  for (var file : patch.files()) {
                    assertThat(mutated.get(file.className()))
                        .isNotEqualTo(Files.readString(ROOT.resolve(file.path())));
                  }
                }))
        .toList();
  }

  @Tag("long")
  @TestFactory
  List<DynamicTest> a_patch_compiles() {
    var forge = new MemoryCompiler();
    var patches =
        MutantPatch.all(MUTANTS).stream()
            .filter(patch -> patch.test().isEmpty() || isInSimulator(patch))
            .toList();
    return Repetitions.sample(4, patches).stream()
        .map(patch ->
            DynamicTest.dynamicTest(
                patch.name(),
                () -> {
                  var mutated = patch.mutated(ROOT);
                  assertThat(forge.compile(mutated)).containsKeys(classNames(mutated));
                }))
        .toList();
  }

  @Test
  void every_known_bug_has_a_patch_or_a_reason_for_having_none() {
    var patched = new TreeSet<>(KnownBugs::compare);
    for (var patch : MutantPatch.all(MUTANTS)) {
      var number = patch.name().split("-", 2)[0];
      assertThat(KnownBugs.compare(patch.row(), number)).as(patch.name()).isZero();
      patched.add(patch.row());
    }
    var reasons = KnownBugs.notApplicable(MUTANTS.resolve("not-applicable.txt"));
    var missing = new ArrayList<>(KnownBugs.all());
    missing.removeIf(row -> patched.contains(row) || reasons.containsKey(row));
    assertThat(missing).isEmpty();
    assertThat(reasons.keySet()).doesNotContainAnyElementsOf(patched);
    assertThat(KnownBugs.all()).containsAll(patched).containsAll(reasons.keySet());
  }

  @Test
  void the_guards_named_by_the_patches_exist() {
    KnownBugs.notApplicable(MUTANTS.resolve("not-applicable.txt"))
        .forEach((row, reason) -> assertThat(ROOT.resolve(reason.file())).as(row).exists());
  }

  @Test
  void a_patch_applies_after_other_lines_moved() {
    assertThat(patch("-b\n+c\n").apply("new\na\nb\nz\n")).isEqualTo("new\na\nc\nz\n");
  }

  @Test
  void a_patch_does_not_apply_to_other_code() {
    assertThatThrownBy(() -> patch("-b\n+c\n").apply("a\nB\nz\n"))
        .isInstanceOf(MutantPatch.Mismatch.class)
        .hasMessageContaining("does not apply");
  }

  @Test
  void a_patch_prefers_the_place_with_its_line_number() {
    var patch = patch("-b\n+c\n");
    assertThat(patch.apply("a\nb\nz\na\nb\nz\n")).isEqualTo("a\nc\nz\na\nb\nz\n");
    assertThatThrownBy(() -> patch.apply("new\na\nb\nz\na\nb\nz\n"))
        .isInstanceOf(MutantPatch.Mismatch.class)
        .hasMessageContaining("several places");
  }

  @Test
  void a_hunk_with_a_wrong_length_is_refused() {
    assertThatThrownBy(() -> patch("-b\n-b\n+c\n"))
        .isInstanceOf(MutantPatch.Mismatch.class)
        .hasMessageContaining("other lengths");
  }

  @Test
  void a_patch_may_change_several_files() {
    var file =
        """
        --- a/lib/raft/src/main/java/io/concordkv/raft/%1$s.java
        +++ b/lib/raft/src/main/java/io/concordkv/raft/%1$s.java
        @@ -1,1 +1,1 @@
        -a
        +b
        """;
    var head = "Row: R1\nBug: planted\nCheck: none\n\n";
    var patch =
        MutantPatch.parse("R1-planted", head + file.formatted("One") + file.formatted("Two"));

    assertThat(patch.files())
        .extracting(PatchedFile::className)
        .containsExactly("io.concordkv.raft.One", "io.concordkv.raft.Two");
    assertThat(patch.files()).allMatch(each -> each.apply("a\n").equals("b\n"));
  }

  /// Whether the class path has the patched classes. `make mutants-by-tests` compiles the others.
  private static boolean isInSimulator(MutantPatch patch) {
    return patch.files().stream()
        .map(file -> "/" + file.className().replace('.', '/') + ".class")
        .allMatch(name -> MutantPatchesTest.class.getResource(name) != null);
  }

  private static String[] classNames(Map<String, String> sources) {
    return sources.keySet().toArray(String[]::new);
  }

  private static PatchedFile patch(String change) {
    return MutantPatch.parse(
            "R1-planted",
            """
            Row: R1
            Bug: planted
            Check: none

            --- a/lib/raft/src/main/java/io/concordkv/raft/Planted.java
            +++ b/lib/raft/src/main/java/io/concordkv/raft/Planted.java
            @@ -1,3 +1,3 @@
             a
            """
                + change
                + " z\n")
        .files()
        .getFirst();
  }
}
