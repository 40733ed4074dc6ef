package io.concordkv.runner;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/// Collects the results of one class, and prints the time and the failure of each test.
final class ResultListener implements TestExecutionListener {
  private final Map<TestIdentifier, Long> startNanos = new HashMap<>();
  private final List<String> failures = new ArrayList<>();
  private final List<String> skips = new ArrayList<>();
  private int passed;

  @Override
  public synchronized void executionStarted(TestIdentifier test) {
    startNanos.put(test, System.nanoTime());
  }

  @Override
  public synchronized void executionSkipped(TestIdentifier test, String reason) {
    skips.add(name(test) + ": " + reason);
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    long now = System.nanoTime();
    if (test.isTest()) {
      long millis = Duration.ofNanos(now - startNanos.getOrDefault(test, now)).toMillis();
      System.out.println("-- " + result.getStatus() + " " + millis + " ms " + name(test));
    }
    switch (result.getStatus()) {
      case SUCCESSFUL -> passed += test.isTest() ? 1 : 0;
      case ABORTED ->
          executionSkipped(test, result.getThrowable().map(Throwable::getMessage).orElse(""));
      case FAILED -> {
        var text = new StringWriter().append(name(test)).append('\n');
        result.getThrowable().ifPresent(cause -> cause.printStackTrace(new PrintWriter(text)));
        System.out.println(text);
        failures.add(text.toString());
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
    return new ClassResult(passed, processorMillis, List.copyOf(failures), List.copyOf(skips));
  }
}
