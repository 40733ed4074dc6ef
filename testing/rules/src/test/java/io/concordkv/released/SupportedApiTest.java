package io.concordkv.released;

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
/// internal. [ReleasedApiTest] protects released signatures, whether or not they are listed there.
class SupportedApiTest {
  private static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));
  private static final String SOURCES = "src/main/java/io/concordkv";
  private static final String INTERNAL = "This package is internal";

  /// One line of the list.
  ///
  /// @param types the supported types, or empty for all public ones
  private record ApiPackage(String module, String name, List<String> types) {
    Path folder() {
      return ROOT.resolve(module).resolve(SOURCES).resolve(name.replace('.', '/'));
    }

    List<Path> sources() throws IOException {
      return types.isEmpty()
          ? javaFiles(folder(), 1)
          : types.stream().map(type -> folder().resolve(type + ".java")).toList();
    }

    String row() {
      return "| `io.concordkv.%s` | %s |".formatted(name, types.isEmpty() ? "all" : quotedTypes());
    }

    String quotedTypes() {
      return types.stream().collect(joining("`, `", "`", "`"));
    }

    Stream<String> patterns() {
      return (types.isEmpty() ? Stream.of("*") : types.stream())
          .map(type -> "io/concordkv/" + name.replace('.', '/') + "/" + type + ".java");
    }
  }

  @Test
  void every_api_type_method_and_constructor_is_documented() throws IOException {
    var sources = new ArrayList<Path>();
    for (var each : api()) {
      sources.addAll(each.sources());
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
    api().forEach(each -> listed.put(each.folder(), each));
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
            assertThat(text).contains(INTERNAL + ", except for " + supported.quotedTypes() + ".");
          }
        });
  }

  @Test
  void the_manual_lists_the_api() throws IOException {
    assertThat(matches("docs/reference/compatibility.md", "(?m)^(\\| `io\\.concordkv\\..*)"))
        .containsExactlyElementsOf(api().stream().map(ApiPackage::row).toList());
  }

  @Test
  void the_javadoc_jars_have_only_the_api_and_the_generated_messages() throws IOException {
    var expected =
        Stream.concat(
            api().stream().flatMap(ApiPackage::patterns), Stream.of("io/concordkv/proto/*/*.java"));
    assertThat(matches("pom.xml", "<sourceFileInclude>(.*)</"))
        .containsExactlyElementsOf(expected.toList());
  }

  private static List<ApiPackage> api() throws IOException {
    return matches("packaging/java-api.txt", "(?m)^(\\w.*)").stream()
        .map(line -> List.of(line.strip().split(" +", -1)))
        .map(words -> new ApiPackage(words.get(0), words.get(1), words.subList(2, words.size())))
        .toList();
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
