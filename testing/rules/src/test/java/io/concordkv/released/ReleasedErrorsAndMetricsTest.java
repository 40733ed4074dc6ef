package io.concordkv.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ErrorCode;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.edge.memory.LimitTrailer;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.RejectedCounter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Programs and alert rules match on errors and metrics, so every line of `errors.txt` and
/// `metrics.txt` must stay true. The lists must also be complete, which protects a new name from
/// its first commit on. `-Dgolden=write` adds lines, and never removes one.
final class ReleasedErrorsAndMetricsTest {
  private static final Pattern QUOTED = Pattern.compile("`(\\w+)`");
  private static final Pattern TYPE = Pattern.compile("counter|gauge|histogram|summary");

  /// The prefixes that the sources join with the rest of a metric's name.
  private static final Pattern JOINED =
      Pattern.compile("^(concordkv_sink_|etcd_network_snapshot_(send|receive))");

  @Test
  void every_released_error_keeps_its_name_and_status() throws IOException {
    var lines = new TreeSet<String>();
    for (var code : ErrorCode.values()) {
      lines.add(code.name() + " status " + ErrorStatuses.of(code).getCode());
      // The clients of etcd match on the message.
      if (code.message().startsWith("etcdserver:")) {
        lines.add(code.name() + " message " + code.message().strip());
      }
    }
    for (var code : ExitCode.values()) {
      lines.add("exit " + code.name() + " " + code.number());
    }
    lines.add("trailer " + LimitTrailer.ERROR_NAME);
    lines.add("trailer " + LimitTrailer.NAME);
    lines.add("trailer " + RejectedCounter.KEY_NAME);
    lines.add("trailer " + RejectedCounter.TTL_NAME);
    compare("errors.txt", lines);
  }

  /// `MetricsReferenceIT` generates the rows with a type from a running cluster. Any other metric
  /// of the manual counts only if the sources contain its name.
  @Test
  void every_released_metric_keeps_its_name_type_and_labels() throws IOException {
    var sources = sources();
    var lines = new TreeSet<String>();
    for (var page : List.of("docs/reference/metrics.md", "docs/develop/sinks.md")) {
      for (var row : Files.readAllLines(ApiModule.ROOT.resolve(page))) {
        if (!row.matches("\\| `(concord|concordkv|etcd|grpc|os|process)_.*")) {
          continue;
        }
        var cells = row.split(" ?\\| ?", -1);
        for (var name : quoted(cells[1])) {
          if (TYPE.matcher(cells[2]).matches()) {
            lines.add(name);
            lines.add(name + " type " + cells[2]);
            quoted(cells[3]).forEach(label -> lines.add(name + " label " + label));
          } else if (sources.contains('"' + JOINED.matcher(name).replaceFirst("") + '"')) {
            lines.add(name);
          }
        }
      }
    }
    compare("metrics.txt", lines);
  }

  private static List<String> quoted(String cell) {
    return QUOTED.matcher(cell).results().map(word -> word.group(1)).toList();
  }

  private static String sources() throws IOException {
    var text = new StringBuilder();
    for (var module :
        List.of("cli", "core/edge", "features/inspection", "features/series", "server")) {
      try (var files = Files.walk(ApiModule.ROOT.resolve(module).resolve("src/main/java"))) {
        for (var file : files.filter(Files::isRegularFile).toList()) {
          text.append(Files.readString(file));
        }
      }
    }
    return text.toString();
  }

  private static void compare(String list, SortedSet<String> current) throws IOException {
    var file = Path.of("src", "test", "resources", "released", list);
    var released = Files.readAllLines(file);
    assertThat(released.stream().filter(line -> !current.contains(line)))
        .as("users rely on these lines of %s: keep them true", list)
        .isEmpty();
    if (System.getProperty("golden", "check").equals("write")) {
      Files.write(file, current);
    } else {
      assertThat(current.stream().filter(line -> !released.contains(line)))
          .as("%s lacks these lines: run this test with OPTIONS=-Dgolden=write", list)
          .isEmpty();
    }
  }
}
