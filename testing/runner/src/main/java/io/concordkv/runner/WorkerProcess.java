package io.concordkv.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.platform.launcher.Launcher;

/// A JVM that runs the classes of one module, one after the other.
final class WorkerProcess {
  private static final int STOP_SECONDS = 60;

  private final Path module;
  private final Process process;

  /// Starts the JVM. It gets the options in the module's file `test.args`, too.
  ///
  /// @param first the first class, whose module and kind all later ones share
  WorkerProcess(TestClass first, RunOptions options) throws IOException {
    module = first.module();
    var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    // The optimizing compiler would cost integration tests more time than it saves.
    var command =
        new ArrayList<>(
            first.isIntegration()
                ? List.of(java, "-XX:TieredStopAtLevel=1")
                : List.of("nice", java));
    command.addAll(options.jvmOptions());
    if (Files.exists(module.resolve("test.args"))) {
      command.add("@test.args");
    }
    command.addAll(
        List.of("-cp", classPath(module), TestWorker.class.getName(), options.tagsOf(first)));
    Files.createDirectories(module.resolve("target/test-reports"));
    process =
        new ProcessBuilder(command).directory(module.toFile()).redirectErrorStream(true).start();
  }

  private static String classPath(Path module) throws IOException {
    var target = module.resolve("target").toAbsolutePath();
    return String.join(
        File.pathSeparator,
        target.resolve("test-classes").toString(),
        target.resolve("classes").toString(),
        Files.readString(target.resolve("test-classpath")).strip(),
        location(TestWorker.class),
        location(Launcher.class));
  }

  private static String location(Class<?> type) throws IOException {
    try {
      return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString();
    } catch (URISyntaxException e) {
      throw new IOException(e);
    }
  }

  Path module() {
    return module;
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /// Runs a class. It fails if the JVM ends meanwhile.
  ClassResult run(TestClass test) throws IOException, InterruptedException {
    var messages = new StringBuilder();
    try {
      process.outputWriter(UTF_8).append(test.name()).append('\n').flush();
    } catch (IOException ended) {
      messages.append(ended).append('\n');
    }
    Optional<ClassResult> result = Optional.empty();
    for (String line;
        result.isEmpty() && (line = process.inputReader(UTF_8).readLine()) != null; ) {
      result = ClassResult.decode(line);
      if (result.isEmpty() && !line.isEmpty()) {
        messages.append(line).append('\n');
      }
    }
    Files.writeString(
        test.output(), messages, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    return result.isPresent()
        ? result.get()
        : ClassResult.failure(
            "the JVM ended with the exit code " + process.waitFor(), messages.toString());
  }

  /// Ends the JVM and the processes that its tests have left.
  ///
  /// @return whether it closed its shared servers without an error, and ended in time
  boolean stop() throws IOException, InterruptedException {
    var children = process.descendants().toList();
    process.getOutputStream().close();
    boolean clean = process.waitFor(STOP_SECONDS, TimeUnit.SECONDS) && process.exitValue() == 0;
    process.destroyForcibly();
    children.forEach(ProcessHandle::destroyForcibly);
    return clean;
  }
}
