package io.concordkv.runner;

import io.concordkv.runner.TestResult.Status;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import javax.xml.stream.XMLStreamException;

/// Prints a line for each class, and a summary. Thread-safe.
final class RunReport {
  private static final int SLOWEST = 10;
  private static final int FAILURES_OF_CLASS = 5;
  private static final int LINES_OF_FAILURE = 25;
  private static final int LINE_LENGTH = 400;
  private static final String TARGETS =
      "`make test-long` runs the long tests, and `make test` with MODULE or CLASS the others";

  record Finished(TestClass test, Duration time, ClassResult result) {
    @Override
    public String toString() {
      return String.format(
          Locale.ROOT,
          "%-6s %6.1f s %6.1f cpu %4d tests  %s",
          result.with(Status.FAILED).isEmpty() ? "ok" : "FAILED",
          time.toMillis() / 1000.0,
          result.processorMillis() / 1000.0,
          result.tests().size(),
          test);
    }
  }

  private final List<TestClass> classes;
  private final RunOptions options;
  private final PrintStream out;
  private final Set<TestClass> unfinished;
  private final List<Finished> finished = new ArrayList<>();
  private boolean closed;

  RunReport(List<TestClass> classes, RunOptions options, PrintStream out) {
    this.options = options;
    this.out = out;
    this.classes = classes;
    unfinished = new LinkedHashSet<>(classes);
  }

  synchronized void add(TestClass test, Duration time, ClassResult result) {
    unfinished.remove(test);
    if (!closed && !result.tests().isEmpty()) {
      finished.add(new Finished(test, time, result));
      out.println(finished.getLast());
    }
  }

  /// Prints the summary, once.
  ///
  /// @return whether tests have run, and all selected ones have passed
  synchronized boolean close() {
    if (closed) {
      return false;
    }
    closed = true;
    if (finished.size() > SLOWEST) {
      out.println("\nThe slowest classes:");
      finished.stream()
          .sorted(Comparator.comparing(Finished::time).reversed())
          .limit(SLOWEST)
          .forEach(out::println);
    }
    int passed = 0;
    int failed = 0;
    int skipped = 0;
    for (var each : finished) {
      passed += each.result.with(Status.PASSED).size();
      failed += each.result.with(Status.FAILED).size();
      skipped += each.result.with(Status.SKIPPED).size();
      each.result.with(Status.PASSED).stream()
          .flatMap(test -> test.detail().lines())
          .forEach(warning -> out.println("warning: " + warning));
      each.result
          .with(Status.SKIPPED)
          .forEach(skip ->
              out.println("skipped: " + each.test + " " + skip.name() + ": " + skip.detail()));
      each.result.with(Status.FAILED).stream()
          .limit(FAILURES_OF_CLASS)
          .forEach(failure ->
              out.printf(
                  "%nFAILED: %s %s%nsee %s%n",
                  each.test,
                  shortened(failure.name() + "\n" + failure.detail()),
                  each.test.output()));
    }
    unfinished.forEach(test -> out.println("left out: " + test));
    var unused =
        options.globs().stream()
            .filter(glob -> finished.stream().noneMatch(each -> each.test.matches(glob)))
            .toList();
    unused.forEach(glob -> out.println(whyUnused(glob)));
    if (finished.isEmpty() && unfinished.isEmpty() && unused.isEmpty()) {
      out.println("these modules have no test for this target; " + TARGETS);
    }
    if (skipped > 0 && options.failsOnSkips()) {
      out.println("FAILED: this run permits no skipped tests");
    }
    boolean written = options.xmlFile().map(this::writeXml).orElse(true);
    out.printf("%n%d passed, %d failed, %d skipped%n", passed, failed, skipped);
    return passed + skipped > 0
        && written
        && failed == 0
        && unfinished.isEmpty()
        && unused.isEmpty()
        && (skipped == 0 || !options.failsOnSkips());
  }

  private String whyUnused(String glob) {
    return classes.stream().anyMatch(test -> test.matches(glob))
        ? "no test of " + glob + " has the tags " + options.tags() + "; " + TARGETS
        : "no test class of these modules has the simple name " + glob;
  }

  private boolean writeXml(Path file) {
    var all = new ArrayList<>(finished);
    var leftOut = ClassResult.failure("the run was stopped before this class finished", "");
    unfinished.forEach(test -> all.add(new Finished(test, Duration.ZERO, leftOut)));
    try {
      XmlReport.write(file, all);
      return true;
    } catch (IOException | XMLStreamException e) {
      out.println("cannot write " + file + ": " + e);
      return false;
    }
  }

  private static String shortened(String failure) {
    return failure
        .lines()
        .filter(line -> !line.matches("\\s+at (org\\.junit|java\\.base)\\b.*"))
        .limit(LINES_OF_FAILURE)
        .map(line -> line.substring(0, Math.min(line.length(), LINE_LENGTH)))
        .collect(Collectors.joining("\n"));
  }
}
