package io.concordkv.cli.print;

import io.concordkv.member.print.GoText;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A table of members for people, at most 100 columns wide. Their problems follow below it.
public final class MemberOverview {
  private static final int MAX_WIDTH = 100;
  private static final int MAX_NAME = 16;
  private static final int MAX_VERSION = 7;

  /// The borders, and the columns for role, size, term and index.
  private static final int FIXED_WIDTH = 22 + 9 + 7 + 6 + 12;

  /// A member.
  ///
  /// @param endpoint the member's endpoint, or empty if it has never started
  /// @param status the member's status, or null if it did not respond
  public record Row(String name, String endpoint, @Nullable StatusResponse status) {}

  private MemberOverview() {}

  public static void print(ResultOutput out, List<Row> rows) {
    int name = Math.min(MAX_NAME, width(rows, "name", Row::name));
    int version = Math.min(MAX_VERSION, width(rows, "version", MemberOverview::version));
    int endpoint = MAX_WIDTH - FIXED_WIDTH - name - version;
    var table = new TextTable("name", "endpoint", "role", "version", "size", "term", "raft index");
    for (var row : rows) {
      var status = row.status;
      table.row(
          shortened(row.name, name),
          shortened(row.endpoint, endpoint),
          role(row),
          shortened(version(row), version),
          status == null ? "" : GoText.humanBytes(status.getDbSize()),
          status == null ? "" : Long.toUnsignedString(status.getRaftTerm()),
          status == null ? "" : Long.toUnsignedString(status.getRaftIndex()));
    }
    table.print(out);
    for (var row : rows) {
      if (row.status != null) {
        row.status
            .getErrorsList()
            .forEach(error -> out.line(ShownText.of(row.name + ": " + error.strip())));
      }
    }
  }

  private static int width(List<Row> rows, String title, Function<Row, String> cell) {
    return rows.stream()
        .map(cell)
        .map(ShownText::of)
        .mapToInt(String::length)
        .reduce(title.length(), Math::max);
  }

  private static String version(Row row) {
    return row.status == null ? "" : row.status.getVersion();
  }

  private static String role(Row row) {
    var status = row.status;
    if (status == null) {
      return row.endpoint.isEmpty() ? "unstarted" : "no answer";
    } else if (status.getIsWitness()) {
      return "witness";
    } else if (status.getIsLearner()) {
      return "learner";
    }
    return status.getLeader() == status.getHeader().getMemberId() ? "leader" : "follower";
  }

  /// Leaves out the middle, since names and addresses of members differ at their ends.
  private static String shortened(String text, int width) {
    var shown = ShownText.of(text);
    if (shown.length() <= width) {
      return shown;
    }
    int tail = (width - 1) / 3;
    return shown.substring(0, width - 1 - tail) + "…" + shown.substring(shown.length() - tail);
  }
}
