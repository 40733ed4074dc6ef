package io.concordkv.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.InvariantError;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Locale;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class GoldenTranscriptTest {
  private static final String STORY =
      """
      # A comment stays.

      # So does this one.
      say hello
      and more
      ----
      SAY HELLO
      AND MORE

      nothing
      ----

      say end
      ----
      SAY END
      """;

  @TempDir Path directory;
  private Path file;

  @BeforeEach
  void name() {
    file = directory.resolve("story.txt").toAbsolutePath();
  }

  private static String shout(String command) {
    return command.equals("nothing") ? "" : command.toUpperCase(Locale.ROOT);
  }

  private void run(String mode, String story, Function<String, String> run) {
    try {
      Files.writeString(file, story);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    SystemProperty.with("golden", mode, () -> GoldenTranscript.run(file, run));
  }

  private void check(String story, Function<String, String> run) {
    run("check", story, run);
  }

  @Test
  void a_transcript_with_the_expected_output_passes() {
    var commands = new ArrayList<String>();
    check(
        STORY,
        command -> {
          commands.add(command);
          return shout(command);
        });
    assertThat(commands).containsExactly("say hello\nand more", "nothing", "say end");
  }

  @Test
  void every_different_block_is_reported_with_its_line() {
    assertThatThrownBy(() -> check(STORY, command -> shout(command) + "!"))
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith("3 blocks differ")
        .hasMessageContaining("story.txt:4\nsay hello\nand more")
        .hasMessageContaining("expected:\nSAY END\nactual:\nSAY END!");
    assertThat(file).hasContent(STORY);
  }

  @Test
  void missing_and_additional_output_is_a_difference() {
    assertThatThrownBy(() -> check(STORY, _ -> "")).hasMessageStartingWith("2 blocks differ");
    assertThatThrownBy(() -> check(STORY, command -> shout(command) + "\nmore"))
        .hasMessageStartingWith("3 blocks differ");
  }

  @Test
  void write_mode_changes_only_the_output() throws IOException {
    run("write", STORY, command -> shout(command).replace("HELLO", "GOODBYE"));
    assertThat(Files.readString(file)).isEqualTo(STORY.replace("HELLO", "GOODBYE"));
    run("write", STORY, GoldenTranscriptTest::shout);
    assertThat(Files.readString(file)).isEqualTo(STORY);
  }

  @Test
  void a_command_without_a_separator_and_output_with_empty_lines_are_refused() {
    assertThatThrownBy(() -> check("say hello\n", GoldenTranscriptTest::shout))
        .isInstanceOf(InvariantError.class);
    assertThatThrownBy(() -> check(STORY, _ -> "one\n\nthree")).isInstanceOf(InvariantError.class);
  }
}
