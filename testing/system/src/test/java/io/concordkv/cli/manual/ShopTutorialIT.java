package io.concordkv.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.programs.InstalledProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Each command of docs/shop.md prints what the page says.
@Tag("long")
final class ShopTutorialIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void the_shop_works_word_by_word() throws IOException {
    var _ = InstalledProgram.assume("openssl", "openssl");
    // Without a network card, Netty would warn that it has no ID for the machine.
    var java =
        "#!/bin/sh\nexec '%s/bin/java' -XX:TieredStopAtLevel=1 -Dio.netty.machineId=02:00:00:00:00:01 \"$@\"\n"
            .formatted(System.getProperty("java.home"));
    assertThat(Files.writeString(directory.resolve("java"), java).toFile().setExecutable(true))
        .isTrue();
    try (var terminal = new ReaderTerminal(directory)) {
      terminal.expect("PATH='%s':$PATH".formatted(directory), "");
      terminal.follow("shop.md");
    }
  }

  @Test
  void the_code_on_the_page_is_that_of_the_shop() throws IOException {
    var root = ReaderTerminal.ROOT;
    var source = Files.readString(root.resolve("examples/shop/Shop.java")).replaceAll("\\s", "");
    var page = Files.readString(root.resolve("docs/shop.md"));
    assertThat(Pattern.compile("(?s)```java\n(.*?)```").matcher(page).results())
        .isNotEmpty()
        .allSatisfy(code -> assertThat(source).contains(code.group(1).replaceAll("\\s", "")));
  }
}
