import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/// Bundles `src/main/web` into the resources of the jar, without Node. Maven runs this source file
/// with two arguments: the build directory, and the jars that hold the npm packages and esbuild.
public final class ConsoleBundler {
  private static final Pattern PACKAGE_NAME = Pattern.compile("\"name\"\\s*:\\s*\"([^\"]+)\"");
  private static final Pattern BUNDLED_PACKAGE =
      Pattern.compile("\"node_modules/((?:@[^/]+/)?[^/]+)/");

  public static void main(String[] args) throws IOException, InterruptedException {
    var target = Path.of(args[0]);
    var web = target.resolve("web");
    var modules = web.resolve("node_modules");
    var output = target.resolve("classes/console");
    unpackAll(args[1], modules);
    delete(output);
    var platforms = modules.resolve("@esbuild");
    if (!Files.isDirectory(platforms)) {
      System.err.printf(
          "This build has no web console: its bundler esbuild is not available for %s on %s.%n"
              + "A build from Linux or macOS on x86-64 or ARM64 has it, and runs here, too.%n",
          System.getProperty("os.name"), System.getProperty("os.arch"));
      return;
    }
    var esbuild = find(platforms, "esbuild");
    esbuild.toFile().setExecutable(true);
    // The copy lies beside the unpacked packages, so esbuild prefers them to those of npm.
    delete(web.resolve("src"));
    copy(Path.of("src/main/web"), web.resolve("src"));
    var schema = ProtoSchema.translate(Path.of("../../proto/src/main/protobuf"));
    Files.writeString(web.resolve("schema.ts"), schema);
    var options =
        "src/main.tsx --bundle --minify --splitting --format=esm --jsx=automatic --target=es2022"
            + " --loader:.svg=file --entry-names=[name]-[hash] --metafile=inputs.json"
            + " --alias:proto-schema=./schema.ts --tsconfig-raw={} --log-level=warning"
            + " --outdir=../classes/console";
    var bundler = new ProcessBuilder(esbuild.toString()).directory(web.toFile()).inheritIO();
    bundler.command().addAll(List.of(options.split(" ")));
    if (bundler.start().waitFor() != 0) {
      System.exit(1);
    }
    var inputs = Files.readString(web.resolve("inputs.json"));
    if (inputs.contains("../node_modules/")) {
      System.err.println(
          "The console imports a package that features/console/pom.xml does not list.");
      System.exit(1);
    }
    var page = Files.readString(web.resolve("src/index.html"));
    for (var name : List.of("main.js", "main.css", "logo.svg")) {
      var hashed = find(output, name.replace(".", "-\\w+\\."));
      page = page.replace(name, hashed.getFileName().toString());
    }
    Files.writeString(output.resolve("index.html"), page);
    copyLicences(inputs, modules, target.resolve("classes/META-INF/licences"));
  }

  /// Unpacks the jars, unless the last build had the same ones.
  private static void unpackAll(String classPath, Path modules) throws IOException {
    var stamp = modules.resolve("jars.txt");
    if (Files.exists(stamp) && Files.readString(stamp).equals(classPath)) {
      return;
    }
    delete(modules);
    Files.createDirectories(modules);
    for (var entry : classPath.split(File.pathSeparator)) {
      if (entry.endsWith(".jar")) {
        try (var jar = new ZipFile(entry)) {
          unpack(jar, modules);
        }
      }
    }
    Files.writeString(stamp, classPath);
  }

  /// The paths in the jars differ. The topmost `package.json` gives the root and the name.
  private static void unpack(ZipFile jar, Path modules) throws IOException {
    var manifest =
        jar.stream()
            .filter(entry -> entry.getName().endsWith("/package.json"))
            .min(Comparator.comparing(entry -> entry.getName().length()));
    if (manifest.isEmpty()) {
      return;
    }
    var name = PACKAGE_NAME.matcher(new String(jar.getInputStream(manifest.get()).readAllBytes()));
    var directory = modules.resolve(name.results().findFirst().orElseThrow().group(1));
    var root = manifest.get().getName().replaceFirst("package\\.json$", "");
    for (ZipEntry entry : jar.stream().toList()) {
      if (!entry.isDirectory() && entry.getName().startsWith(root)) {
        var file = directory.resolve(entry.getName().substring(root.length()));
        Files.createDirectories(file.getParent());
        Files.copy(jar.getInputStream(entry), file);
      }
    }
  }

  /// Puts the licence of each bundled package into the jar, where `make dist` finds it.
  private static void copyLicences(String inputs, Path modules, Path licences) throws IOException {
    delete(licences);
    Files.createDirectories(licences);
    var names = BUNDLED_PACKAGE.matcher(inputs).results().map(found -> found.group(1)).distinct();
    for (var name : names.toList()) {
      var text = find(modules.resolve(name), "(?i)licen[cs]e(\\.md|\\.txt)?");
      Files.copy(text, licences.resolve(name.replace("@", "").replace('/', '-') + ".txt"));
    }
  }

  private static Path find(Path directory, String namePattern) throws IOException {
    try (var files = Files.walk(directory)) {
      return files
          .filter(file -> file.getFileName().toString().matches(namePattern))
          .filter(Files::isRegularFile)
          .min(Comparator.comparing(Path::getNameCount))
          .orElseThrow(() -> new IOException(directory + " has no file " + namePattern));
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (var files = Files.walk(from)) {
      for (var file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  private static void delete(Path directory) throws IOException {
    if (Files.exists(directory)) {
      try (var files = Files.walk(directory)) {
        for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }
}
