package io.concordkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/// Runs every transcript in `golden/` and compares the output with the recorded one.
/// `-Dgolden=write` records the transcripts again; review the difference.
final class GoldenTest {
  private static final Path TRANSCRIPTS =
      Path.of(System.getProperty("concord.root", "../.."), "lib/raft/src/test/resources/golden");

  @TestFactory
  List<DynamicTest> every_transcript_has_its_recorded_output() throws IOException {
    try (var files = Files.list(TRANSCRIPTS)) {
      var transcripts = files.filter(file -> file.toString().endsWith(".txt")).sorted().toList();
      assertThat(transcripts).hasSizeGreaterThanOrEqualTo(12);
      return transcripts.stream()
          .map(file -> DynamicTest.dynamicTest(file.getFileName().toString(), () -> play(file)))
          .toList();
    }
  }

  private static void play(Path file) throws IOException {
    var recorded = Files.readString(file);
    var output = transcript(recorded.lines().toList());
    if (System.getProperty("golden", "check").equals("write")) {
      Files.writeString(file, output);
    } else {
      assertThat(output).isEqualTo(recorded);
    }
  }

  /// Keeps comments. Writes each command, a line of dashes, its output and an empty line.
  private static String transcript(List<String> lines) {
    var out = new ArrayList<String>();
    var stage = new Stage();
    for (int i = 0; i < lines.size(); i++) {
      var line = lines.get(i);
      if (line.isBlank()) {
        continue;
      }
      if (line.startsWith("#")) {
        if (!out.isEmpty() && !out.getLast().startsWith("#")) {
          out.add("");
        }
        out.add(line);
        continue;
      }
      if (!out.isEmpty() && !out.getLast().startsWith("#")) {
        out.add("");
      }
      out.add(line);
      out.add("----");
      out.addAll(stage.play(line));
      if (i + 1 < lines.size() && lines.get(i + 1).equals("----")) {
        while (i + 1 < lines.size() && !lines.get(i + 1).isBlank()) {
          i++;
        }
      }
    }
    return String.join("\n", out) + "\n";
  }
}
