package io.concordkv.house;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Runs `packaging/outdated.sh` without a registry. Scripts print the output of the package tools.
@EnabledOnOs(OS.LINUX)
final class OutdatedScriptIT {
  @TempDir Path tools;

  @BeforeEach
  void breakAllTools() throws Exception {
    for (var name : List.of("mvn", "go", "python3", "npm", "apt-cache")) {
      tool(name, "echo '" + name + " is broken' >&2; exit 127");
    }
  }

  private void tool(String name, String script) throws Exception {
    var file = Files.writeString(tools.resolve(name), "#!/bin/sh\n" + script + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  private String run(int exitCode, String... languages) throws Exception {
    var command = new ArrayList<>(List.of(languages));
    command.addFirst(ProjectLayout.checkout().resolve("packaging/outdated.sh").toString());
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().remove("MVN");
    builder.environment().put("PATH", tools + ":" + System.getenv("PATH"));
    var process = builder.start();
    var output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }

  @Test
  void each_tool_that_cannot_run_is_named() throws Exception {
    assertThat(run(1))
        .contains("could not check java go python typescript cpp")
        .contains("mvn is broken", "go is broken", "python3 is broken", "npm is broken")
        .contains("apt-cache is broken")
        .doesNotContain("are current");
    assertThat(run(2, "rust")).contains("'rust' is no language");
  }

  @Test
  void a_mirror_need_not_serve_mavens_list_of_prefixes() throws Exception {
    tool("mvn", "echo '[WARNING] Could not transfer metadata /.meta/prefixes.txt from/to central'");
    assertThat(run(0, "java")).endsWith("java:\n  all dependencies are current\n");
  }

  @Test
  void a_newer_release_is_listed_once_and_is_no_failure() throws Exception {
    tool(
        "mvn",
        "for module in a b; do echo '[INFO]   io.netty:netty-common ..... 1.0 -> 1.1'; done");
    tool(
        "npm",
        """
        echo '{"grpc": {"current": "9.0", "latest": "10.0"}, "ahead": {"current": "2.17", "latest": "2.9"}}'
        [ $1 = ci ]
        """);
    tool("go", "");
    assertThat(run(0, "java", "typescript", "go"))
        .containsOnlyOnce("io.netty:netty-common 1.0 -> 1.1")
        .contains("grpc 9.0 -> 10.0 (clients/typescript)")
        .doesNotContain("ahead")
        .endsWith("go:\n  all dependencies are current\n");
  }

  @Test
  void a_tool_that_has_not_reached_its_registry_fails_despite_its_exit_code() throws Exception {
    tool("mvn", "echo '[WARNING] Could not transfer metadata io.netty:netty-common'");
    tool("go", "[ $1 != env ] || echo off");
    tool("python3", "mkdir -p \"$3/bin\" && cp \"${0%/*}/pip\" \"$3/bin\"");
    tool("pip", "[ $1 != list ] || echo 'WARNING: Retrying after connection broken' >&2");
    tool("npm", "echo '{\"error\": {\"summary\": \"request failed\"}}'; [ $1 = ci ]");
    tool("apt-cache", "");
    assertThat(run(1))
        .contains("could not check java go python typescript cpp")
        .contains("Could not transfer", "GOPROXY is off", "Retrying", "request failed")
        .contains("apt-get update");
  }
}
