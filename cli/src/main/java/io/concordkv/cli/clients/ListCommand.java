package io.concordkv.cli.clients;

import com.google.protobuf.Message;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.FieldsText;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.print.JsonText;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.v1.SilentMember;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import picocli.CommandLine.Option;

/// A command that prints a list from all members.
abstract class ListCommand extends ClientCommand {
  /// The largest page of the server.
  private static final int PAGE_ROWS = 1000;

  @Option(
      names = "--limit",
      paramLabel = "COUNT",
      description = "Print at most this many rows (0: all)")
  private int limit;

  /// The size of the next page, or 0 if the list is long enough.
  final int wanted(int rows) {
    if (limit < 0) {
      throw badArguments("--limit must be 0 or more");
    }
    return limit == 0 ? PAGE_ROWS : Math.min(PAGE_ROWS, limit - rows);
  }

  /// Returns the constant that the value of `option` names, in any letter case.
  @SafeVarargs
  static <E extends Enum<E>> E choice(String option, String value, E... choices) {
    var names = new StringJoiner(", ");
    for (var each : choices) {
      if (each.name().equalsIgnoreCase(value.strip())) {
        return each;
      }
      names.add(each.name().toLowerCase(Locale.ROOT));
    }
    throw badArguments("%s must be one of %s".formatted(option, names));
  }

  /// Prints `answer` in the format of the command.
  ///
  /// @param rows the cells of `columns`; the simple format leaves empty ones out
  final void print(Message answer, List<String> columns, List<List<Object>> rows) {
    switch (format()) {
      case JSON -> out().line(JsonText.of(answer));
      case PROTOBUF -> out().bytes(answer.toByteString());
      case SIMPLE -> rows.forEach(row -> out().line(line(columns, row)));
      case TABLE -> {
        var table = new TextTable(columns.toArray(String[]::new));
        rows.forEach(row -> table.row(row.toArray()));
        table.print(out());
      }
      case FIELDS -> {
        var fields = new FieldsText(out(), false);
        for (var row : rows) {
          for (int i = 0; i < columns.size(); i++) {
            fields.quoted(columns.get(i), row.get(i).toString());
          }
        }
      }
    }
  }

  private static String line(List<String> columns, List<Object> row) {
    var line = new StringJoiner(" ").add(ShownText.of(row.getFirst().toString()));
    for (int i = 1; i < columns.size(); i++) {
      var cell = ShownText.of(row.get(i).toString());
      if (cell.contains(" ") || cell.contains("\"")) {
        cell = '"' + cell.replace("\"", "\\\"") + '"';
      }
      if (!cell.isEmpty()) {
        line.add(columns.get(i) + "=" + cell);
      }
    }
    return line.toString();
  }

  /// An age in its two largest units, such as `3m05s`.
  static String age(long millis) {
    long seconds = millis / 1000;
    if (seconds < 60) {
      return seconds + "s";
    }
    return seconds < 3600
        ? "%dm%02ds".formatted(seconds / 60, seconds % 60)
        : "%dh%02dm".formatted(seconds / 3600, seconds / 60 % 60);
  }

  /// Fails after the output if members did not respond.
  final void requireAll(List<SilentMember> silent) {
    out().flush();
    if (!silent.isEmpty()) {
      var causes = new StringJoiner("; ", "the list lacks the clients of ", "");
      silent.stream()
          .distinct()
          .forEach(member ->
              causes.add(
                  (member.getName().isEmpty() ? Long.toHexString(member.getId()) : member.getName())
                      + ": "
                      + member.getMessage()));
      throw new CommandFailure(ExitCode.ERROR, ShownText.of(causes.toString()));
    }
  }
}
