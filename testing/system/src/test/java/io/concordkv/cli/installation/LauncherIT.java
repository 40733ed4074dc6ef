package io.concordkv.cli.installation;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.testkit.ChildProcess;
import io.concordkv.testkit.Repetitions;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The launcher scripts. Their jar exists, because tests with processes run after packaging.
final class LauncherIT {
  private static final Path BIN =
      Path.of(System.getProperty("concord.root", "../.."))
          .toAbsolutePath()
          .normalize()
          .resolve("bin");

  private static Ran run(Map<String, String> environment, String script, String... arguments) {
    var command = new ArrayList<>(List.of(BIN.resolve(script).toString()));
    command.addAll(List.of(arguments));
    return Ran.program(environment, "", command);
  }

  @Test
  void etcd_prints_its_api_version_first() {
    var said = run(Map.of(), "etcd", "--version");
    assertThat(said.succeeded().lines().findFirst()).contains("etcd Version: 3.7.1");
    assertThat(said.out()).contains("ConcordKV Version: ");
  }

  @Test
  void a_server_prints_the_newest_format_version_of_the_manual() throws IOException {
    var newest =
        Files.readAllLines(BIN.resolveSibling("docs/formats/versions.md")).stream()
            .filter(row -> row.matches("\\| \\d+ \\|[^|]+\\| \\p{XDigit}{7,} .*"))
            .toList()
            .getLast();
    assertThat(run(Map.of(), "concord", "server", "--version").succeeded().lines())
        .contains("Format Version: " + newest.split(" ")[1]);
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"echo hunter2\"", "env 'echo hun'ter2", "set -x; ls --token=hunter2"})
  void a_failing_key_command_shows_its_diagnostics_but_not_its_text(String command) {
    var script = "echo \"$REASON\" >&2; " + command;
    var ran =
        run(
            Map.of("CONCORD_ENCRYPTION_KEY_COMMAND", script, "REASON", "vault is sealed (503)"),
            "concord",
            "version");
    assertThat(ran.err())
        .contains("vault is sealed (503)", "the encryption key command failed")
        .doesNotContain("hunter2");
  }

  @Test
  void a_command_refuses_to_ignore_the_proxy_variables() {
    var ran = run(Map.of("CONCORD_PROXY_FROM_ENV", "false"), "concord", "version");
    assertThat(ran.exit()).isEqualTo(128);
    assertThat(ran.err()).contains("CONCORD_PROXY_FROM_ENV (false) is not supported", "NO_PROXY");
    var safe = run(Map.of("CONCORD_PROXY_FROM_ENV", "true"), "concord", "version");
    assertThat(safe.exit()).isZero();
    assertThat(safe.err()).isEmpty();
  }

  @Test
  void concord_lists_its_commands() {
    var said = run(Map.of(), "concord", "--help");
    assertThat(said.succeeded()).contains("put", "lease", "move-leader", "concord server");
    assertThat(run(Map.of("CONCORD_CACHE", "off"), "concord", "help", "exit-codes").succeeded())
        .contains(" 128  an argument is missing");
  }

  @ParameterizedTest
  @ValueSource(strings = {"build", "cluster", "server", "client", "bench", "sim"})
  void make_builds_missing_files_of_a_new_checkout(String target, @TempDir Path checkout)
      throws IOException {
    for (var file : List.of("Makefile", "pom.xml")) {
      Files.copy(BIN.resolveSibling(file), checkout.resolve(file));
    }
    Files.createSymbolicLink(checkout.resolve("make"), BIN.resolveSibling("make").toAbsolutePath());
    var plan = Ran.program(Map.of(), "", List.of("make", "-C", checkout.toString(), "-n", target));
    assertThat(plan.succeeded()).contains(" package");
  }

  @Test
  void a_closed_input_counts_as_empty() {
    var command =
        List.of("sh", "-c", "exec \"$1\" shell <&-", "sh", BIN.resolve("concord").toString());
    var ran = Ran.program(Map.of(), "", command);
    assertThat(ran.succeeded()).isEmpty();
    assertThat(ran.err()).isEmpty();
  }

  @Test
  void file_names_need_no_locale(@TempDir Path directory) {
    checkFileName("", directory);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"C", "POSIX", "C.UTF-8", "en_US.UTF-8", "de_DE.ISO-8859-1", "none"})
  void file_names_work_in_more_locales(String locale, @TempDir Path directory) {
    checkFileName(locale, directory);
  }

  private static void checkFileName(String locale, Path directory) {
    var script =
        """
        file=$1/$(printf 'gr\\303\\266\\303\\237e 1')
        printf '\\012\\001a' >"$file"
        unset LC_ALL LC_CTYPE LANG
        [ -z "$3" ] || export LC_ALL="$3"
        CONCORD_CACHE=off exec "$2" dump pb RangeRequest "$file"
        """;
    var concord = BIN.resolve("concord").toString();
    var command = List.of("sh", "-c", script, "sh", directory.toString(), concord, locale);
    assertThat(Ran.program(Map.of(), "", command).succeeded()).contains("key: \"a\"");
  }

  static List<String> variables() {
    return Repetitions.sample(
        3, List.of("CONCORD_JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"));
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("variables")
  void options_of_the_user_take_precedence(String variable) {
    for (var options :
        List.of(
            "-XX:+UseZGC -Xmx64m",
            "'-XX:+UseParallelGC' -Xmx24m",
            "-XX:-UseCompactObjectHeaders -Xshare:off -XX:TieredStopAtLevel=0",
            "-Da='b c' -Db=\"it's\" -Dc=*")) {
      var said = run(Map.of(variable, options), "concord", "--version");
      assertThat(said.succeeded()).as(options).startsWith("concord ");
    }
  }

  @Test
  void a_server_accepts_another_collector_and_a_small_heap() {
    for (var options : List.of("-XX:+UseZGC", "-XX:+UseSerialGC -Xmx32m")) {
      var said = run(Map.of("CONCORD_JAVA_OPTS", options), "concord", "server", "--version");
      assertThat(said.succeeded()).as(options).contains("ConcordKV Version: ");
    }
  }

  @Test
  void the_options_of_servers_win_there_and_leave_commands_alone() {
    var variables =
        Map.of(
            "CONCORD_JAVA_OPTS", "-Xmx200m -XX:+PrintCommandLineFlags",
            "CONCORD_SERVER_JAVA_OPTS", "-Xmx32m '-XX:+UseParallelGC'");

    assertThat(run(variables, "etcd", "--version").succeeded())
        .contains("-XX:MaxHeapSize=" + (32 << 20) + " ", "-XX:+UseParallelGC");
    assertThat(run(variables, "concord", "--version").succeeded())
        .contains("-XX:MaxHeapSize=" + (200 << 20) + " ", "-XX:+UseSerialGC");
  }

  @Test
  void the_start_up_cache_has_no_code_for_one_processor() {
    var variables = Map.of("CONCORD_JAVA_OPTS", "-XX:+PrintCommandLineFlags");

    var said = run(variables, "concord", "server", "--version").succeeded();

    assertThat(said).contains("-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching");
  }

  @ParameterizedTest
  @CsvSource({"-Xmx100m, true", "-Xmx32m, false", "-Xmn8m, false"})
  void a_restore_has_a_large_young_generation_unless_the_user_decides(
      String options, boolean large) {
    var variables = Map.of("CONCORD_JAVA_OPTS", options + " -XX:+PrintCommandLineFlags");

    var said = run(variables, "concord", "backup", "restore", "--help").succeeded();

    assertThat(said.contains("-XX:NewSize=" + (48 << 20) + " ")).as(said).isEqualTo(large);
  }

  @ParameterizedTest
  @CsvSource({"-XX:MaxRAM=1000m, 400", "-XX:MaxRAMPercentage=10 -XX:MaxRAM=4000m, 400"})
  void a_server_takes_more_of_a_container_unless_the_user_decides(
      String options, long heapMebibytes) {
    var variables = Map.of("CONCORD_JAVA_OPTS", options + " -XX:+PrintCommandLineFlags");

    var said = run(variables, "concord", "server", "--version").succeeded();

    assertThat(said).contains("-XX:MaxHeapSize=" + (heapMebibytes << 20) + " ");
  }

  @ParameterizedTest
  @CsvSource({"-Xmx8g, 1", "-Xmx8g -XX:G1HeapRegionSize=2m, 2", "-Xmx8g -Xms128m, 4"})
  void a_server_on_few_cores_has_small_regions_unless_the_user_decides(
      String options, long regionMebibytes) {
    // `nproc` prints the value of OMP_NUM_THREADS.
    var variables =
        Map.of("JDK_JAVA_OPTIONS", options + " -XX:+PrintFlagsFinal", "OMP_NUM_THREADS", "2");

    var said = run(variables, "concord", "server", "--version").succeeded();

    assertThat(said).containsPattern("G1HeapRegionSize += " + (regionMebibytes << 20) + " ");
  }

  @ParameterizedTest
  @CsvSource({
    "0::/a.slice/b.service, a.slice/b.service/memory.max, 536870912, limited",
    "0::/a.slice/b.service, a.slice/memory.max, 536870912, limited",
    "4:memory:/docker/a, memory/memory.limit_in_bytes, 536870912, limited",
    "0::/a.slice/b.service, a.slice/memory.high, 536870912, 536870912",
    "0::/, memory.high, 9999999999999, 16",
    "0::/, memory.max, max, 16",
    "0::/, cpu.max, 150000 100000, 2"
  })
  void the_limits_of_all_control_groups_above_the_process_count(
      String group, String file, String limit, String expected, @TempDir Path top)
      throws IOException {
    for (var each : Map.of("proc/self/cgroup", group, "sys/fs/cgroup/" + file, limit).entrySet()) {
      Files.createDirectories(top.resolve(each.getKey()).getParent());
      Files.writeString(top.resolve(each.getKey()), each.getValue() + "\n");
    }
    assertThat(
            run(Map.of("OMP_NUM_THREADS", "16"), "process-limits", top.toString())
                .succeeded()
                .strip())
        .endsWith(expected);
  }

  @Test
  void an_option_may_contain_blanks_and_an_open_quote_is_an_error() {
    var options = "-XX:+PrintCommandLineFlags -XX:OnError='echo  two \"words\"'";
    assertThat(run(Map.of("CONCORD_JAVA_OPTS", options), "concord", "--version").succeeded())
        .contains("-XX:OnError=echo  two \"words\"");
    var open = run(Map.of("CONCORD_JAVA_OPTS", "-Da='b"), "concord", "--version");
    assertThat(open.exit()).isEqualTo(1);
    assertThat(open.err()).endsWith("CONCORD_JAVA_OPTS has a ' without a second one\n");
  }

  /// Copies the build into a directory with another name. It preserves the modification times,
  /// which the JVM compares.
  private static Path copy(Path directory) throws IOException {
    var root = BIN.resolveSibling("");
    for (var part : List.of("bin", "bin/jvm", "cli/target/lib")) {
      Files.createDirectories(directory.resolve(part));
      try (var files = Files.list(root.resolve(part))) {
        for (var file : files.toList()) {
          Files.copy(
              file,
              directory.resolve(part).resolve(file.getFileName()),
              StandardCopyOption.COPY_ATTRIBUTES);
        }
      }
    }
    var jar = "cli/target/concord.jar";
    Files.copy(root.resolve(jar), directory.resolve(jar), StandardCopyOption.COPY_ATTRIBUTES);
    return directory.resolve("bin").resolve("concord");
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(
      strings = {"a b  c", "it's \"$HOME\" `id`", "%20#?*&;+!", "gr\u00f6\u00dfe", "a:b c"})
  void a_checkout_may_have_any_name(String name, @TempDir Path directory) throws IOException {
    checkCheckout(name, directory);
  }

  private static void checkCheckout(String name, Path directory) throws IOException {
    var home = Files.createDirectories(directory.resolve("home of " + name));
    var concord = copy(directory.resolve(name));
    var ran =
        Ran.program(Map.of("HOME", home.toString()), "", List.of(concord.toString(), "--version"));
    assertThat(ran.succeeded()).startsWith("concord ");
    assertThat(home).as("a run leaves nothing behind").isEmptyDirectory();
  }

  @Test
  void a_checkout_may_have_many_special_characters(@TempDir Path directory) throws IOException {
    checkCheckout("a  b it's \"$HOME\" `id` %20#?*&;+! gr\u00f6\u00dfe", directory);
  }

  private static void recordJars(Path target) throws IOException {
    var words =
        List.of(
            BIN.resolve("jar-stamps").toString(),
            target.toString(),
            "concord.aot",
            "concord-client.aot");
    Files.writeString(
        target.resolve("concord.aot.jars"), Ran.program(Map.of(), "", words).succeeded());
  }

  private static boolean passesCache(Path concord) {
    var variables =
        Map.of("CONCORD_CACHE", "on", "CONCORD_JAVA_OPTS", "-XX:+PrintVMOptions -version");
    return Ran.program(variables, "", List.of(concord.toString()))
        .succeeded()
        .contains("AOTCache=");
  }

  @Test
  void the_start_up_cache_of_other_jars_is_not_used(@TempDir Path directory) throws IOException {
    var concord = copy(directory);
    var target = directory.resolve("cli/target");
    Files.createFile(target.resolve("concord.aot"));
    var cache = Files.createFile(target.resolve("concord-client.aot"));
    var library = Files.createFile(target.resolve("lib/library.jar"));
    assertThat(passesCache(concord)).as("unknown jars").isFalse();
    recordJars(target);
    assertThat(passesCache(concord)).isTrue();

    // An unpacked archive has old modification times.
    Files.setLastModifiedTime(target.resolve("concord.jar"), FileTime.fromMillis(0));
    assertThat(passesCache(concord)).as("another time").isFalse();

    recordJars(target);
    var time = Files.getLastModifiedTime(library);
    Files.setLastModifiedTime(Files.writeString(library, "changed"), time);
    assertThat(passesCache(concord)).as("another size").isFalse();

    // An older build replaces the caches, but not their record.
    recordJars(target);
    Files.writeString(cache, "of an older build");
    assertThat(passesCache(concord)).as("another cache").isFalse();
  }

  @Test
  void an_interrupted_training_leaves_no_files_and_runs_again(@TempDir Path directory)
      throws IOException {
    var concord = Files.writeString(copy(directory), "#!/bin/sh\nkill -TERM $PPID\n");
    var words = List.of(concord.resolveSibling("start-up-cache").toString(), "once");
    for (int attempt = 0; attempt < 2; attempt++) {
      var ran = Ran.program(Map.of(), "", words);
      assertThat(ran.out()).contains("making the start-up cache");
      assertThat(ran.exit()).isOne();
      assertThat(directory.resolve("cli/target")).isDirectoryNotContaining("glob:**/*.aot*");
    }
  }

  @Tag("long")
  @Test
  void a_damaged_start_up_cache_is_ignored(@TempDir Path directory) throws IOException {
    var concord = copy(directory);
    var target = directory.resolve("cli/target");
    Files.createFile(target.resolve("concord.aot"));
    Files.createFile(target.resolve("concord-client.aot"));
    var caches = Map.of("concord.aot", "server", "concord-client.aot", "--help");
    for (var cache : caches.entrySet()) {
      for (var size : List.of(0, 10, 100_000)) {
        Files.write(target.resolve(cache.getKey()), new byte[size]);
        recordJars(target);
        var words = List.of(concord.toString(), cache.getValue(), "--version");
        var ran = Ran.program(Map.of(), "", words);
        assertThat(ran.succeeded()).containsIgnoringCase("version");
        assertThat(ran.err()).isEmpty();
      }
    }
  }

  @Test
  void a_server_started_by_the_script_becomes_ready_and_stops_on_a_signal(@TempDir Path directory) {
    var ports = LoopbackPorts.free(2);
    var builder =
        new ProcessBuilder(
            BIN.resolve("etcd").toString(),
            "--name",
            "n1",
            "-data-dir=" + directory.resolve("data"),
            "--listen-client-urls",
            "http://127.0.0.1:" + ports.get(0),
            "--advertise-client-urls=http://127.0.0.1:" + ports.get(0),
            "--listen-peer-urls=http://127.0.0.1:" + ports.get(1),
            "--initial-advertise-peer-urls=http://127.0.0.1:" + ports.get(1),
            "--initial-cluster=n1=http://127.0.0.1:" + ports.get(1),
            "--strict-reconfig-check=false",
            "--pre-vote=true");
    builder.environment().put("CONCORD_CACHE", "off");
    try (var server = new ChildProcess(builder, directory.resolve("log"))) {
      server.awaitOutput(ServerUnderTest.READY, Duration.ofSeconds(60));
      assertThat(server.terminate(Duration.ofSeconds(20))).isIn(0, 143);
      assertThat(server.output()).contains("--pre-vote is accepted and has no effect here");
    }
  }

  /// Creates a directory with the tools that the scripts need, but without java.
  private static Path toolsWithoutJava(Path directory) throws IOException {
    var tools = Files.createDirectories(directory.resolve("tools"));
    for (var tool : List.of("sh", "sed", "sort", "cut", "dirname", "readlink", "cat")) {
      var place = Files.exists(Path.of("/bin", tool)) ? "/bin" : "/usr/bin";
      Files.createSymbolicLink(tools.resolve(tool), Path.of(place, tool));
    }
    return tools;
  }

  @Test
  void an_old_jdk_is_reported_with_the_other_candidates(@TempDir Path directory)
      throws IOException {
    var old = directory.resolve("jdk-17");
    Files.createDirectories(old.resolve("bin"));
    Files.writeString(old.resolve("release"), "JAVA_VERSION=\"17.0.2\"\n");
    for (var program : List.of("java", "javac")) {
      var file = Files.writeString(old.resolve("bin").resolve(program), "#!/bin/sh\nexit 1\n");
      assertThat(file.toFile().setExecutable(true)).isTrue();
    }
    var ran =
        run(
            Map.of(
                "CONCORD_JAVA_HOME", old.toString(),
                "JAVA_HOME", directory.toString(),
                "CONCORD_JDK_PLACES", directory.toString(),
                "HOME", directory.toString(),
                "PATH", toolsWithoutJava(directory).toString()),
            "concord",
            "--version");
    assertThat(ran.exit()).isEqualTo(4);
    assertThat(ran.err())
        .contains("needs a JDK 25 or newer and found none")
        .contains("CONCORD_JAVA_HOME: " + old + " is version 17")
        .contains("JAVA_HOME: " + directory + " holds no bin/java");
  }
}
