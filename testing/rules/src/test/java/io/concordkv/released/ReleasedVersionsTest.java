package io.concordkv.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.protocol.ClusterFeature;
import java.io.IOException;
import java.lang.module.ModuleDescriptor.Version;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/// The components, the manual and the upgrade messages agree on release versions.
final class ReleasedVersionsTest {
  private static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));

  @Test
  @EnabledOnOs(OS.LINUX)
  void all_components_and_pages_have_one_version() throws Exception {
    var check =
        new ProcessBuilder(ROOT.resolve("packaging/version.sh").toString())
            .redirectErrorStream(true)
            .start();
    var output = new String(check.getInputStream().readAllBytes(), UTF_8);
    assertThat(check.waitFor()).as(output).isZero();
  }

  @Test
  void messages_and_the_manual_name_the_same_release_for_each_format() throws IOException {
    var page = Files.readString(ROOT.resolve("docs/formats/versions.md"));
    for (int format = 1; format <= ClusterFeature.FORMAT_VERSION; format++) {
      assertThat(page)
          .contains(
              ClusterFeature.describeFormat(format)
                  .replaceAll("format (\\d+) \\((\\w+) release (.*)\\)", "\n| $1 | $2 $3 |"));
    }
    assertThat(ClusterFeature.describeFormat(ClusterFeature.FORMAT_VERSION + 1))
        .contains("(after release ");
  }

  @Test
  void the_newest_format_names_a_release_that_is_not_after_this_one() throws IOException {
    assertThat(ClusterFeature.describeNewestFormat())
        .as("add the format to ClusterFeature")
        .contains("(since ");
    var first = ClusterFeature.describeNewestFormat().replaceAll(".* (.*)\\)", "$1");
    var own = Files.readString(ROOT.resolve("pom.xml")).split("</?version>", 3)[1];
    if (!own.endsWith("-SNAPSHOT")) {
      assertThat(Version.parse(first))
          .as("the last entry of ClusterFeature")
          .isLessThanOrEqualTo(Version.parse(own));
    }
  }
}
