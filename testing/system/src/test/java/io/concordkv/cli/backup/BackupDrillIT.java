package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.transport.LoopbackPorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the restore of docs/operate/drills.md in a shell. Only the ports differ, through variables.
@Tag("long")
final class BackupDrillIT {
  @TempDir Path directory;

  @Test
  void each_command_succeeds_and_prints_what_the_manual_says()
      throws IOException, InterruptedException {
    var root = Path.of(System.getProperty("concord.root", "../..")).toAbsolutePath();
    var drill =
        Files.readString(root.resolve("docs/operate/drills.md"))
            .split("## Restore a backup", 2)[1]
            .split("\n## ", 2)[0];
    var script =
        Pattern.compile("(?s)```sh\n(.*?)```")
            .matcher(drill)
            .results()
            .map(block -> block.group(1))
            .collect(Collectors.joining());
    var expected =
        Pattern.compile("# prints: (.*)")
            .matcher(script)
            .results()
            .map(line -> line.group(1))
            .toList();
    var ports = LoopbackPorts.free(2);
    var output = directory.resolve("output");
    var shell =
        new ProcessBuilder(
                "bash",
                "-ec",
                "trap 'kill -9 $(jobs -p) 2>/dev/null || true; wait' EXIT\n" + script)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    shell
        .environment()
        .putAll(
            Map.of(
                "PATH", root.resolve("bin") + File.pathSeparator + System.getenv("PATH"),
                "CONCORD_ENDPOINTS", "127.0.0.1:" + ports.getFirst(),
                "CONCORD_COMMAND_TIMEOUT", "60s",
                "CONCORD_DIAL_TIMEOUT", "60s",
                "CONCORD_LISTEN_CLIENT_URLS", "http://127.0.0.1:" + ports.getFirst(),
                "CONCORD_LISTEN_PEER_URLS", "http://127.0.0.1:" + ports.getLast()));
    var process = shell.start();
    try {
      boolean ended = process.waitFor(10, TimeUnit.MINUTES);
      System.out.println(Files.readString(output));
      assertThat(ended && process.exitValue() == 0).isTrue();
    } finally {
      process.destroy();
    }
    assertThat(expected).hasSizeGreaterThan(3);
    assertThat(Files.readString(output)).containsSubsequence(expected);
  }
}
