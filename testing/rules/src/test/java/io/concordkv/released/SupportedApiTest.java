package io.concordkv.released;

import static io.concordkv.released.ApiPackage.ROOT;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The API in `packaging/java-api.txt` is documented, and all other shipped packages are marked as
/// internal. [ReleasedApiTest] records its signatures.
class SupportedApiTest {
  private static final String SOURCES = "src/main/java/io/concordkv";
  private static final String INTERNAL = "This package is internal";

  @Test
  void every_api_type_method_and_constructor_is_documented() throws IOException {
    var sources = new ArrayList<Path>();
    for (var each : ApiPackage.all()) {
      sources.addAll(sources(each));
    }
    assertThat(sources).isNotEmpty().allMatch(Files::exists);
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
    var listed = new HashMap<Path, ApiPackage>();
    ApiPackage.all().forEach(each -> listed.put(folder(each), each));
    var shipped = shippedPackages();
    assertThat(shipped).containsAll(listed.keySet());
    assertThat(shipped)
        .allSatisfy(folder -> {
          var text = Files.readString(folder.resolve("package-info.java")).replace("\n///", "");
          var supported = listed.get(folder);
          if (supported == null) {
            assertThat(text).contains(INTERNAL + ".");
          } else if (supported.types().isEmpty()) {
            assertThat(text).doesNotContain(INTERNAL);
          } else {
            assertThat(text).contains(INTERNAL + ", except for " + quotedTypes(supported) + ".");
          }
        });
  }

  @Test
  void the_manual_lists_the_api() throws IOException {
    assertThat(matches("docs/reference/compatibility.md", "(?m)^(\\| `io\\.concordkv\\..*)"))
        .containsExactlyElementsOf(ApiPackage.all().stream().map(SupportedApiTest::row).toList());
  }

  @Test
  void the_javadoc_jars_have_only_the_api_and_the_generated_messages() throws IOException {
    var expected =
        Stream.concat(
            ApiPackage.all().stream().flatMap(SupportedApiTest::patterns),
            Stream.of("io/concordkv/proto/*/*.java"));
    assertThat(matches("pom.xml", "<sourceFileInclude>(.*)</"))
        .containsExactlyElementsOf(expected.toList());
  }

  private static Path folder(ApiPackage api) {
    return ROOT.resolve(api.module()).resolve(SOURCES).resolve(api.name().replace('.', '/'));
  }

  private static List<Path> sources(ApiPackage api) throws IOException {
    return api.types().isEmpty()
        ? javaFiles(folder(api), 1)
        : api.types().stream().map(type -> folder(api).resolve(type + ".java")).toList();
  }

  private static String row(ApiPackage api) {
    return "| `io.concordkv.%s` | %s |"
        .formatted(api.name(), api.types().isEmpty() ? "all" : quotedTypes(api));
  }

  private static String quotedTypes(ApiPackage api) {
    return api.types().stream().collect(joining("`, `", "`", "`"));
  }

  private static Stream<String> patterns(ApiPackage api) {
    return (api.types().isEmpty() ? Stream.of("*") : api.types().stream())
        .map(type -> "io/concordkv/" + api.name().replace('.', '/') + "/" + type + ".java");
  }

  /// Returns the source folders of all modules except the benchmarks and the test tools.
  private static List<Path> shippedPackages() throws IOException {
    var sources = new ArrayList<Path>();
    try (var modules = Files.find(ROOT, 2, (path, _) -> Files.isDirectory(path.resolve(SOURCES)))) {
      for (var module : modules.toList()) {
        if (Stream.of("bench", "testing").map(ROOT::resolve).noneMatch(module::startsWith)) {
          sources.addAll(javaFiles(module.resolve(SOURCES), Integer.MAX_VALUE));
        }
      }
    }
    return sources.stream().map(Path::getParent).distinct().toList();
  }

  private static List<Path> javaFiles(Path folder, int depth) throws IOException {
    try (var files = Files.find(folder, depth, (file, _) -> file.toString().endsWith(".java"))) {
      return files.sorted().toList();
    }
  }

  private static List<String> matches(String file, String pattern) throws IOException {
    var text = Files.readString(ROOT.resolve(file));
    return Pattern.compile(pattern).matcher(text).results().map(found -> found.group(1)).toList();
  }
}
