package io.concordkv.house;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `make lint` may skip the linter only for input that has passed before.
class LintCacheTest {
  private static final Path SCRIPT =
      Path.of(System.getProperty("concord.root", "../.."), "testing/lint/unless-passed.sh")
          .toAbsolutePath();

  @TempDir Path directory;

  @BeforeEach
  void createRepository() throws Exception {
    assumeTrue(shell("git init -q .") == 0, "Git is not installed");
    shell("mkdir src && echo a >src/A.java && git add src");
  }

  @Test
  void unchanged_input_is_checked_once() throws Exception {
    lint("25", "true");
    shell("echo a >README.md");

    assertThat(lint("25", "true")).isZero();
    assertThat(runs()).isEqualTo(1);
  }

  @Test
  void each_change_of_the_input_is_checked() throws Exception {
    lint("25", "true");
    shell("echo b >src/A.java");
    lint("25", "true");
    shell("echo b >src/Untracked.java");
    lint("25", "true");
    shell("mv src/Untracked.java src/Renamed.java");
    lint("25", "true");
    lint("26", "true");
    lint("26", "true other arguments");

    assertThat(runs()).isEqualTo(6);
  }

  @Test
  void a_failure_is_not_recorded() throws Exception {
    assertThat(lint("25", "exit 3")).isEqualTo(3);
    assertThat(lint("25", "exit 3")).isEqualTo(3);
  }

  @Test
  void input_that_changed_during_the_run_is_not_recorded() throws Exception {
    lint("25", "echo b >src/A.java");
    shell("echo a >src/A.java");
    lint("25", "echo b >src/A.java");

    assertThat(runs()).isEqualTo(2);
  }

  @Test
  void without_a_repository_the_linter_always_runs() throws Exception {
    shell("mv .git hidden");
    lint("25", "true");
    lint("25", "true");

    assertThat(runs()).isEqualTo(2);
  }

  private int lint(String version, String linter) throws IOException, InterruptedException {
    return run(SCRIPT.toString(), version, "*.java", "sh", "-c", "echo >>runs; " + linter);
  }

  private int runs() throws IOException {
    return Files.readAllLines(directory.resolve("runs")).size();
  }

  private int shell(String line) throws IOException, InterruptedException {
    return run("sh", "-c", line);
  }

  private int run(String... command) throws IOException, InterruptedException {
    var builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
    builder
        .environment()
        .put("GIT_CEILING_DIRECTORIES", directory.resolve("..").normalize().toString());
    builder.environment().put("XDG_CACHE_HOME", directory.resolve("cache").toString());
    return builder.start().waitFor();
  }
}
