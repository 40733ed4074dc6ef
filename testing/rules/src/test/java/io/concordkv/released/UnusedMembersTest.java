package io.concordkv.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Outside the types of `api.txt`, each public class, method and constructor has a use, or is
/// listed in `uncalled.txt`.
///
/// Uses in the main code of any module count, also in the simulator and the benchmarks. Tests do
/// not count, since a build may leave them out. [MemberUses] defines a use.
@Tag("heavy")
final class UnusedMembersTest {
  private static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));
  private static final Path LISTS = ROOT.resolve("testing/rules/src/test/resources/released");
  private static final Pattern MODULE = Pattern.compile("<module>(.*?)</module>");

  /// These modules exist for tests and measurements.
  private static final Pattern TOOLS = Pattern.compile("io\\.concordkv\\.(testkit|sim|bench)\\..*");

  @Test
  void each_public_member_outside_the_api_is_used() throws IOException {
    var api = Set.copyOf(Files.readAllLines(LISTS.resolve("api.txt")));
    var listed =
        Files.readAllLines(LISTS.resolve("uncalled.txt")).stream()
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .toList();

    var unused =
        new MemberUses(classDirectories(ROOT))
            .unused(type -> !api.contains(type) && !TOOLS.matcher(type).matches());

    assertThat(unused.stream().filter(member -> !listed.contains(member)))
        .as(
            """
            Nothing in the product uses these public members. For each one:
            - delete it, or make it package-private;
            - if tests or reflection need it, add its line to testing/rules/src/test/resources/released/uncalled.txt;
            - if it is new API for other programs, run ReleasedApiTest with -Dgolden=write.
            """)
        .isEmpty();
    assertThat(listed.stream().filter(member -> !unused.contains(member)))
        .as("These members are used or gone: remove their lines from uncalled.txt")
        .isEmpty();
  }

  /// The classes of all modules below `parent`, except the generated ones of `proto`.
  private static List<Path> classDirectories(Path parent) throws IOException {
    var found = new ArrayList<Path>();
    for (var match :
        MODULE.matcher(Files.readString(parent.resolve("pom.xml"))).results().toList()) {
      var module = parent.resolve(match.group(1));
      if (Files.isDirectory(module.resolve("src/main/java")) && !module.endsWith("proto")) {
        found.add(module.resolve("target/classes"));
      }
      found.addAll(classDirectories(module));
    }
    return found;
  }

  @Test
  void planted_members_are_noticed_and_indirect_uses_count(@TempDir Path directory)
      throws IOException {
    compile(
        directory,
        """
        public class Door implements Comparable<Door> {
          public Door() {}
          public Door(int unused) {}
          public void open() {}
          public void open(String unused) {}
          public void referenced() {}
          public void inherited() {}
          @java.beans.Transient public void annotated() {}
          @Override public int compareTo(Door other) { return 0; }
          @Override public String toString() { return ""; }
          public record Size(int width) { public int unused() { return 0; } }
          public enum Side { LEFT }
          static class Hidden { public void unused() {} }
        }\
        """,
        "public class Gate extends Door {}",
        "public class Lonely { public static Lonely self() { return new Lonely(); } }",
        "public class Service {}",
        """
        public class Main {
          private Main() {}
          public static void main(String[] words) {
            Runnable task = new Door()::referenced;
            new Door().open();
            new Gate().inherited();
            new Door.Size(1);
          }
        }\
        """);
    Files.writeString(
        Files.createDirectories(directory.resolve("META-INF/services")).resolve("Any"), "Service");

    assertThat(new MemberUses(List.of(directory)).unused(_ -> true))
        .containsExactlyInAnyOrder(
            "Door.new(int)", "Door.open(String)", "Door$Size.unused()", "Lonely");
  }

  private static void compile(Path directory, String... classes) throws IOException {
    var arguments = new ArrayList<>(List.of("-proc:none", "-cp", directory.toString()));
    for (var source : classes) {
      var file = directory.resolve(source.split(" ", 4)[2] + ".java");
      arguments.add(Files.writeString(file, source).toString());
    }
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, arguments.toArray(String[]::new)))
        .isZero();
  }
}
