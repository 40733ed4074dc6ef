package io.concordkv.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs `bench/report.sh` in a checkout whose page has commands that only print a table.
final class ReportScriptIT {
  private static final Path SCRIPT =
      Path.of(System.getProperty("concord.root", ".."), "bench/report.sh");

  private static final String PAGE =
      """
      ```sh
      echo 'building the simulator ...'
      echo '| load | errors |'
      echo '|---|---:|'
      echo '| put | 0 |'
      ```
      <!-- results: puts -->
      earlier figures
      <!-- end -->
      The method.
      """;

  @TempDir Path root;

  private record Run(int exit, String output, String page) {}

  private Run report(String text) throws IOException, InterruptedException {
    var script = Files.createDirectory(root.resolve("bench")).resolve("report.sh");
    Files.writeString(script, Files.readString(SCRIPT));
    var folder = Files.createDirectories(root.resolve("docs/internals"));
    Files.writeString(folder.resolve("cluster-benchmarks.md"), "A page without parts.\n");
    var page = folder.resolve("engine-benchmarks.md");
    Files.writeString(page, text);
    var concord = Files.createDirectory(root.resolve("bin")).resolve("concord");
    Files.writeString(concord, "#!/bin/sh\necho 'Git commit: abc-dirty'\n");
    assertThat(concord.toFile().setExecutable(true)).isTrue();
    var command = new ProcessBuilder("sh", script.toString()).redirectErrorStream(true);
    var etcd = Files.writeString(root.resolve("etcd"), "#!/bin/sh\necho 'etcd Version: 3.7.1'\n");
    assertThat(etcd.toFile().setExecutable(true)).isTrue();
    command.environment().put("ETCD", etcd.toString());
    var process = command.start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Run(process.waitFor(), output, Files.readString(page));
  }

  @Test
  void the_output_of_the_commands_replaces_only_the_results() throws Exception {
    var run = report(PAGE);

    assertThat(run.exit()).as(run.output()).isZero();
    assertThat(run.page())
        .startsWith(PAGE.substring(0, PAGE.indexOf("earlier")))
        .doesNotContain("earlier figures", "etcd")
        .endsWith("|---|---:|\n| put | 0 |\n\n<!-- end -->\nThe method.\n");
  }

  @ParameterizedTest
  @CsvSource({"docs/README.md, abc", "pom.xml, abc-dirty"})
  void only_changes_outside_the_manual_mark_the_commit(String changed, String name)
      throws Exception {
    var setup =
        "git init -q && mkdir docs && : >$0 && git add $0"
            + " && git -c user.name=a -c user.email=a@example.com -c commit.gpgsign=false commit -qm a"
            + " && echo changed >$0";
    var git = new ProcessBuilder("sh", "-c", setup, changed).directory(root.toFile());
    assertThat(git.start().waitFor()).isZero();

    assertThat(report(PAGE).page()).contains("Measured with commit " + name + " on ");
  }

  @Test
  void a_flooded_etcd_is_recorded_with_its_failures_and_version() throws Exception {
    var run = report(PAGE.replace("errors", "failed").replace("put | 0", "etcd | 7"));

    assertThat(run.exit()).as(run.output()).isZero();
    assertThat(run.page()).containsSubsequence(" and etcd 3.7.1 on ", "| etcd | 7 |");
  }

  @ParameterizedTest
  @ValueSource(strings = {"\nput: 5 ms", "| put | 0 | 5 |", "\n| put | 0 |\n| get | 0 |"})
  void raw_output_or_a_malformed_table_changes_nothing(String lines) throws Exception {
    var page = PAGE.replace("| put | 0 |", lines);

    var run = report(page);

    assertThat(run.exit()).isOne();
    assertThat(run.output()).contains("fits no table");
    assertThat(run.page()).isEqualTo(page);
  }

  @ParameterizedTest
  @CsvSource({"errors, concordkv", "errors, etcd", "failed, concordkv"})
  void a_run_with_failed_calls_changes_nothing(String column, String system) throws Exception {
    var page = PAGE.replace("errors", column).replace("put | 0", system + " | 10");

    var run = report(page);

    assertThat(run.exit()).isOne();
    assertThat(run.output()).contains("calls of puts have failed");
    assertThat(run.page()).isEqualTo(page);
  }

  @Test
  void a_command_that_fails_before_its_filter_changes_nothing() throws Exception {
    var page = PAGE.replace("echo '| put | 0 |'", "false | cat");

    var run = report(page);

    assertThat(run.exit()).isOne();
    assertThat(run.output()).contains("puts has failed");
    assertThat(run.page()).isEqualTo(page);
  }

  @Test
  void a_part_without_its_end_changes_nothing() throws Exception {
    var page = PAGE.replace("<!-- end -->\n", "") + PAGE.replace("puts", "gets");

    var run = report(page);

    assertThat(run.exit()).isOne();
    assertThat(run.output()).contains("lacks its line <!-- end -->");
    assertThat(run.page()).isEqualTo(page);
  }
}
