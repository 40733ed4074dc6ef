package io.concordkv.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/// The MIT License requires its text in each copy.
class LicenceTextTest {
  private static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));
  private static final Path LICENCE = ROOT.resolve("LICENSE");

  @Test
  void each_jar_has_the_licence() throws IOException {
    try (var found = Files.find(ROOT, 4, (path, _) -> path.endsWith("target/classes"))) {
      assertThat(found.filter(classes -> isModule(ROOT.relativize(classes))))
          .contains(ROOT.resolve("cli/target/classes"))
          .allSatisfy(classes ->
              assertThat(classes.resolve("META-INF/LICENSE")).hasSameBinaryContentAs(LICENCE));
    }
  }

  /// The examples and the trials are projects of their own.
  private static boolean isModule(Path classes) {
    return !classes.startsWith("examples") && !classes.startsWith("packaging");
  }

  @Test
  void the_chart_has_the_licence() {
    assertThat(ROOT.resolve("deploy/helm/concordkv/LICENSE")).hasSameBinaryContentAs(LICENCE);
  }
}
