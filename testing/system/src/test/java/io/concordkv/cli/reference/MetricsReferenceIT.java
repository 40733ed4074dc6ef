package io.concordkv.cli.reference;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.testkit.GeneratedPage;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Generates the reference of metrics from a running cluster. The introduction of the page lists
/// the metrics that only some event makes appear, so the result does not depend on chance.
final class MetricsReferenceIT {
  private static final String RARE = "## Metrics that appear later";
  private static final Pattern FAMILY =
      Pattern.compile("(?m)^# HELP (\\w+) (.*)\n# TYPE \\1 (\\w+)\n([^#]*)");
  private static final Pattern LABEL = Pattern.compile("[{,](\\w+)=\"");
  private static final Pattern NAME =
      Pattern.compile("\"((?:concord|concordkv|etcd|grpc_server|process|os)_[a-z_]*[a-z])\",");

  @Test
  void the_page_of_metrics_is_current(@TempDir Path directory) throws IOException {
    var rows = new TreeMap<String, List<String>>();
    var target = "--backup-target=nightly=" + directory.resolve("backups");
    try (var cluster = TestCluster.in(directory, 2, "--metrics=extensive", target).found()) {
      cluster.ok("put a 1");
      cluster.ok("get a");
      cluster.ok("keyspace create orders");
      cluster.ok("backup schedule nightly --yes");
      for (int i = 0; i < cluster.size(); i++) {
        var url = cluster.url(i);
        var _ = Eventually.until(() -> read(url + "/readyz"), answer -> answer.contains("ok"));
        collect(
            Eventually.until(
                () -> read(url + "/metrics"),
                text ->
                    text.contains("concordkv_backup_size_bytes")
                        && text.contains("keyspace=\"orders\"")),
            rows);
      }
    }
    var page = new GeneratedPage("metrics.md");
    var introduction = page.introduction();
    var rare = introduction.substring(introduction.indexOf(RARE));
    rows.keySet().removeIf(name -> rare.contains("`" + name + "`"));
    for (boolean own : List.of(true, false)) {
      page.paragraph(own ? "## Metrics of ConcordKV" : "## Metrics with the names of etcd");
      page.table("metric", "type", "labels", "meaning");
      rows.forEach((name, row) -> {
        if (name.startsWith("concord") == own) {
          page.row(row.toArray(String[]::new));
        }
      });
    }
    page.check();
    assertThat(namesInSources())
        .hasSizeGreaterThan(50)
        .filteredOn(name -> !rows.containsKey(name) && !rare.contains("`" + name + "`"))
        .as("metrics that the page lacks below " + RARE)
        .isEmpty();
  }

  private static void collect(String scraped, Map<String, List<String>> rows) {
    for (var family : FAMILY.matcher(scraped).results().toList()) {
      var labels =
          LABEL
              .matcher(family.group(4))
              .results()
              .map(label -> "`" + label.group(1) + "`")
              .filter(label -> !label.equals("`le`"))
              .distinct()
              .sorted()
              .collect(Collectors.joining(", "));
      var name = family.group(1);
      rows.put(
          name,
          List.of("`" + name + "`", family.group(3), labels, GeneratedPage.prose(family.group(2))));
    }
  }

  private static Set<String> namesInSources() throws IOException {
    var names = new TreeSet<String>();
    for (var module :
        List.of(
            "core/edge", "server", "features/index", "features/series", "features/inspection")) {
      try (var files = Files.walk(GeneratedPage.ROOT.resolve(module).resolve("src/main/java"))) {
        for (var file : files.filter(Files::isRegularFile).toList()) {
          NAME.matcher(Files.readString(file)).results().forEach(name -> names.add(name.group(1)));
        }
      }
    }
    return names;
  }

  /// Returns the body, or the failure as text.
  private static String read(String url) {
    try (var answer = URI.create(url).toURL().openStream()) {
      return new String(answer.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return e.getClass().getName();
    }
  }
}
