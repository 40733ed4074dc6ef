package io.concordkv.house;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The modules of the project below one root package. A module owns the package with its name.
///
/// @param root prefix of all packages
record ProjectLayout(String root) {
  /// The permitted dependencies of each module: modules, or single packages of a module.
  ///
  /// The core modules up to `node` have only the dependencies that ARCHITECTURE.md shows. The outer
  /// modules may also use the types in the signatures of their dependencies. For example, a caller
  /// of a node needs its bytes, records and interfaces, and a dump command needs the stored
  /// records.
  static final Map<String, List<String>> SEES = new LinkedHashMap<>();

  static {
    SEES.put("base", List.of());
    SEES.put("testkit", List.of("base"));
    SEES.put("runner", List.of());
    SEES.put("raft", List.of("base"));
    SEES.put("storage", List.of("base"));
    SEES.put("tls", List.of());
    SEES.put("plugin", List.of());
    SEES.put("plugins", List.of("plugin"));
    SEES.put("transport", List.of("base", "tls"));
    SEES.put("mvcc", List.of("base", "storage.engine"));
    SEES.put("replica", List.of("base", "raft", "storage", "transport"));
    SEES.put("txn", List.of("base", "mvcc"));
    SEES.put("backup", List.of("base"));
    SEES.put(
        "node",
        List.of("base", "raft", "storage", "transport", "mvcc", "replica", "txn", "backup"));
    SEES.put("proto", List.of());
    SEES.put("shadow", List.of("base", "node", "proto"));
    // Contains only the files of the web console.
    SEES.put("console", List.of());
    SEES.put("edge", List.of("plugin", "node", "proto", "base", "mvcc", "txn", "backup", "tls"));
    SEES.put("index", List.of("edge", "node", "proto", "base", "mvcc"));
    SEES.put("series", List.of("edge", "node", "proto", "base", "mvcc"));
    SEES.put(
        "inspection", List.of("edge", "node", "proto", "base", "mvcc", "txn", "backup", "tls"));
    SEES.put(
        "server",
        List.of(
            "edge",
            "index",
            "series",
            "inspection",
            "plugin",
            "node",
            "shadow",
            "proto",
            "base",
            "mvcc",
            "txn",
            "backup",
            "tls"));
    SEES.put("client", List.of("proto", "tls"));
    SEES.put("embedded", List.of("base", "storage", "mvcc", "txn"));
    SEES.put(
        "member",
        List.of(
            "plugin",
            "server",
            "edge",
            "backup",
            "client",
            "proto",
            "node",
            "replica",
            "storage",
            "base",
            "transport",
            "tls",
            "raft",
            "mvcc",
            "txn"));
    SEES.put(
        "cli",
        List.of(
            "plugin",
            "member",
            "server",
            "edge",
            "series",
            "shadow",
            "backup",
            "client",
            "proto",
            "node",
            "replica",
            "embedded",
            "storage",
            "base",
            "transport",
            "tls",
            "raft",
            "mvcc",
            "txn"));
    SEES.put(
        "sim",
        List.of(
            "node",
            "shadow",
            "backup",
            "testkit",
            "base",
            "raft",
            "storage",
            "transport",
            "mvcc",
            "txn",
            "replica",
            "client",
            "embedded",
            "proto"));
    SEES.put(
        "bench",
        List.of(
            "testkit",
            "proto",
            "client",
            "tls",
            "base",
            "raft",
            "storage",
            "transport",
            "replica",
            "embedded",
            "mvcc",
            "node"));
    SEES.put("spring", List.of("client", "proto", "tls"));
    SEES.put(
        "junit",
        List.of("client", "proto", "member.config", "member.options", "member.process", "node"));
    // Contains only tests, each in the package that it tests.
    SEES.put("stress", List.of());
  }

  /// The internal packages of a module, and the packages of that module that each may use. The top
  /// package may use all of them, other modules none.
  static final Map<String, List<String>> LAYERS = new LinkedHashMap<>();

  static {
    LAYERS.put("embedded.files", List.of());
    LAYERS.put("embedded.log", List.of("embedded.files"));
    LAYERS.put("embedded.lock", List.of("embedded.log", "embedded.files"));
    LAYERS.put("embedded.store", List.of("embedded.lock", "embedded.log", "embedded.files"));
    LAYERS.put("embedded.access", List.of("embedded.store", "embedded.lock", "embedded.files"));
    LAYERS.put(
        "embedded.backup",
        List.of("embedded.access", "embedded.store", "embedded.log", "embedded.files"));
  }

  /// The packages of the storage engines from the bottom to the top: each uses only those before
  /// it.
  static final List<String> STORAGE_ORDER =
      List.of(
          "storage.compression",
          "storage.engine",
          "storage.engine.run",
          "storage.engine.memtable",
          "storage.engine.lsm.block",
          "storage.engine.lsm.table",
          "storage.engine.lsm.manifest",
          "storage.engine.lsm.options",
          "storage.engine.lsm.level",
          "storage.engine.lsm.compaction",
          "storage.engine.lsm.transfer",
          "storage.engine.lsm");

