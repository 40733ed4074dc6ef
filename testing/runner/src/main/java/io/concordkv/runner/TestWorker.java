package io.concordkv.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/// The program in a [WorkerProcess]. It reads the names of classes from the standard input, and
/// writes a [ClassResult] for each one. Its argument is a tag expression of JUnit.
///
/// All classes run in one launcher session, so they can share servers through its store.
final class TestWorker {
  private static final Path STATISTICS = Path.of("/proc/self/stat");

  private TestWorker() {}

  /// Passes the output on to the file of the running class. Loggers keep the first stream that they
  /// see, so the stream itself cannot change.
  private static final class ClassOutput extends OutputStream {
    private OutputStream file = System.err;
    private boolean opened;

    synchronized void open(Path path) throws IOException {
      if (opened) {
        file.close();
      }
      file = Files.newOutputStream(path);
      opened = true;
    }

    @Override
    public synchronized void write(int value) throws IOException {
      file.write(value);
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) throws IOException {
      file.write(bytes, offset, length);
    }
  }

  public static void main(String[] arguments) throws IOException {
    var requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    var replies = System.out;
    var output = new ClassOutput();
    System.setIn(InputStream.nullInputStream());
    System.setOut(new PrintStream(output, true, UTF_8));
    System.setErr(System.out);
    // Tests may leave threads that would keep the JVM alive, so both ways end with an exit.
    Thread.currentThread()
        .setUncaughtExceptionHandler((_, failure) -> {
          failure.printStackTrace(replies);
          System.exit(1);
        });
    try (var session = LauncherFactory.openSession()) {
      for (var name = requests.readLine(); name != null; name = requests.readLine()) {
        output.open(new TestClass(Path.of(""), name).output());
        long before = processorMillis();
        var listener = new ResultListener();
        var request =
            LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(name))
                .filters(TagFilter.includeTags(arguments[0]))
                .build();
        session.getLauncher().execute(request, listener);
        replies.println("\n" + listener.result(processorMillis() - before).encode());
        replies.flush();
      }
    }
    System.exit(0);
  }

  private static long processorMillis() throws IOException {
    long own = ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO).toMillis();
    if (!Files.isReadable(STATISTICS)) {
      return own;
    }
    // After the name, the fields 13 and 14 are the times of ended children, in units of 10 ms.
    var text = Files.readString(STATISTICS);
    var fields = text.substring(text.lastIndexOf(')') + 2).split(" ", -1);
    return own + 10 * (Long.parseLong(fields[13]) + Long.parseLong(fields[14]));
  }
}
