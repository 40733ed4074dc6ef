package io.concordkv.bench.chart;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// Finds the comparisons with etcd in the Markdown tables of the benchmarks. It takes all of them,
/// so that no loss is left out. A table compares in one of three ways:
///
/// - It has a column for each system.
/// - It has the column `system`, and a row for each. The columns of [#FIGURES] are compared.
/// - Its header names etcd clusters, and the previous table has the same rows for ConcordKV.
final class EtcdRatios {
  private static final Set<String> OURS = Set.of("ConcordKV", "concordkv", "default");

  /// The compared columns, with their names in a label.
  private static final Map<String, String> FIGURES =
      Map.of(
          "ops/s", "throughput",
          "per second", "throughput",
          "max ms", "slowest call",
          "p99 during, ms", "p99",
          "command's CPU, s", "command's CPU",
          "server's CPU, s", "server's CPU",
          "stored, MiB", "size",
          "memory of each, MiB", "memory of each",
          "CPU of each, % of a core", "CPU of each");

  /// The columns that tell the rows of one system apart.
  private static final Set<String> CASES =
      Set.of("workload", "clients", "load", "operation", "step", "flood");

  /// @param section the heading above the table
  /// @param advantage above 1 if ConcordKV is better by this factor, and below 1 if etcd is
  record Ratio(String section, String label, double advantage) {}

  private final List<Ratio> ratios = new ArrayList<>();
  private String section = "";
  private List<List<String>> previous = List.of();

  private EtcdRatios() {}

  /// @throws IllegalArgumentException if calls have failed, or there is no comparison
  static List<Ratio> of(List<String> page) {
    var found = new EtcdRatios();
    var table = new ArrayList<List<String>>();
    for (var line : Stream.concat(page.stream(), Stream.of("")).map(String::strip).toList()) {
      if (line.startsWith("|")) {
        if (!line.matches("[-:|]+")) {
          var cells = line.substring(1, line.length() - 1).split("\\|", -1);
          table.add(Stream.of(cells).map(String::strip).toList());
        }
        continue;
      } else if (!table.isEmpty()) {
        found.read(List.copyOf(table));
        table.clear();
      }
      if (line.startsWith("##")) {
        found.section = line.replaceFirst("#+ *", "");
      }
    }
    if (found.ratios.isEmpty()) {
      throw new IllegalArgumentException(
          "the run has no figures beside etcd: repeat it with ETCD=path");
    }
    return found.ratios;
  }

  private void read(List<List<String>> table) {
    var header = table.getFirst();
    var rows = table.subList(1, table.size());
    int errors = header.indexOf("errors");
    if (errors >= 0 && rows.stream().anyMatch(row -> !row.get(errors).equals("0"))) {
      throw new IllegalArgumentException("calls have failed, so repeat the run: " + section);
    }
    var ours = header.stream().filter(OURS::contains).findFirst();
    if (header.contains("etcd") && ours.isPresent()) {
      int unit = header.indexOf("unit");
      for (var row : rows) {
        var label = row.getFirst() + (unit < 0 ? "" : ", " + row.get(unit));
        add(label, row.get(header.indexOf(ours.get())), row.get(header.indexOf("etcd")));
      }
    } else if (header.contains("system")) {
      pairRows(header, rows);
    } else if (header.getFirst().endsWith("etcd clusters")) {
      for (var row : rows) {
        previous.stream()
            .filter(own -> own.getFirst().equals(row.getFirst()))
            .forEach(own -> add(row.getFirst(), own.getLast(), row.getLast()));
      }
    }
    previous = rows;
  }

  private void pairRows(List<String> header, List<List<String>> rows) {
    int system = header.indexOf("system");
    var ofEtcd = new LinkedHashMap<List<String>, List<String>>();
    rows.stream()
        .filter(row -> row.get(system).equals("etcd"))
        .forEach(row -> ofEtcd.put(caseOf(header, row), row));
    for (var row : rows) {
      var name = caseOf(header, row);
      var etcd = ofEtcd.get(name);
      // `ConcordKV, 12 shards` is a variant of our system.
      var variant = List.of(row.get(system).split(", ", -1));
      for (int i = 0; etcd != null && OURS.contains(variant.getFirst()) && i < row.size(); i++) {
        var figure = FIGURES.get(header.get(i));
        if (figure != null) {
          var label = new ArrayList<>(name);
          label.addAll(variant.subList(1, variant.size()));
          label.add(figure);
          add(String.join(", ", label), cell(header, row, i), cell(header, etcd, i));
        }
      }
    }
  }

  /// An operation can end before the delays that it causes, so `max ms` includes `max after`.
  private static String cell(List<String> header, List<String> row, int column) {
    var cell = row.get(column);
    int after = header.indexOf("max after");
    if (after < 0 || !header.get(column).equals("max ms")) {
      return cell;
    }
    return number(row.get(after)) > number(cell) ? row.get(after) : cell;
  }

  private static List<String> caseOf(List<String> header, List<String> row) {
    var name = new ArrayList<String>();
    for (int i = 0; i < header.size(); i++) {
      if (header.get(i).equals("clients")) {
        name.add(row.get(i) + (row.get(i).equals("1") ? " client" : " clients"));
      } else if (CASES.contains(header.get(i))) {
        name.add(row.get(i));
      }
    }
    return name;
  }

  /// Rates are better if they are higher, and all other figures if they are lower. A figure of 0
  /// has no ratio.
  private void add(String label, String ours, String etcd) {
    if (Stream.of(ours, etcd).allMatch(cell -> cell.matches("(?=.*[1-9])[0-9,.]+"))) {
      double ratio = number(ours) / number(etcd);
      boolean isRate = label.endsWith("/s") || label.endsWith("throughput");
      ratios.add(new Ratio(section, label, isRate ? ratio : 1 / ratio));
    }
  }

  private static double number(String cell) {
    return Double.parseDouble(cell.replace(",", ""));
  }
}