  /// The packages of `node` from the bottom to the top: each uses only those before it.
  static final List<String> NODE_ORDER =
      List.of(
          "node.protocol",
          "node.cluster",
          "node.placement",
          "node.auth",
          "node.command",
          "node.intent",
          "node.journal",
          "node.table",
          "node.shard",
          "node.api",
          "node.admission",
          "node.requests",
          "node.order",
          "node.leases",
          "node.access",
          "node.members",
          "node.keyed",
          "node.health",
          "node.etcdfile",
          "node.maintenance",
          "node.limits",
          "node.shadow",
          "node.transaction",
          "node.control",
          "node.sharded",
          "node.cut",
          "node.copy",
          "node.standby",
          "node",
          "node.join");

  /// The modules in which a node is a deterministic function of its inputs.
  static final List<String> DETERMINISTIC =
      List.of(
          "base",
          "raft",
          "storage",
          "transport",
          "mvcc",
          "replica",
          "txn",
          "backup",
          "node",
          "shadow");

  /// The modules whose state belongs to one loop. They must not use threads or locks.
  static final List<String> LOOP_OWNED = List.of("raft", "mvcc", "replica", "backup", "node");

  /// The modules that depend only on the Java platform.
  static final List<String> BARE = List.of("base", "raft", "mvcc", "txn");

  static final ProjectLayout REAL = new ProjectLayout("io.concordkv");

  static Path checkout() {
    return Path.of(System.getProperty("concord.root", "../.."));
  }

  /// The text of the Makefile and of the files that it includes.
  static String makefiles() throws IOException {
    var text = new StringBuilder(Files.readString(checkout().resolve("Makefile")));
    try (var files = Files.list(checkout().resolve("make"))) {
      for (var file : files.sorted().toList()) {
        text.append(Files.readString(file));
      }
    }
    return text.toString();
  }

  /// Imports the compiled classes of every module except `proto`, which is generated.
  static JavaClasses importBuilt() {
    var written = built().stream().filter(path -> !module(path).equals("proto")).toList();
    return new ClassFileImporter().importPaths(written);
  }

  /// The folders of all modules. They are at the top of the checkout, or in a folder of modules.
  static Stream<Path> folders() {
    try (var files = Files.find(checkout(), 3, (file, _) -> file.endsWith("pom.xml"))) {
      return files
          .map(file -> checkout().relativize(file))
          .filter(file ->
              file.getNameCount() > 1
                  && !file.startsWith("examples")
                  && !file.startsWith("packaging")
                  && !file.startsWith("target"))
          .map(file -> checkout().resolve(file.getParent()))
          .sorted()
          .toList()
          .stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static List<Path> built() {
    return folders()
        .map(folder -> folder.resolve("target/classes"))
        .filter(Files::isDirectory)
        .toList();
  }

  /// Returns the module that the class directory `path` belongs to.
  static String module(Path path) {
    return path.getName(path.getNameCount() - 3).toString();
  }

  /// The root package of the module in `folder`. It has the name of the folder, except for the Java
  /// client and the plugins.
  static String rootPackage(Path folder) {
    var name = folder.getFileName().toString();
    var group = folder.getName(folder.getNameCount() - 2).toString();
    return switch (group + "/" + name) {
      case "clients/java" -> "client";
      case "plugins/api" -> "plugin";
      case "plugins/json-schema" -> "plugins.schema";
      default -> group.equals("plugins") ? "plugins." + name : name;
    };
  }

  /// Returns the module of a class, or nothing for a foreign class.
  Optional<String> room(JavaClass type) {
    var name = type.getPackageName();
    return SEES.keySet().stream().filter(module -> in(name, module)).findFirst();
  }

  /// Returns the internal package of a class among [#LAYERS], or nothing.
  Optional<String> layer(JavaClass type) {
    var name = type.getPackageName();
    return LAYERS.keySet().stream().filter(layer -> in(name, layer)).findFirst();
  }

  /// The position of a class in [#STORAGE_ORDER]; -1 if its package is not there.
  int storagePosition(JavaClass type) {
    var name = type.getPackageName();
    return name.startsWith(root + ".")
        ? STORAGE_ORDER.indexOf(name.substring(root.length() + 1))
        : -1;
  }

  /// The position of a class in [#NODE_ORDER]; -1 if its package is not there.
  int nodePosition(JavaClass type) {
    var name = type.getPackageName();
    return name.startsWith(root + ".") ? NODE_ORDER.indexOf(name.substring(root.length() + 1)) : -1;
  }

  boolean isIn(JavaClass type, List<String> rooms) {
    return rooms.stream().anyMatch(place -> in(type.getPackageName(), place));
  }

  private boolean in(String packageName, String place) {
    // The rules ask this for each dependency and module, so it creates no strings.
    int end = root.length() + 1 + place.length();
    return packageName.startsWith(place, root.length() + 1)
        && packageName.startsWith(root)
        && packageName.charAt(root.length()) == '.'
        && (packageName.length() == end || packageName.charAt(end) == '.');
  }
}
