package io.concordkv.runner;

import io.concordkv.runner.TestResult.Status;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/// Collects the results of one class, and prints the time and the failure of each test.
final class ResultListener implements TestExecutionListener {
  private final Map<TestIdentifier, Long> startNanos = new HashMap<>();
  private final Map<TestIdentifier, String> warnings = new HashMap<>();
  private final List<TestResult> results = new ArrayList<>();

  @Override
  public synchronized void executionStarted(TestIdentifier test) {
    startNanos.put(test, System.nanoTime());
  }

  @Override
  public synchronized void reportingEntryPublished(TestIdentifier test, ReportEntry entry) {
    var warning = entry.getKeyValuePairs().get("warning");
    if (warning != null) {
      warnings.merge(test, warning + "\n", String::concat);
    }
  }

  @Override
  public synchronized void executionSkipped(TestIdentifier test, String reason) {
    results.add(new TestResult(Status.SKIPPED, name(test), 0, reason));
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    long now = System.nanoTime();
    long millis = Duration.ofNanos(now - startNanos.getOrDefault(test, now)).toMillis();
    if (test.isTest()) {
      System.out.println("-- " + result.getStatus() + " " + millis + " ms " + name(test));
    }
    switch (result.getStatus()) {
      case SUCCESSFUL -> {
        if (test.isTest()) {
          results.add(
              new TestResult(Status.PASSED, name(test), millis, warnings.getOrDefault(test, "")));
        }
      }
      case ABORTED ->
          executionSkipped(test, result.getThrowable().map(Throwable::getMessage).orElse(""));
      case FAILED -> {
        var text = new StringWriter();
        result.getThrowable().ifPresent(cause -> cause.printStackTrace(new PrintWriter(text)));
        System.out.println(name(test) + "\n" + text);
        results.add(new TestResult(Status.FAILED, name(test), millis, text.toString()));
      }
    }
  }

  private static String name(TestIdentifier test) {
    var shown = test.getDisplayName();
    return test.getSource().orElse(null) instanceof MethodSource method
            && !shown.startsWith(method.getMethodName())
        ? method.getMethodName() + " " + shown
        : shown;
  }

  synchronized ClassResult result(long processorMillis) {
    return new ClassResult(processorMillis, List.copyOf(results));
  }
}
