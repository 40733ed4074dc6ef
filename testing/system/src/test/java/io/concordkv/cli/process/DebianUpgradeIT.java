package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.programs.Ran;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Runs the scripts of the Debian package, with shell functions in place of the programs that
/// change a machine. The unit is not enabled, so `deb-systemd-invoke` would not start it.
final class DebianUpgradeIT {
  private static final Path SCRIPTS =
      Path.of(System.getProperty("concord.root", "../.."), "packaging/debian");

  private static final String PROGRAMS =
      """
      alias adduser=: install=: deb-systemd-helper=: deb-systemd-invoke=:
      systemctl() {
        case "$*" in
          *--quiet*is-active*) [ "$STATE" = active ] ;;
          *is-active*) echo "$STATE"; [ "$STATE" = active ] ;;
          *start*) echo "$*" >>started ;;
        esac
      }
      """;

  private static void run(Path root, String state, String script, String action)
      throws IOException {
    var text =
        Files.readString(SCRIPTS.resolve(script))
            .replace(" /run/", " run/")
            .replace(" /usr/", " usr/");
    var file = Files.writeString(root.resolve(script), "cd \"$ROOT\"\n" + PROGRAMS + text);
    Ran.program(
            Map.of("STATE", state, "ROOT", root.toString()),
            "",
            List.of("sh", file.toString(), action, "0.1.0"))
        .succeeded();
  }

  @ParameterizedTest
  @CsvSource({
    "active, configure, true",
    "active, abort-upgrade, true",
    "activating, configure, true",
    "inactive, configure, false",
    "failed, abort-upgrade, false",
  })
  void an_upgrade_starts_the_service_if_it_ran(
      String state, String action, boolean started, @TempDir Path root) throws IOException {
    Files.createDirectories(root.resolve("run/systemd/system"));
    var calls = Files.createFile(root.resolve("started"));
    run(root, state, "prerm", "upgrade");
    run(root, "inactive", "postinst", action);

    assertThat(Files.readString(calls))
        .isEqualTo(started ? "--no-block start concordkv.service\n" : "");
    assertThat(root.resolve("run/concordkv.upgrade")).doesNotExist();
  }
}
