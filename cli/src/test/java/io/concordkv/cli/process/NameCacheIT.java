package io.concordkv.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Java fixes its cache of names at the first lookup, so the test needs a process of its own.
final class NameCacheIT {
  private static final String HOSTS = "jdk.net.hosts.file";

  static void main() throws IOException {
    // A start with a wrong flag ends after the process is set up.
    var _ = ServerCommand.server().run(List.of("--no-such-flag"));
    for (var line : List.of("", "127.0.0.2 peer", "127.0.0.3 peer")) {
      Files.writeString(Path.of(System.getProperty(HOSTS)), line);
      try {
        System.out.println(InetAddress.getAllByName("peer")[0].getHostAddress());
      } catch (UnknownHostException e) {
        System.out.println("unknown");
      }
    }
  }

  @Test
  void a_server_remembers_neither_addresses_nor_failed_lookups(@TempDir Path directory)
      throws IOException {
    var process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-D" + HOSTS + "=" + directory.resolve("hosts"),
                "-cp",
                System.getProperty("java.class.path"),
                NameCacheIT.class.getName())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
        .endsWith("unknown\n127.0.0.2\n127.0.0.3\n");
  }
}
