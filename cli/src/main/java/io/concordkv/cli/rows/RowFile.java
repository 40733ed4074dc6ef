package io.concordkv.cli.rows;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ProgressBar;
import io.concordkv.member.print.ShownText;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A file with rows, and the report about them: progress and refused rows go to standard error.
///
/// An import has three steps, so that each doubt stops it before the first write:
///
/// 1. [#analyze] finds the format, the header and the types of the columns.
/// 2. [#check] shows the rows to the checks of the command, as often as they need.
/// 3. [#read] passes them on for writing, and reports skipped and refused lines.
public final class RowFile implements AutoCloseable {
  private static final int MAX_LINE_CHARACTERS = 16 << 20;
  private static final int START_CHARACTERS = 4096;
  private static final int NAMED_EMPTY_LINES = 20;

  /// Stands for bytes that the encoding lacks. No decoder returns a surrogate without its partner.
  private static final char UNDECODED = 0xdc00;

  private static final Pattern DOCUMENT = Pattern.compile("\\[\\s*[{\\]]|\\{\\h*\\R");

  /// JSON Lines, also below comments.
  private static final Pattern OBJECTS = Pattern.compile("((#|//|```).*\\R\\s*){0,20}\\{");

  private final RowOptions options;
  private final PrintStream err;
  private final Path path;
  private final boolean copied;
  private final StringJoiner firstEmptyLines = new StringJoiner(", ");
  private JsonRows.Layout layout = JsonRows.Layout.ROWS;

  /// Whether the file is JSON that cannot be read line by line.
  private boolean document;

  /// The reader of a CSV file, or null for JSON.
  private @Nullable CsvRows table;

  private long lines;

  /// Whether a [#check] is running, which reports nothing.
  private boolean checking;

  private long refused;
  private long rows;
  private long emptyLines;
  private boolean inDump;

  /// Whether a range response had `"more":true`.
  private boolean partial;

  /// The number of the row that all passes leave out, or 0.
  private long totalsRow;

  /// The result of [#outerUntypedRows].
  private List<UntypedRow> untyped = List.of();

  /// The first doubt of a pass about the type of a column. A totals row may explain it.
  private @Nullable CommandFailure firstDoubt;

  /// A row of a CSV file that is refused because of the type of a cell.
  public record UntypedRow(long line, long number, List<String> cells) {}

  /// Ends a check early.
  private static final class EndOfCheck extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  /// @param name `-`: standard input. It and other pipes are copied to a temporary file
  public RowFile(String name, RowOptions options, CommandSession session) throws IOException {
    this.options = options;
    err = session.err();
    var given = Path.of(name);
    boolean standard = name.equals("-") && !session.isShell();
    if (!standard && (Files.isDirectory(given) || !Files.isReadable(given))) {
      throw new CommandFailure(
          ExitCode.IO,
          "cannot read "
              + name
              + (Files.exists(given)
                  ? ": it is a directory, or this user may not read it"
                  : ": there is no such file"));
    }
    copied = standard || !Files.isRegularFile(given);
    path = copied ? Files.createTempFile("concord-import", "") : given;
    if (copied) {
      path.toFile().deleteOnExit();
      try (var in = standard ? session.in() : Files.newInputStream(given);
          var out = Files.newOutputStream(path)) {
        in.transferTo(out);
      }
    }
  }

