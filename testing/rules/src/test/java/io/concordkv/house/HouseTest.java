package io.concordkv.house;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;

@Tag("heavy")
class HouseTest {
  /// Test classes that break every rule.
  private static final ProjectLayout BROKEN = new ProjectLayout("io.concordkv.house.planted");

  private static final List<LayoutRule> RULES =
      Stream.of(ImportRules.RULES, DeterminismRules.RULES, ThreadRules.RULES, NamingRules.RULES)
          .flatMap(List::stream)
          .toList();

  @TestFactory
  List<DynamicTest> the_house_keeps_its_rules() {
    var classes = ProjectLayout.importBuilt();
    assertThat(classes)
        .as("the module of each class")
        .allMatch(type -> ProjectLayout.REAL.room(type).isPresent());
    return RULES.stream()
        .map(rule ->
            DynamicTest.dynamicTest(
                rule.name(),
                () -> assertThat(rule.breaches().in(ProjectLayout.REAL, classes)).isEmpty()))
        .toList();
  }

  @TestFactory
  List<DynamicTest> a_broken_rule_is_noticed() {
    var planted = planted();
    return RULES.stream()
        .map(rule ->
            DynamicTest.dynamicTest(
                rule.name(), () -> assertThat(breaches(rule, planted)).isNotEmpty()))
        .toList();
  }

  @Test
  void each_way_to_break_a_ban_is_noticed() {
    var planted = planted();
    var all = RULES.stream().flatMap(rule -> breaches(rule, planted).stream()).toList();

    for (var way :
        List.of(
            "System.nanoTime",
            "System.currentTimeMillis",
            "System.identityHashCode",
            "Instant.now",
            "Math.random",
            "UUID.randomUUID",
            "SecureRandom",
            "ThreadLocalRandom",
            "Set.of",
            "Set.copyOf",
            "Map.of",
            "Map.copyOf",
            "supplyAsync",
            "parallelStream",
            "java.util.concurrent.Executors",
            "java.lang.Thread",
            "java.util.Random.<init>",
            "Fleeting.byEnum",
            "Fleeting.byIdentity",
            "Fleeting.byRecordOfEnum",
            "Locked.method",
            "Locked.block locks",
            "Locked.shared",
            "AtomicLong",
            "raft.Locked sees io.concordkv.house.planted.transport.Wire",
            "mvcc.left",
            "embedded.files.Lower sees io.concordkv.house.planted.embedded.log.Upper",
            "node.Remote sees io.concordkv.house.planted.embedded.log.Upper",
            "engine.run.Below sees io.concordkv.house.planted.storage.engine.lsm.Above",
            "node.command.Low sees io.concordkv.house.planted.node.requests.High",
            "io.grpc.Status",
            "replica.bare has no package-info",
            "ThingManager")) {
      assertThat(all).as(way).anyMatch(line -> line.contains(way));
    }
    assertThat(all).noneMatch(line -> line.contains("Fleeting.byNumber"));
    assertThat(all).noneMatch(line -> line.contains("RealWorld"));
  }

  /// A size is a hint that a file or a package has several jobs, so it fails no build.
  @Test
  void long_files_and_crowded_packages_get_a_warning(TestReporter reporter) {
    var sources = sources();
    assertThat(sources).isNotEmpty();
    NamingRules.longFiles(sources).forEach(file -> reporter.publishEntry("warning", file));
    NamingRules.crowdedPackages(sources)
        .forEach(folder -> reporter.publishEntry("warning", folder));
  }

  @Test
  void a_package_with_too_many_files_is_noticed(@TempDir Path directory) throws IOException {
    for (int i = 0; i < NamingRules.MAX_PACKAGE_FILES; i++) {
      Files.writeString(directory.resolve("File" + i + ".java"), "");
    }
    assertThat(NamingRules.crowdedPackages(List.of(directory))).isEmpty();
    Files.writeString(directory.resolve("OneMore.java"), "");
    assertThat(NamingRules.crowdedPackages(List.of(directory))).hasSize(1);
  }

  @Test
  void each_module_has_one_root_package() {
    assertThat(ProjectLayout.folders().map(NamingRules::outsideRootPackage).flatMap(List::stream))
        .isEmpty();
  }

