package io.concordkv.cli.manual;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.ClusterCertificates;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.storage.engine.Engines;
import io.concordkv.transport.LoopbackPorts;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The modular programs in `resources/modular` compile and run with the built jars, without a
/// warning.
final class ModulePathIT {
  private static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));
  private static final Path PROGRAMS = ROOT.resolve("testing/system/src/test/resources/modular");

  /// The artifacts of the embedded store and the plugin API, except for [#COMPRESSOR].
  private static final String STORE = "base|storage|embedded|plugin|jspecify|lz4-java|jackson-core";

  private static final String COMPRESSOR = "aircompressor-v3";
  private static final String CLIENT =
      "client|proto|tls|jspecify|grpc-.*|protobuf-java|guava|failureaccess|gson|perfmark-api"
          + "|bcprov-jdk18on|netty-(buffer|codec-.*|common|handler.*|resolver|transport)"
          + "|netty-transport-native-unix-common";

  @TempDir Path directory;

  /// Build tools put a library without a module name on the class path.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_module_uses_each_engine_and_a_plugin_with_its_own_classes(boolean compressorIsModule)
      throws IOException {
    installPlugin();
    Files.writeString(directory.resolve("keys"), "first " + "5a".repeat(32));
    var modules = jars(compressorIsModule ? STORE + "|" + COMPRESSOR : STORE);
    var options =
        List.of(
            "--enable-native-access=io.concordkv.base,io.concordkv.storage,org.lz4.java",
            "--class-path=" + (compressorIsModule ? "" : jars(COMPRESSOR)));

    assertThat(run("store", modules, options, directory.toString()).lines())
        .containsAll(Engines.installed().names())
        .contains("lsm", "plugin", "snappy", "zstd", "ingested");
  }

  @Test
  void a_module_uses_the_client_with_mutual_tls() throws IOException {
    var files = new ClusterCertificates(directory);
    var ports = LoopbackPorts.free(2);
    var url = "https://127.0.0.1:" + ports.getFirst();
    try (var _ =
        TestCluster.single(directory.resolve("member"), ports)
            .startInProcess(
                0,
                "--listen-client-urls=" + url,
                "--cert-file=" + files.file("server.pem"),
                "--key-file=" + files.file("server.key"),
                "--trusted-ca-file=" + files.file("authority.pem"),
                "--client-cert-auth")) {
      assertThat(
              run(
                  "client",
                  jars(CLIENT),
                  List.of("--enable-native-access=io.netty.common"),
                  url,
                  files.file("authority.pem"),
                  files.file("client.pem"),
                  files.file("client.key")))
          .isEqualToIgnoringNewLines("hello");
    }
  }

  @Test
  void a_module_cannot_use_internal_packages() throws IOException {
    assertThat(compile("internal", "--module-path", jars(STORE + "|" + CLIENT)).lines())
        .filteredOn(line -> line.contains("error:"))
        .hasSize(6)
        .allMatch(line -> line.endsWith("is not visible"));
  }

  private void installPlugin() throws IOException {
    assertThat(compile("plugin", "--class-path", jars(STORE))).isEmpty();
    var classes = directory.resolve("plugin");
    var services = Files.createDirectories(classes.resolve("META-INF/services"));
    Files.writeString(
        services.resolve("io.concordkv.storage.engine.EngineProvider"), "custom.Provider");
    var manifest = Files.writeString(directory.resolve("manifest"), "Concord-Plugin-Api: 1\n");
    var jar = Files.createDirectories(directory.resolve("plugins/custom")).resolve("custom.jar");
    var arguments =
        List.of(
            "-c", "-f", jar.toString(), "-m", manifest.toString(), "-C", classes.toString(), ".");
    assertThat(tool("jar", arguments)).isEmpty();
  }

  /// Compiles and runs a program, and returns its output.
  private String run(String program, String modules, List<String> options, String... arguments)
      throws IOException {
    assertThat(compile(program, "--module-path", modules)).isEmpty();
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "--sun-misc-unsafe-memory-access=allow"));
    // Netty warns on a machine whose only interface is the loopback.
    command.add("-Dio.netty.machineId=02:00:00:00:00:01");
    command.addAll(options);
    command.add("--module-path=" + modules + File.pathSeparator + directory.resolve(program));
    command.add("--module=example/example.Main");
    command.addAll(List.of(arguments));
    var ran = Ran.program(Map.of(), "", command);
    assertThat(ran.err()).isEmpty();
    return ran.succeeded();
  }

  /// Returns the warnings and errors of the compiler.
  private String compile(String program, String pathOption, String path) throws IOException {
    var arguments =
        new ArrayList<>(
            List.of(
                "-Xlint:all",
                "-proc:none",
                pathOption,
                path,
                "-d",
                directory.resolve(program).toString()));
    try (var files = Files.walk(PROGRAMS.resolve(program))) {
      files.filter(Files::isRegularFile).forEach(file -> arguments.add(file.toString()));
    }
    return tool("javac", arguments);
  }

  private static String tool(String name, List<String> arguments) {
    var output = new StringWriter();
    var writer = new PrintWriter(output, true);
    ToolProvider.findFirst(name)
        .orElseThrow()
        .run(writer, writer, arguments.toArray(String[]::new));
    return output.toString();
  }

  /// Returns the path of the shipped jars whose artifact matches `artifacts`.
  private static String jars(String artifacts) throws IOException {
    try (var files = Files.list(ROOT.resolve("cli/target/lib"))) {
      return files
          .filter(
              file -> file.getFileName().toString().matches("(.*\\.)?(" + artifacts + ")-\\d.*"))
          .map(Path::toString)
          .collect(joining(File.pathSeparator));
    }
  }
}
