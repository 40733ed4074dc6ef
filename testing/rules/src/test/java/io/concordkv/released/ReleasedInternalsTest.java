package io.concordkv.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The internal classes that 1.0.0 has released as public keep their names. Newer ones may move. A
/// line of `internal.txt` is `package: classes`.
final class ReleasedInternalsTest {
  private static final Path FILE = Path.of("src", "test", "resources", "released", "internal.txt");

  @Test
  void every_released_internal_class_still_exists() throws IOException {
    var files =
        Files.readAllLines(FILE).stream()
            .filter(line -> !line.startsWith("#"))
            .map(line -> line.split(": ", 2))
            .flatMap(parts ->
                Stream.of(parts[1].split(" ", -1))
                    .map(name -> "/" + parts[0].replace('.', '/') + "/" + name + ".class"))
            .toList();
    assertThat(files).hasSizeGreaterThan(1000);
    assertThat(files.stream().filter(file -> getClass().getResource(file) == null))
        .as("programs may use these classes: keep each as a deprecated forwarder")
        .isEmpty();
  }
}
