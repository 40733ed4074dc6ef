package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.TestCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/// The alert rules and the dashboard use only metrics and labels that running members have.
final class MonitoringFilesIT {
  private static final Path FILES =
      Path.of(System.getProperty("concord.root", "../.."), "deploy", "monitoring");

  /// Labels that Prometheus adds to each sample.
  private static final Set<String> ADDED = Set.of("job", "instance");

  private static final Pattern SAMPLE =
      Pattern.compile("(?m)^([a-z]\\w*)(?:\\{(.*)})? \\S+$", Pattern.CASE_INSENSITIVE);
  private static final Pattern LABEL = Pattern.compile("([A-Za-z_]\\w*)\\s*(?:=~|!~|!=|=)\\s*\"");
  private static final Pattern GROUPING =
      Pattern.compile("\\b(?:by|without|on|ignoring)\\s*\\(([^)]*)\\)");
  private static final Pattern METRIC =
      Pattern.compile("\\b([A-Za-z_]\\w*)\\b(?!\\s*\\()(?:\\{([^}]*)})?");
  private static final Set<String> OPERATORS = Set.of("and", "or", "unless", "bool");

  @Test
  void every_expression_uses_existing_metrics_and_labels()
      throws IOException, InterruptedException {
    var labels = new TreeMap<String, Set<String>>();
    labels.put("up", new HashSet<>(ADDED));
    // Only a primary or a standby has these. StandbyPairIT reads them.
    List.of("silence_seconds", "lag_seconds", "has_problem")
        .forEach(name -> labels.put("concordkv_standby_" + name, ADDED));
    // Only a shadow has these. ShadowIT reads them.
    List.of("lag_seconds", "has_problem")
        .forEach(name -> labels.put("concordkv_shadow_" + name, Set.of("job", "keyspace")));
    // Only a member with TLS has these. The tests of the chart and CertificateWarningsIT read them.
    labels.put("concordkv_certificate_has_problem", ADDED);
    labels.put("concordkv_certificate_expiry_timestamp_seconds", ADDED);
    // Only a schedule has this. BackupEvidenceIT reads it.
    labels.put("concordkv_backup_gap_seconds", Set.of("job", "instance", "schedule"));
    try (var cluster = TestCluster.inProcess("monitoring", 2);
        var http = HttpClient.newHttpClient()) {
      for (int i = 0; i < cluster.size(); i++) {
        var url = URI.create("http://127.0.0.1:" + cluster.clientPort(i) + "/metrics");
        var page =
            http.send(HttpRequest.newBuilder(url).build(), HttpResponse.BodyHandlers.ofString());
        SAMPLE
            .matcher(page.body())
            .results()
            .forEach(sample -> {
              var known = labels.computeIfAbsent(sample.group(1), _ -> new HashSet<>(ADDED));
              if (sample.group(2) != null) {
                known.addAll(labelsOf(sample.group(2)));
              }
            });
      }
    }
    for (var file : List.of("alerts.yaml", "dashboard.json")) {
      var expressions = new ArrayList<String>();
      collect(
          new Load(LoadSettings.builder().build())
              .loadFromString(Files.readString(FILES.resolve(file))),
          expressions);
      assertThat(expressions).as(file).hasSizeGreaterThan(10);
      for (var expression : expressions) {
        assertThat(unknown(expression, labels)).as(file + ": " + expression).isEmpty();
      }
    }
  }

  /// Adds the text of each key `expr`. JSON is a part of YAML, so both files have the same reader.
  private static void collect(Object node, List<String> expressions) {
    if (node instanceof Map<?, ?> map) {
      map.forEach((key, value) -> {
        if (key.equals("expr")) {
          expressions.add(String.valueOf(value));
        } else if (value != null) {
          collect(value, expressions);
        }
      });
    } else if (node instanceof List<?> list) {
      list.forEach(each -> collect(each, expressions));
    }
  }

  private static List<String> labelsOf(String matchers) {
    return LABEL.matcher(matchers).results().map(label -> label.group(1)).toList();
  }

  /// Returns the metrics, and the labels as `metric: label`, that no member has.
  private static List<String> unknown(String expression, Map<String, Set<String>> labels) {
    var unknown = new ArrayList<String>();
    var grouped = new HashSet<String>();
    GROUPING
        .matcher(expression)
        .results()
        .forEach(by -> grouped.addAll(List.of(by.group(1).split("\\s*,\\s*"))));
    var plain = GROUPING.matcher(expression).replaceAll(" ").replaceAll("\\[[^]]*]", " ");
    METRIC
        .matcher(plain)
        .results()
        .filter(metric -> !OPERATORS.contains(metric.group(1)))
        .forEach(metric -> {
          var name = metric.group(1);
          var known = labels.get(name);
          if (known == null) {
            unknown.add(name);
            return;
          }
          var used = new HashSet<>(grouped);
          if (metric.group(2) != null) {
            used.addAll(labelsOf(metric.group(2)));
          }
          used.removeAll(known);
          used.forEach(label -> unknown.add(name + ": " + label));
        });
    return unknown;
  }

  @Test
  void a_wrong_metric_or_label_is_noticed() {
    var labels = Map.of("a_total", Set.of("job", "code"));
    assertThat(unknown("sum by (job) (rate(a_total{code=\"x\"}[5m])) > 0.5 and a_total", labels))
        .isEmpty();
    assertThat(unknown("sum by (node) (rate(a_total{kind!~\"b|c\"}[5m])) / b_total", labels))
        .containsExactlyInAnyOrder("a_total: node", "a_total: kind", "b_total");
  }
}
