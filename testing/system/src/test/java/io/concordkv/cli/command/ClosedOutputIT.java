package io.concordkv.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.ServerUnderTest;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Commands whose output is a closed pipe, as in `| head`, or a full disk.
final class ClosedOutputIT {
  private static final File FULL_DISK = new File("/dev/full");

  @RegisterExtension static final TestCluster NODES = TestCluster.of("closed-output", 1);

  @BeforeAll
  static void put() {
    NODES.client().kv().put("k", "v");
  }

  private List<String> command(String line) {
    var words = new ArrayList<>(Arrays.asList(line.split(" ")));
    if (words.remove("@")) {
      words.add("--endpoints=" + NODES.endpoints());
    }
    return ServerUnderTest.command(words);
  }

  private static void ends(Process process, int exit, String error) throws Exception {
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    var told = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(told.strip()).isEqualTo(error);
    assertThat(process.exitValue()).isEqualTo(exit);
  }

  @ParameterizedTest
  @ValueSource(strings = {"get k @", "watch k --rev=1 @"})
  void a_closed_pipe_ends_a_command_without_a_message(String line) throws Exception {
    checkClosedPipe(line);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(
      strings = {
        "put k v @",
        "get k --write-out=json @",
        "member list @",
        "lease list @",
        "status @",
        "engine list",
        "help exit-codes",
        "--help",
        "put --help",
        "server --help",
        "etcd --version",
        "recover --help",
        "snapshot verify --help"
      })
  void a_closed_pipe_ends_every_command_without_a_message(String line) throws Exception {
    checkClosedPipe(line);
  }

  private void checkClosedPipe(String line) throws Exception {
    var process = new ProcessBuilder(command(line)).start();
    process.getInputStream().close();
    ends(process, 141, "");
  }

  @ParameterizedTest
  @ValueSource(strings = {"get k @", "server --help"})
  void a_full_disk_is_reported(String line) throws Exception {
    checkFullDisk(line);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"put k v @", "engine list", "--help"})
  void a_full_disk_is_reported_by_every_command(String line) throws Exception {
    checkFullDisk(line);
  }

  private void checkFullDisk(String line) throws Exception {
    var process = new ProcessBuilder(command(line)).redirectOutput(FULL_DISK).start();
    ends(process, 6, "Error: cannot write the result: No space left on device");
  }

  @Test
  void a_closed_pipe_ends_a_shell_after_the_first_command() throws Exception {
    var process = new ProcessBuilder(command("shell @")).start();
    process.getInputStream().close();
    try (var input = process.getOutputStream()) {
      input.write("get k\nput after-the-end v\n".getBytes(StandardCharsets.UTF_8));
    }
    ends(process, 141, "");
    assertThat(NODES.client().kv().get("after-the-end")).isEmpty();
  }
}
