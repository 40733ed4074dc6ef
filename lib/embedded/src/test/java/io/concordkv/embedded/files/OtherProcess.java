package io.concordkv.embedded.files;

import io.concordkv.base.env.FileException;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.Verification;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/// Opens or verifies a store in another process.
public final class OtherProcess {
  private OtherProcess() {}

  /// Prints the result.
  public static void main(String[] arguments) throws InterruptedException {
    try {
      use(arguments[0], Path.of(arguments[1]));
      System.out.print("free");
    } catch (FileException refused) {
      System.out.print(refused.kind());
    }
  }

  static void use(String how, Path store) throws InterruptedException {
    switch (how) {
      case "open" -> ConcordDb.open(store, Options.DEFAULT).close();
      case "hold" -> {
        try (var _ = ConcordDb.open(store, Options.DEFAULT)) {
          System.out.print('.');
          System.out.flush();
          new CountDownLatch(1).await();
        }
      }
      case "verify" -> Verification.of(store, null, _ -> {});
      default -> throw new IllegalArgumentException(how);
    }
  }

  /// The result in a new process: "free", or the kind of the [FileException].
  static String tries(String how, Path store) throws IOException {
    var process =
        java(OtherProcess.class, how, store.toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (var output = process.getInputStream()) {
      return new String(output.readAllBytes(), StandardCharsets.UTF_8);
    } finally {
      process.destroyForcibly().onExit().join();
    }
  }

  /// A process that runs `main` with the class path of this one.
  public static ProcessBuilder java(Class<?> main, String... arguments) {
    var command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
    command.addAll(Arrays.asList(arguments));
    return new ProcessBuilder(command);
  }
}