  /// Finds the format of the file, and prints the columns of a CSV file. Call it first, and once.
  ///
  /// @param needed the columns that a CSV file must have
  /// @param exact the columns that are text in any case
  /// @param measurements the columns that must have numbers or times
  public void analyze(List<String> needed, List<String> exact, List<String> measurements)
      throws IOException {
    checkFirstBytes();
    var start = start();
    layout = detectsFormat() ? JsonRows.layout(this, start) : JsonRows.Layout.ROWS;
    document =
        layout != JsonRows.Layout.ROWS
            || (options.format != RowOptions.Format.CSV && DOCUMENT.matcher(start).lookingAt());
    lines = checkText(document ? Long.MAX_VALUE : MAX_LINE_CHARACTERS);
    boolean other = !document && !start.isEmpty() && !OBJECTS.matcher(start).lookingAt();
    if (detectsFormat() && other) {
      ForeignFormats.refuse(start);
    }
    if (options.format == RowOptions.Format.CSV || (detectsFormat() && other)) {
      table = new CsvRows(this, options, needed, exact, measurements);
      err.println("Columns: " + ShownText.of(table.describe()));
    } else if (!start.isEmpty()) {
      var unused = options.onlyForCsv(!measurements.isEmpty());
      if (unused != null) {
        throw invalid(unused + " applies only to CSV, but the file is JSON. Remove the option");
      }
    }
  }

  /// Shows each row with the number of its first line to `receiver`, and reports nothing. A
  /// [RefusedRow] skips the row.
  public void check(BiConsumer<Long, FileRow> receiver) throws IOException {
    checking = true;
    try {
      scan(receiver);
    } finally {
      checking = false;
    }
  }

  /// Shows the rows to `receiver` until it returns false, and reports nothing.
  public void checkWhile(Predicate<FileRow> receiver) throws IOException {
    try {
      check((_, row) -> {
        if (!receiver.test(row)) {
          throw new EndOfCheck();
        }
      });
    } catch (EndOfCheck _) {
      // The receiver has seen enough.
    }
  }

  /// Passes each row with the number of its first line to `receiver`, which may throw [RefusedRow].
  /// Call it once.
  public void read(BiConsumer<Long, FileRow> receiver) throws IOException {
    scan(receiver);
    if (table != null) {
      table.changes().forEach(each -> err.println(ShownText.of(each)));
    }
    if (emptyLines > 0) {
      err.println(
          "Skipped as empty: line "
              + firstEmptyLines
              + (emptyLines > NAMED_EMPTY_LINES
                  ? " and " + (emptyLines - NAMED_EMPTY_LINES) + " more"
                  : ""));
    }
  }

  private void scan(BiConsumer<Long, FileRow> receiver) throws IOException {
    rows = 0;
    firstDoubt = null;
    untyped = List.of();
    inDump = false;
    var progress = new ProgressBar(err, checking ? "lines checked" : "lines");
    BiConsumer<Long, Supplier<FileRow>> reporting =
        (line, row) -> {
          if (++rows == totalsRow) {
            note(line, "skipped, since it is the totals row");
            return;
          }
          try {
            receiver.accept(line, row.get());
          } catch (RefusedRow e) {
            // A document may have all its rows in one line.
            refuse(line, e.getMessage() + (document ? " (row " + rows + ")" : ""));
          }
          progress.show(Math.min(line, lines), lines);
        };
    try {
      if (table != null) {
        table.read(reporting);
      } else if (document) {
        JsonRows.readDocument(this, layout, reporting);
      } else {
        JsonRows.readLines(this, reporting);
      }
    } finally {
      progress.end();
    }
  }

  private void checkFirstBytes() throws IOException {
    try (var in = Files.newInputStream(path)) {
      var start = HexFormat.of().formatHex(in.readNBytes(4));
      if (start.matches("504b0304|d0cf11e0|1f8b.*")) {
        throw invalid("the file is a workbook or an archive: save it as CSV, or unpack it");
      } else if (start.startsWith("efbbbf") && !options.encoding.equals(StandardCharsets.UTF_8)) {
        throw invalid("the file has the byte order mark of UTF-8: remove --encoding");
      }
    }
  }

  private String start() throws IOException {
    try (var reader = open()) {
      var buffer = new char[START_CHARACTERS];
      return RowFields.trimmed(new String(buffer, 0, Math.max(0, reader.read(buffer))));
    }
  }

