package io.concordkv.released;

import static io.concordkv.released.ApiModule.ROOT;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The exports of the libraries are documented, and all other shipped packages are marked as
/// internal. [ReleasedApiTest] records their signatures.
class SupportedApiTest {
  @Test
  void every_api_type_method_and_constructor_is_documented() throws IOException {
    var sources = new ArrayList<Path>();
    for (var each : ApiModule.all()) {
      sources.addAll(each.files());
    }
    assertThat(sources).isNotEmpty();
    assertThat(DocComments.missingIn(sources))
        .as("describe the contract and the errors in a doc comment, before its tags")
        .isEmpty();
  }

  @Test
  void a_missing_comment_is_noticed(@TempDir Path directory) throws IOException {
    var source =
        """
        public class Door {
          public Door() {}
          /// Opens it.
          public void documented() {}
          // Not a doc comment.
          protected void plain() {}
          /// @param force in newtons
          public void onlyTags(int force) {}
          void local() {}
          @Override public String toString() { return ""; }
          /// A part.
          public interface Part { void implicit(); private void own() {} record Nested() {} }
          class Local { public void unreachable() {} }
        }
        """;
    var file = Files.writeString(directory.resolve("Door.java"), source);

    assertThat(DocComments.missingIn(List.of(file)))
        .map(found -> found.replace(file + ":", ""))
        .containsExactly("1 Door", "2 <init>", "6 plain", "8 onlyTags", "12 implicit", "12 Nested");
  }

  @Test
  void exactly_the_internal_packages_say_that_they_are_internal() throws IOException {
    var unmarked = new ArrayList<String>();
    for (var sources : ApiModule.shippedSources()) {
      for (var name : ApiModule.packagesIn(sources)) {
        if (!ApiModule.isMarkedInternal(sources, name)) {
          unmarked.add(name);
        }
      }
    }
    assertThat(unmarked)
        .as("the packages whose comment lacks the line: " + ApiModule.INTERNAL)
        .containsExactlyInAnyOrderElementsOf(
            ApiModule.all().stream().flatMap(module -> module.packages().stream()).toList());
  }

  @Test
  void the_manual_lists_the_api() throws IOException {
    assertThat(Files.readAllLines(ROOT.resolve("docs/reference/compatibility.md")))
        .filteredOn(line -> line.startsWith("| `io.concordkv."))
        .containsExactlyInAnyOrderElementsOf(
            ApiModule.all().stream().map(SupportedApiTest::row).toList());
  }

  private static String row(ApiModule module) {
    return module.packages().stream()
        .collect(joining("`, `", "| `" + module.name() + "` | `", "` |"));
  }
}
