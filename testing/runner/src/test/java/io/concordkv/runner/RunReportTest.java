package io.concordkv.runner;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RunReportTest {
  private static final TestClass FIRST = new TestClass(Path.of("lib"), "a.FirstTest");
  private static final TestClass SECOND = new TestClass(Path.of("lib"), "a.SecondTest");
  private static final ClassResult PASSED = new ClassResult(1, 0, List.of(), List.of());
  private static final ClassResult EMPTY = new ClassResult(0, 0, List.of(), List.of());
  private static final ClassResult SKIPPED = new ClassResult(0, 0, List.of(), List.of("why"));

  private static boolean passes(List<ClassResult> results, String... arguments) {
    var classes = List.of(FIRST, SECOND);
    var report =
        new RunReport(
            classes, RunOptions.parse(arguments), new PrintStream(OutputStream.nullOutputStream()));
    for (int i = 0; i < results.size(); i++) {
      report.add(classes.get(i), Duration.ZERO, results.get(i));
    }
    return report.close();
  }

  @Test
  void a_run_passes_only_if_tests_have_run_and_none_has_failed_or_is_left_out() {
    assertThat(passes(List.of(PASSED, EMPTY))).isTrue();
    assertThat(passes(List.of(PASSED, ClassResult.failure("why")))).isFalse();
    assertThat(passes(List.of(PASSED))).isFalse();
    assertThat(passes(List.of(EMPTY, EMPTY))).isFalse();
  }

  @Test
  void a_skipped_test_fails_a_strict_run() {
    assertThat(passes(List.of(PASSED, SKIPPED))).isTrue();
    assertThat(passes(List.of(PASSED, SKIPPED), "--fail-on-skips")).isFalse();
  }

  @Test
  void each_named_class_must_have_a_test() {
    assertThat(passes(List.of(PASSED, PASSED), "--classes=FirstTest,Sec*")).isTrue();
    assertThat(passes(List.of(PASSED, EMPTY), "--classes=FirstTest,Sec*")).isFalse();
    assertThat(passes(List.of(PASSED, PASSED), "--classes=FirstTest,Typo")).isFalse();
  }
}
