package io.concordkv.cli.maintenance;

import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.print.TextTable;
import io.concordkv.cli.readiness.ProductionReport;
import io.concordkv.member.print.GoText;
import io.concordkv.member.print.JsonText;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.v1.DescribeResponse;
import io.concordkv.proto.v1.DiagnoseResponse;
import io.concordkv.proto.v1.Finding;
import java.util.Locale;

/// Prints the verdict, the members and the findings of a cluster, or its production checklist.
record DiagnosisPrinter(ResultOutput out, OutputFormat format) {
  private static final int LINE_CHARS = 100;

  void print(DiagnoseResponse diagnosis) {
    switch (format) {
      case JSON -> out.line(json(diagnosis));
      case PROTOBUF -> out.bytes(diagnosis.toByteString());
      case SIMPLE, TABLE, FIELDS -> {
        out.line(ShownText.of(diagnosis.getVerdict()));
        out.line("");
        members(diagnosis.getCluster());
        diagnosis.getFindingsList().forEach(this::finding);
      }
    }
  }

  void print(ProductionReport report) {
    if (format == OutputFormat.JSON) {
      out.line(json(report));
      return;
    }
    out.line(report.verdict()).line("");
    report
        .results()
        .forEach((check, result) -> {
          var status = result.nextStep().isEmpty() ? word(result.status()) : result.status().name();
          wrap("%-8s %-16s ".formatted(status, check.key()), result.finding());
          if (!result.nextStep().isEmpty()) {
            wrap("%25s ".formatted("next:"), result.nextStep());
          }
        });
    if (report.results().values().stream().anyMatch(each -> each.nextStep().contains("Restart"))) {
      out.line("").line("Restart a member only after `concord member can-stop NAME` succeeds.");
    }
  }

  private void members(DescribeResponse cluster) {
    var table = new TextTable("name", "id", "role", "state", "lag", "version");
    for (var member : cluster.getMembersList()) {
      table.row(
          member.getName(),
          GoText.hexId(member.getId()),
          member.getId() == cluster.getLeader() ? "leader" : word(member.getType()),
          word(member.getState()),
          member.hasLagEntries() ? member.getLagEntries() : "",
          member.getReport().getVersion());
    }
    table.print(out);
  }

  private void finding(Finding finding) {
    out.line("");
    out.line("%-8s %s".formatted(finding.getSeverity() + ":", ShownText.of(finding.getSummary())));
    paragraph("cause", finding.getCause());
    paragraph("remedy", finding.getRemedy());
    if (!finding.getCommand().isEmpty()) {
      out.line(label("command") + ShownText.of(finding.getCommand()));
    }
  }

  private void paragraph(String label, String text) {
    wrap(label(label), text);
  }

  private void wrap(String start, String text) {
    var line = new StringBuilder(start);
    for (var word : ShownText.of(text).split(" ", -1)) {
      if (line.length() > start.length() && line.length() + word.length() > LINE_CHARS) {
        out.line(line.toString().stripTrailing());
        line = new StringBuilder(" ".repeat(start.length()));
      }
      line.append(word).append(' ');
    }
    out.line(line.toString().stripTrailing());
  }

  private static String label(String name) {
    return "  %-9s".formatted(name + ":");
  }

  /// Scripts get the words for the health and the severities, and no field is left out.
  private static String json(DiagnoseResponse diagnosis) {
    var json = new JsonText().open('{');
    json.name("health").string(word(diagnosis.getHealth()));
    json.name("verdict").string(diagnosis.getVerdict());
    json.name("tolerated_failures").raw(diagnosis.getToleratedFailures());
    json.name("findings").open('[');
    for (var finding : diagnosis.getFindingsList()) {
      json.open('{').name("kind").string(finding.getKind());
      json.name("severity").string(word(finding.getSeverity()));
      json.name("summary").string(finding.getSummary());
      json.name("cause").string(finding.getCause());
      json.name("remedy").string(finding.getRemedy());
      json.name("command").string(finding.getCommand());
      json.name("member").raw(Long.toUnsignedString(finding.getMember()));
      json.name("keyspace").string(finding.getKeyspace()).close('}');
    }
    return json.close(']').name("cluster").message(diagnosis.getCluster()).close('}').toString();
  }

  private static String json(ProductionReport report) {
    var json = new JsonText().open('{').name("ready").raw(report.isReady());
    json.name("verdict").string(report.verdict()).name("checks").open('[');
    report
        .results()
        .forEach((check, result) -> {
          json.open('{').name("name").string(check.key());
          json.name("status").string(word(result.status()));
          json.name("finding").string(result.finding());
          json.name("next_step").string(result.nextStep()).close('}');
        });
    return json.close(']').close('}').toString();
  }

  private static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