  /// Returns the number of lines.
  private long checkText(long maxLineCharacters) throws IOException {
    long line = 1;
    long length = 0;
    char previous = 0;
    var buffer = new char[START_CHARACTERS];
    try (var reader = open()) {
      for (int count = reader.read(buffer); count >= 0; count = reader.read(buffer)) {
        for (int i = 0; i < count; previous = buffer[i++]) {
          if (buffer[i] == '\r' || (buffer[i] == '\n' && previous != '\r')) {
            line++;
            length = 0;
          } else if ((buffer[i] == UNDECODED && !Character.isHighSurrogate(previous))
              // UTF-16 is often valid in other encodings, but then has null characters.
              || (buffer[i] == 0 && line == 1)) {
            throw invalid(
                "line %d is not %s: save it as UTF-8, or name the encoding of the file, such as --encoding=windows-1252, GB18030 or UTF-16"
                    .formatted(line, options.encoding));
          } else if (++length > maxLineCharacters) {
            throw invalid(
                "line "
                    + line
                    + " has more than 16 million characters: write each row in a line of its own");
          }
        }
      }
    }
    return Math.max(1, length > 1 ? line : line - 1);
  }

  /// Leaves out the row with this number from now on.
  public void skipTotalsRow(long number) {
    totalsRow = number;
  }

  /// The last and the first such row of a [#check], or none.
  public List<UntypedRow> outerUntypedRows() {
    return untyped;
  }

  void markDoubt(long line, String text) {
    firstDoubt = firstDoubt == null ? doubt(line, text) : firstDoubt;
  }

  /// Stops the import if the last [#check] has met a cell that contradicts its column's type.
  public void requireClearTypes() {
    if (firstDoubt != null) {
      throw firstDoubt;
    }
  }

  void markUntyped(CsvLine row) {
    var last = new UntypedRow(row.number(), rows, row.names());
    untyped = List.of(last, untyped.isEmpty() ? last : untyped.getLast());
  }

  public boolean isCsv() {
    return table != null;
  }

  boolean detectsFormat() {
    return options.format == null;
  }

  /// Whether the current row is one of the `kvs` of a range response.
  public boolean inDump() {
    return inDump;
  }

  void readingDump(boolean reading) {
    inDump = reading;
  }

  /// Whether a [#check] has found a range response that `--limit` has cut.
  public boolean isPartial() {
    return partial;
  }

  void markPartial() {
    partial = true;
  }

  boolean hasQuotes() {
    return !Boolean.FALSE.equals(options.quotes);
  }

  /// Returns the text without its byte order mark.
  BufferedReader open() throws IOException {
    var decoder =
        options
            .encoding
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPLACE)
            .onUnmappableCharacter(CodingErrorAction.REPLACE)
            .replaceWith(String.valueOf(UNDECODED));
    var reader = new BufferedReader(new InputStreamReader(Files.newInputStream(path), decoder));
    reader.mark(1);
    if (reader.read() != 0xfeff) {
      reader.reset();
    }
    return reader;
  }

  /// The number of rows so far, with the present one and the refused ones.
  public long rows() {
    return rows;
  }

  /// Reports a row that is left out.
  public void refuse(long line, String reason) {
    refused += checking ? 0 : 1;
    note(line, reason);
  }

  /// Reports a fact about a line that is no error.
  public void note(long line, String text) {
    if (!checking) {
      err.println("line " + line + ": " + ShownText.of(text));
    }
  }

  void skipEmpty(long line) {
    if (!checking && ++emptyLines <= NAMED_EMPTY_LINES) {
      firstEmptyLines.add(Long.toString(line));
    }
  }

  /// Ends the command with an error if a row was left out.
  public void failIfRefused() {
    if (refused > 0) {
      throw invalid("rejected rows: " + refused + ". Correct them, and import the file again");
    }
  }

  /// The error for a line with several readings. `text` names the option that decides.
  public static CommandFailure doubt(long line, String text) {
    return invalid("line " + line + ": " + text);
  }

  public static CommandFailure invalid(String message) {
    return new CommandFailure(ExitCode.INVALID_INPUT, ShownText.of(message));
  }

  @Override
  public void close() throws IOException {
    if (copied) {
      Files.deleteIfExists(path);
    }
  }
}
