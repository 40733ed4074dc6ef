package io.concordkv.house;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Runs `.ci/run` in a small project, whose targets fail if the variable `BROKEN` names them.
@EnabledOnOs(OS.LINUX)
final class CiRunIT {
  @TempDir Path root;

  @BeforeEach
  void createProject() throws IOException {
    var ci = Files.createDirectory(root.resolve(".ci"));
    Files.copy(ProjectLayout.checkout().resolve(".ci/run"), ci.resolve("run"));
    Files.setPosixFilePermissions(
        Files.writeString(ci.resolve("install"), "#!/bin/sh\n[ \"$BROKEN\" != install ]\n"),
        PosixFilePermissions.fromString("rwx------"));
    Files.writeString(ci.resolve("rotation"), "1\n");
    Files.writeString(ci.resolve("stages"), "# comment\ngate g g\n\none a a\ntwo b b\nmaven m m\n");
    Files.writeString(
        root.resolve("Makefile"),
        """
        build-tests g a b m:
        \t@echo 'ran $@$(CLASS) $(AMOUNT) $(ROTATION) $(OPTIONS)'
        \t@[ "$$BROKEN" != $@ ]
        \t@[ "$$HANGS" != $@ ] || sleep 600
        """);
  }

  private Process start(String variables, String arguments) throws IOException {
    var command =
        "exec env -u AMOUNT -u ROTATION -u STAGE_LIMIT " + variables + " bash .ci/run " + arguments;
    return new ProcessBuilder("sh", "-c", command)
        .directory(root.toFile())
        .redirectErrorStream(true)
        .start();
  }

  private String run(String variables, String arguments, int exitCode) throws Exception {
    var process = start(variables, arguments);
    var output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output.replaceAll(" +", " ");
  }

  @Test
  void the_number_selects_the_group_and_the_summary_names_the_others() throws Exception {
    Files.writeString(root.resolve(".ci/rotation"), "2\r\n");
    assertThat(run("", "", 0))
        .contains("ran g", "ran b sample 2 --fail-on-skips", "did not run: one maven\n")
        .doesNotContain("ran a");
    Files.writeString(root.resolve(".ci/rotation"), "3");
    assertThat(run("", "", 0)).contains("ran a sample 3", "did not run: two maven\n");
    assertThat(run("ROTATION=4", "", 0)).contains("ran b sample 4");
  }

  @Test
  void named_groups_run_alone_and_whole() throws Exception {
    assertThat(run("CLASS=x", "two", 0)).contains("ran b sample").doesNotContain("ran g");
    assertThat(run("AMOUNT=full", "all", 0))
        .contains("ran g", "ran a", "ran b", "ran m full", "did not run: none");
  }

  @Test
  void a_stage_that_fails_or_cannot_run_fails_the_run() throws Exception {
    assertThat(run("BROKEN=g GNUMAKEFLAGS=-i", "", 1)).contains("g FAILED", "a passed");
    assertThat(run("BROKEN=install", "", 1)).contains("install FAILED");
    assertThat(run("BROKEN=build-tests", "", 1))
        .contains("g NOT-RUN", "a NOT-RUN", "did not run: gate one two");
    assertThat(run("HANGS=build-tests STAGE_LIMIT=1", "", 1)).contains("build TIMED-OUT");
  }

  @Test
  void a_signal_ends_the_stage_and_fails_the_run() throws Exception {
    var process = start("HANGS=g", "");
    try (var output = process.inputReader(UTF_8)) {
      assertThat(output.lines().anyMatch(line -> line.startsWith("ran g"))).isTrue();
      process.toHandle().destroy();
      assertThat(output.lines()).contains("ci: FAILED: g a");
      assertThat(process.waitFor()).isOne();
    }
  }

  @Test
  void wrong_input_runs_nothing() throws Exception {
    for (var arguments : List.of("three", "one three", "''", "'one two'")) {
      assertThat(run("", arguments, 2)).contains("The groups are: gate one two maven");
    }
    assertThat(run("STAGE_LIMIT=1min", "", 2)).contains("such as 45m");
    assertThat(run("AMOUNT=some", "", 2)).contains("sample or full");
    Files.writeString(root.resolve(".ci/rotation"), "1\n2\n");
    assertThat(run("", "", 2)).contains("one positive number");
  }
}