  @Test
  void a_class_in_the_package_of_another_module_is_noticed(@TempDir Path directory)
      throws IOException {
    var module = directory.resolve("core/edge");
    var sources = module.resolve("src/main/java/io/concordkv");
    Files.createFile(Files.createDirectories(sources.resolve("edge/call")).resolve("Own.java"));
    var foreign = Files.createDirectories(sources.resolve("server")).resolve("Foreign.java");

    assertThat(NamingRules.outsideRootPackage(module)).isEmpty();
    Files.createFile(foreign);
    assertThat(NamingRules.outsideRootPackage(module)).containsExactly(foreign);
  }

  @Test
  void no_two_classes_have_the_same_name() {
    var production = sources().stream().map(source -> source.resolve("main")).toList();
    // The client and the embedded store are separate libraries, and both APIs have this type.
    assertThat(NamingRules.repeatedNames(production))
        .singleElement()
        .asString()
        .startsWith("Transaction.java ");
  }

  @Test
  void a_repeated_name_is_noticed(@TempDir Path directory) throws IOException {
    for (var place : List.of("first", "second")) {
      Files.createDirectory(directory.resolve(place));
      Files.writeString(directory.resolve(place).resolve("package-info.java"), "");
    }
    assertThat(NamingRules.repeatedNames(List.of(directory))).isEmpty();
    Files.writeString(directory.resolve("first").resolve("Twice.java"), "");
    Files.writeString(directory.resolve("second").resolve("Twice.java"), "");
    assertThat(NamingRules.repeatedNames(List.of(directory)))
        .singleElement()
        .asString()
        .startsWith("Twice.java");
  }

  @Test
  void a_file_that_is_too_long_is_noticed(@TempDir Path directory) throws IOException {
    Files.writeString(directory.resolve("Fits.java"), "\n".repeat(NamingRules.MAX_LINES));
    assertThat(NamingRules.longFiles(List.of(directory))).isEmpty();
    Files.writeString(directory.resolve("Long.java"), "\n".repeat(NamingRules.MAX_LINES + 1));
    assertThat(NamingRules.longFiles(List.of(directory))).hasSize(1);
  }

  @Test
  void every_module_is_in_the_architecture_and_was_looked_at() throws IOException {
    var root = ProjectLayout.checkout();
    var architecture = Files.readString(root.resolve("ARCHITECTURE.md"));
    var folders = ProjectLayout.folders().toList();
    assertThat(folders).hasSizeGreaterThan(30);
    for (var folder : folders) {
      assertThat(architecture).contains("`" + root.relativize(folder) + "`");
      if (Files.isDirectory(folder.resolve("src/main/java"))) {
        assertThat(ProjectLayout.built()).contains(folder.resolve("target/classes"));
      }
    }
  }

  @Test
  void every_test_is_in_a_part_of_the_build() throws IOException {
    assertThat(TestParts.unknownTags(sources())).isEmpty();
    assertThat(TestParts.ignoredFiles(sources())).isEmpty();
    assertThat(TestParts.withoutFullRun(sources())).as("tests that need the tag scaled").isEmpty();
  }

  @Test
  void a_test_that_never_runs_is_noticed(@TempDir Path directory) throws IOException {
    Files.writeString(directory.resolve("LongTest.java"), "@Tag(\"long\")\n@Test\n");
    Files.writeString(directory.resolve("OneContract.java"), "interface OneContract {\n@Test\n");
    assertThat(TestParts.unknownTags(List.of(directory))).isEmpty();
    assertThat(TestParts.ignoredFiles(List.of(directory))).isEmpty();
    Files.writeString(directory.resolve("SlowTest.java"), "@Tag(\"slow\")\n@Test\n");
    Files.writeString(directory.resolve("RaceStress.java"), "class RaceStress {\n  @Test\n");
    assertThat(TestParts.unknownTags(List.of(directory)))
        .containsExactly("SlowTest.java has @Tag(\"slow\")");
    assertThat(TestParts.ignoredFiles(List.of(directory))).containsExactly("RaceStress.java");
  }

  private static List<Path> sources() {
    return ProjectLayout.folders()
        .map(folder -> folder.resolve("src"))
        .filter(Files::isDirectory)
        .toList();
  }

  private static List<String> breaches(LayoutRule rule, JavaClasses classes) {
    return rule.breaches().in(BROKEN, classes);
  }

  /// Imports one directory: the import of a package would open each jar of the class path.
  private static JavaClasses planted() {
    return new ClassFileImporter()
        .importPath(Path.of("target/test-classes", BROKEN.root().replace('.', '/')));
  }
}
