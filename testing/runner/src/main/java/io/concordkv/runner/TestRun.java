package io.concordkv.runner;

import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;

/// The program behind `make test`. [RunOptions] describes its arguments.
///
/// Integration tests often wait, but have deadlines in real time. The other tests mostly compute.
/// So each kind has workers of its own, and those of the second kind have a lower priority: they
/// use the processor time that the first kind leaves.
///
/// The exit code is 0 if all selected tests have passed. After a signal, the program names the
/// classes that it has left out.
final class TestRun {
  /// Each worker may have a heap of 1 GiB, and start servers.
  private static final int MAX_WORKERS = 4;

  private final RunOptions options;
  private final List<TestClass> classes = new ArrayList<>();
  private final RunReport report;

  TestRun(RunOptions options, PrintStream out) throws IOException {
    this.options = options;
    for (var module : options.modules()) {
      TestClass.in(module).stream().filter(options::selects).forEach(classes::add);
    }
    report = new RunReport(classes, options, out);
  }

  public static void main(String[] arguments) throws Exception {
    var run = new TestRun(RunOptions.parse(arguments), System.out);
    Runtime.getRuntime().addShutdownHook(new Thread(run::abort));
    System.exit(run.run() ? 0 : 1);
  }

  /// Returns whether all tests have passed.
  boolean run() throws InterruptedException, ExecutionException {
    var integration = new ClassQueue(classes.stream().filter(TestClass::isIntegration).toList());
    var computing = new ClassQueue(classes.stream().filter(test -> !test.isIntegration()).toList());
    var workers = new ArrayList<Callable<Boolean>>();
    for (int i = Math.min(Runtime.getRuntime().availableProcessors(), MAX_WORKERS); i > 0; i--) {
      workers.add(() -> work(integration));
      workers.add(() -> work(computing));
    }
    try (var threads = Executors.newCachedThreadPool()) {
      for (var worker : threads.invokeAll(workers)) {
        worker.get();
      }
    }
    return report.close();
  }

  private boolean work(ClassQueue queue) throws IOException, InterruptedException {
    var next = queue.next(null);
    while (next.isPresent()) {
      var test = next.get();
      var process = new WorkerProcess(test, options);
      do {
        test = next.get();
        long start = System.nanoTime();
        var result = process.run(test);
        report.add(test, Duration.ofNanos(System.nanoTime() - start), result);
        next = queue.next(process.module());
      } while (process.isAlive()
          && next.isPresent()
          && next.get().module().equals(process.module()));
      if (process.isAlive() && !process.stop()) {
        report.add(
            test,
            Duration.ZERO,
            ClassResult.failure("the JVM did not end cleanly after this class", ""));
      }
    }
    return true;
  }

  private void abort() {
    report.close();
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
  }
}
