package io.concordkv.runner;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs a module whose tests end in each possible way.
final class TestRunIT {
  private static final String CLASS_PATH = System.getProperty("java.class.path");
  private static final Map<String, String> CLASSES =
      Map.of(
          "AbortTest", "@Test void ends() { Runtime.getRuntime().halt(0); }",
          "FailureTest", "@Test void fails() { throw new AssertionError(\"planted\"); }",
          "HangingIT", "@Test void hangs() throws Exception { Thread.currentThread().join(); }",
          "PassingIT",
              """
              @Test void passes(TestReporter reporter) {
                System.out.print("said " + System.getProperty("word"));
                reporter.publishEntry("warning", "large");
              }
              @Test @Tag("long") void fails() { throw new AssertionError(); }\
              """,
          "SetupTest", "@BeforeAll static void fails() { throw new Error(); } @Test void no() {}",
          "SkipTest", "@Test void skips() { Assumptions.abort(\"no program\"); }");

  @TempDir static Path module;

  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  @BeforeAll
  static void compile() throws IOException {
    var sources = Files.createDirectories(module.resolve("src/test/java"));
    var classes = Files.createDirectories(module.resolve("target/test-classes"));
    Files.writeString(module.resolve("target/test-classpath"), CLASS_PATH);
    Files.writeString(module.resolve("test.args"), "-Dword=hello");
    var arguments = new ArrayList<>(List.of("-cp", CLASS_PATH, "-d", classes.toString()));
    for (var each : CLASSES.entrySet()) {
      var text =
          "import org.junit.jupiter.api.*; class %s { %s }"
              .formatted(each.getKey(), each.getValue());
      arguments.add(Files.writeString(sources.resolve(each.getKey() + ".java"), text).toString());
    }
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, arguments.toArray(String[]::new)))
        .isZero();
  }

  private boolean run(String classes) throws Exception {
    var options =
        RunOptions.parse(
            module.toString(), "--tags=!long", "-XX:TieredStopAtLevel=1", "--classes=" + classes);
    return new TestRun(options, new PrintStream(printed, true, UTF_8)).run();
  }

  @Test
  void a_class_runs_with_the_tags_of_the_run_and_the_options_of_its_module() throws Exception {
    assertThat(run("Pass*")).isTrue();
    assertThat(printed.toString(UTF_8))
        .endsWith("warning: large\n\n1 passed, 0 failed, 0 skipped\n");
    assertThat(module.resolve("target/test-reports/PassingIT.txt"))
        .content()
        .contains("said hello");
  }

  @Test
  void each_failure_is_named_and_an_ended_jvm_does_not_stop_the_other_classes() throws Exception {
    assertThat(run("*Test")).isFalse();
    assertThat(printed.toString(UTF_8))
        .contains("AbortTest the JVM ended with the exit code 0")
        .contains("FailureTest fails()\njava.lang.AssertionError: planted")
        .contains("SetupTest SetupTest\njava.lang.Error")
        .contains("SkipTest skips(): no program")
        .endsWith("\n0 passed, 3 failed, 1 skipped\n");
  }

  @Test
  void a_signal_ends_the_workers_and_names_the_classes_that_are_left_out() throws Exception {
    var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var process =
        new ProcessBuilder(
                java,
                "-cp",
                CLASS_PATH,
                TestRun.class.getName(),
                module.toString(),
                "--tags=!long",
                "--classes=*IT",
                "-XX:TieredStopAtLevel=1")
            .start();
    try (var lines = process.inputReader(UTF_8)) {
      while (!Files.exists(module.resolve("target/test-reports/HangingIT.txt"))) {
        assertThat(process.waitFor(20, TimeUnit.MILLISECONDS)).isFalse();
      }
      var workers = process.descendants().toList();
      process.toHandle().destroy();
      assertThat(lines.lines()).anyMatch(line -> line.matches("left out: .* HangingIT"));
      assertThat(process.waitFor()).isNotZero();
      assertThat(workers).isNotEmpty().allSatisfy(worker -> worker.onExit().join());
    }
  }
}
