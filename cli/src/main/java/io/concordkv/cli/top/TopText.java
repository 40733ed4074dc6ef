package io.concordkv.cli.top;

import com.google.protobuf.ByteString;
import io.concordkv.member.print.GoText;
import io.concordkv.member.print.ShownText;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.v1.Latency;
import io.concordkv.proto.v1.LoadSample;
import io.concordkv.proto.v1.SlowRequest;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/// The lines of one screen. Control characters in names and keys are escapes.
final class TopText {
  private static final int MAX_METHODS = 6;
  private static final int MAX_NAME_CHARS = 56;

  /// @param title whether it has the titles of a table
  record Line(String text, boolean title) {}

  private final List<Line> lines = new ArrayList<>();
  private final DateTimeFormatter time;

  private final int maxRows;

  private TopText(ZoneId zone, int maxRows) {
    this.maxRows = maxRows;
    time = DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT).withZone(zone);
  }

  /// Shortens all tables but that of the members, to fit into `height` lines if possible.
  static List<Line> of(TopReading reading, ZoneId zone, int height) {
    for (int rows = TopReading.HOT_KEYS.getLimit(); ; rows--) {
      var lines = withRows(reading, zone, rows);
      if (lines.size() <= height || rows == 1) {
        return lines;
      }
    }
  }

  private static List<Line> withRows(TopReading reading, ZoneId zone, int maxRows) {
    var text = new TopText(zone, maxRows);
    text.members(reading);
    text.methods(reading);
    text.hotKeys(reading);
    text.slowRequests(reading);
    text.table(
        "<<",
        "TIME|EVENT",
        reading.events().getEventsList().stream()
            .limit(maxRows)
            .map(event -> List.of(text.time(event.getTimeMillis()), event.getMessage())));
    return text.lines;
  }

  private void members(TopReading reading) {
    var metrics = reading.metrics();
    var rows = new ArrayList<List<String>>();
    metrics.getMembersList().forEach(each -> rows.add(load(each.getName(), each.getSamplesList())));
    if (rows.size() > 1) {
      rows.add(load("all", metrics.getClusterList()));
    }
    var titles =
        "MEMBER|REQ/S|ERR/S|READ P50|P99|WRITE P50|P99|SYNC P99|CPU|HEAP|SIZE|WATCHES|LEADS";
    table("<>>>>>>>>>>>>", titles, rows.stream());
    for (var member : rows.isEmpty() ? reading.hot().getSilentList() : metrics.getSilentList()) {
      var name = member.getName().isEmpty() ? GoText.hexId(member.getId()) : member.getName();
      lines.add(new Line(ShownText.of(name + " does not respond: " + member.getMessage()), false));
    }
  }

  private static List<String> load(String name, List<LoadSample> samples) {
    if (samples.isEmpty()) {
      return List.of(name, "-");
    }
    var sample = samples.getLast();
    int millis = sample.getDurationMillis();
    return List.of(
        name,
        rate(sample.getRequests(), millis),
        rate(sample.getErrors(), millis),
        p50(sample.getReads()),
        p99(sample.getReads()),
        p50(sample.getWrites()),
        p99(sample.getWrites()),
        p99(sample.getLogSyncs()),
        sample.getCpuMillis() * 100 / Math.max(1, millis) + "%",
        GoText.humanBytes(sample.getHeapUsedBytes()),
        GoText.humanBytes(sample.getUsedBytes()),
        Long.toString(sample.getWatchers()),
        Integer.toString(sample.getLeaders()));
  }

  private void methods(TopReading reading) {
    table(
        "<>>>>",
        "METHOD (LAST MINUTE)|REQ/S|ERRORS|P50|P99",
        reading.metrics().getMethodsList().stream()
            .limit(Math.min(maxRows, MAX_METHODS))
            .map(method ->
                List.of(
                    method(method.getMethod()),
                    rate(method.getLatency().getCount(), method.getDurationMillis()),
                    Long.toString(method.getErrors()),
                    p50(method.getLatency()),
                    p99(method.getLatency()))));
  }

  private void hotKeys(TopReading reading) {
    if (reading.hot().getKeysCount() == 0) {
      separate();
      lines.add(new Line("No calls for keys of the keyspace " + reading.keyspace() + ".", false));
    }
    table(
        "<>>>",
        "HOT KEY OF " + reading.keyspace() + " (ESTIMATE)|READS/S|WRITES/S|BYTES/S",
        reading.hot().getKeysList().stream()
            .limit(maxRows)
            .map(spot ->
                List.of(
                    key(spot.getKey(), spot.getRange()),
                    rate(spot.getReadsPerSecond()),
                    rate(spot.getWritesPerSecond()),
                    GoText.humanBytes(Math.round(spot.getBytesPerSecond())))));
  }

  private void slowRequests(TopReading reading) {
    table(
        "<<><<<<",
        "TIME|SLOW REQUEST|TOOK|MOSTLY|MEMBER|CLIENT|KEY",
        reading.slow().getRequestsList().stream()
            .limit(maxRows)
            .map(slow ->
                List.of(
                    time(slow.getTimeMillis()),
                    method(slow.getMethod()),
                    duration(slow.getTookMicros()),
                    longestStep(slow),
                    slow.getMemberName(),
                    slow.getClient(),
                    key(slow.getKey(), !slow.getRangeEnd().isEmpty()))));
  }

  private static String longestStep(SlowRequest slow) {
    var micros =
        List.of(
            0L,
            slow.getLeaderMicros(),
            slow.getDiskMicros(),
            slow.getQuorumMicros(),
            slow.getApplyMicros());
    long longest = micros.stream().reduce(0L, Math::max);
    return List.of("-", "leader", "disk", "quorum", "apply").get(micros.indexOf(longest));
  }

  /// Adds a table, unless it has no rows.
  ///
  /// @param sides `<` or `>` for each column: the side of its cells
  private void table(String sides, String titles, Stream<List<String>> cells) {
    var rows =
        Stream.concat(Stream.of(List.of(titles.split("\\|"))), cells)
            .map(row -> row.stream().map(ShownText::of).toList())
            .toList();
    if (rows.size() == 1) {
      return;
    }
    var widths = new int[sides.length()];
    for (var row : rows) {
      for (int i = 0; i < row.size(); i++) {
        widths[i] = Math.max(widths[i], row.get(i).length());
      }
    }
    separate();
    int first = lines.size();
    for (var row : rows) {
      var line = new StringBuilder();
      for (int i = 0; i < row.size(); i++) {
        var space = " ".repeat(widths[i] - row.get(i).length());
        line.append(sides.charAt(i) == '<' ? row.get(i) + space : space + row.get(i)).append("  ");
      }
      lines.add(new Line(line.toString().stripTrailing(), lines.size() == first));
    }
  }

  private void separate() {
    if (!lines.isEmpty()) {
      lines.add(new Line("", false));
    }
  }

  private static String key(ByteString key, boolean range) {
    var text = ShownText.of(ByteText.decode(key.toByteArray()));
    if (text.codePointCount(0, text.length()) > MAX_NAME_CHARS) {
      int head = text.offsetByCodePoints(0, MAX_NAME_CHARS / 2);
      int tail = text.offsetByCodePoints(text.length(), 1 - MAX_NAME_CHARS / 2);
      text = text.substring(0, head) + "…" + text.substring(tail);
    }
    return range ? text + " (range)" : text;
  }

  private static String method(String fullName) {
    return fullName.substring(fullName.lastIndexOf('.') + 1);
  }

  private String time(long millis) {
    return time.format(Instant.ofEpochMilli(millis));
  }

  private static String rate(long count, int millis) {
    return rate(count * 1000.0 / Math.max(1, millis));
  }

  private static String rate(double perSecond) {
    return String.format(Locale.ROOT, perSecond > 0 && perSecond < 10 ? "%.1f" : "%.0f", perSecond);
  }

  private static String p50(Latency latency) {
    return latency.getCount() == 0 ? "-" : duration(latency.getP50Micros());
  }

  private static String p99(Latency latency) {
    return latency.getCount() == 0 ? "-" : duration(latency.getP99Micros());
  }

  private static String duration(long micros) {
    if (micros < 1000) {
      return micros + "µs";
    }
    return micros < 1_000_000 ? rate(micros / 1e3) + "ms" : rate(micros / 1e6) + "s";
  }
}
