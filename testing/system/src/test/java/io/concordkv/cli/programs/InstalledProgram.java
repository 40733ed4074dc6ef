package io.concordkv.cli.programs;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/// Finds a program in the PATH.
public final class InstalledProgram {
  private InstalledProgram() {}

  /// Returns the path of the program, or skips the test if this machine lacks it.
  public static String assume(String name, String debianPackage) {
    var found =
        Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
            .map(directory -> Path.of(directory, name))
            .filter(Files::isExecutable)
            .findFirst();
    if (found.isEmpty()) {
      var reason = name + " is not on the PATH (Debian package " + debianPackage + ")";
      System.out.println("skipped: " + reason);
      Assumptions.abort(reason);
    }
    return found.orElseThrow().toString();
  }
}
