package io.concordkv.cli.manual;

import io.concordkv.cli.programs.InstalledProgram;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Each command of the pages for new users prints what the page says.
@Tag("long")
final class TutorialIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void the_tutorial_works_word_by_word() throws IOException {
    try (var terminal = new ReaderTerminal(directory)) {
      terminal.follow("start.md");
    }
  }

  @Test
  void the_examples_of_the_data_model_and_of_http_work() throws IOException {
    try (var terminal = new ReaderTerminal(directory)) {
      terminal.startCluster(1);
      terminal.expect(
          "concord cluster start --dir=trial --node-count=3",
          "Error: … cluster delete --dir=…/trial…");
      terminal.follow("concepts/data-model.md");
      var _ = InstalledProgram.assume("curl", "curl");
      terminal.follow("develop/http.md");
    }
  }
}
