package io.concordkv.runner;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.runner.TestResult.Status;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RunReportTest {
  private static final TestClass FIRST = new TestClass(Path.of("lib"), "a.FirstTest");
  private static final TestClass SECOND = new TestClass(Path.of("lib"), "a.SecondTest");
  private static final ClassResult PASSED = result(Status.PASSED);
  private static final ClassResult EMPTY = new ClassResult(0, List.of());
  private static final ClassResult SKIPPED = result(Status.SKIPPED);

  private static ClassResult result(Status status) {
    return new ClassResult(
        0, List.of(new TestResult(status, "a <b> & \0", 1500, "why, é\nat ]]>")));
  }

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
    assertThat(passes(List.of(PASSED, result(Status.FAILED)))).isFalse();
    assertThat(passes(List.of(PASSED))).isFalse();
    assertThat(passes(List.of(EMPTY, EMPTY))).isFalse();
  }

  @Test
  void the_xml_report_has_each_test_and_each_class_that_was_left_out(@TempDir Path directory)
      throws Exception {
    var file = directory.resolve("results/test.xml");
    var each = Stream.of(Status.values()).map(status -> result(status).tests().getFirst()).toList();
    var sent = ClassResult.decode(new ClassResult(0, each).encode()).orElseThrow();
    assertThat(passes(List.of(sent), "--xml=" + file)).isFalse();

    var report = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(file.toFile());
    var path = XPathFactory.newInstance().newXPath();
    var first = "//testsuite[@name='a.FirstTest'][@tests=3][@failures=1][@skipped=1]/";
    assertThat(path.evaluate(first + "testcase[not(*)][@time=1.5]/@name", report))
        .isEqualTo("a <b> & ?");
    assertThat(path.evaluate(first + "testcase/failure", report)).isEqualTo("why, é\nat ]]>");
    assertThat(path.evaluate(first + "testcase/skipped/@message", report)).isEqualTo("why, é");
    assertThat(path.evaluate("//*[@classname='a.SecondTest']/failure/@message", report))
        .contains("was stopped");
  }

  @Test
  void a_report_that_cannot_be_written_fails_the_run(@TempDir Path directory) {
    assertThat(passes(List.of(PASSED, PASSED), "--xml=" + directory)).isFalse();
  }

  @Test
  void integration_tests_may_have_other_tags() {
    var integration = new TestClass(Path.of("lib"), "a.ThirdIT");
    var options = RunOptions.parse("--tags=a", "--integration-tags=b");
    assertThat(options.tagsOf(FIRST)).isEqualTo("a");
    assertThat(options.tagsOf(integration)).isEqualTo("b");
    assertThat(RunOptions.parse("--tags=a").tagsOf(integration)).isEqualTo("a");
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
