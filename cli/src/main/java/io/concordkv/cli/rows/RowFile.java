package io.concordkv.cli.rows;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ProgressBar;
import io.concordkv.cli.print.ShownText;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/// A file with rows, and the report about them: progress and refused rows go to standard error.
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
  private Charset charset;
  private long refused;
  private long rows;
  private long emptyLines;
  private boolean inDump;

  /// Ends a preview early.
  private static final class EndOfPreview extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  /// A second reader of the same file, which reports nothing.
  private RowFile(RowFile original) {
    options = original.options;
    err = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
    charset = options.encoding;
    path = original.path;
    copied = false;
  }

  /// @param name `-`: standard input. It and other pipes are copied to a temporary file
  public RowFile(String name, RowOptions options, CommandSession session) throws IOException {
    this.options = options;
    err = session.err();
    charset = options.encoding;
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

  /// Passes each row with the number of its first line to `receiver`, which may throw [RefusedRow].
  ///
  /// @param needed the columns that a CSV file must have
  /// @param exact the columns that are text in any case
  public void read(List<String> needed, List<String> exact, BiConsumer<Long, JsonNode> receiver)
      throws IOException {
    readRows(needed, exact, (line, row) -> receiver.accept(line, row.value()));
  }

  /// As [#read], with both forms of each row.
  public void readRows(List<String> needed, List<String> exact, BiConsumer<Long, FileRow> receiver)
      throws IOException {
    scan(needed, exact, List.of(), receiver);
  }

  /// Shows rows to `receiver` until it returns false, without reporting or counting them. Its
  /// second argument is [#inDump].
  public void preview(
      List<String> needed, List<String> exact, BiPredicate<FileRow, Boolean> receiver)
      throws IOException {
    try (var quiet = new RowFile(this)) {
      quiet.readRows(
          needed,
          exact,
          (_, row) -> {
            if (!receiver.test(row, quiet.inDump)) {
              throw new EndOfPreview();
            }
          });
    } catch (EndOfPreview _) {
      // The receiver has seen enough.
    }
  }

  /// As [#read], for a receiver that needs numbers or times in the needed columns. If one of them
  /// has two readings, the import stops.
  public void readMeasurements(
      List<String> needed, List<String> exact, BiConsumer<Long, JsonNode> receiver)
      throws IOException {
    scan(needed, exact, needed, (line, row) -> receiver.accept(line, row.value()));
  }

  private void scan(
      List<String> needed,
      List<String> exact,
      List<String> measurements,
      BiConsumer<Long, FileRow> receiver)
      throws IOException {
    charset = FileEncodings.detect(path, options.encoding);
    var start = start();
    var layout = detectsFormat() ? JsonRows.layout(this, start) : JsonRows.Layout.ROWS;
    boolean document =
        layout != JsonRows.Layout.ROWS
            || (options.format != RowOptions.Format.CSV && DOCUMENT.matcher(start).lookingAt());
    long lines = checkText(document ? Long.MAX_VALUE : MAX_LINE_CHARACTERS);
    var progress = new ProgressBar(err, "lines");
    BiConsumer<Long, Supplier<FileRow>> reporting =
        (line, row) -> {
          rows++;
          progress.show(Math.min(line, lines), lines);
          try {
            receiver.accept(line, row.get());
          } catch (RefusedRow e) {
            // A document may have all its rows in one line.
            refuse(line, e.getMessage() + (document ? " (row " + rows + ")" : ""));
          }
        };

    List<String> changes = List.of();
    try {
      if (options.format == RowOptions.Format.CSV
          || (options.format == null
              && !document
              && !start.isEmpty()
              && !OBJECTS.matcher(start).lookingAt())) {
        var rows = new CsvRows(this, options, needed, exact, measurements);
        err.println("Columns: " + ShownText.of(rows.describe()));
        rows.read(reporting);
        changes = rows.changes();
      } else if (document) {
        JsonRows.readDocument(this, layout, reporting);
      } else {
        JsonRows.readLines(this, reporting);
      }
    } finally {
      progress.end();
    }
    changes.forEach(each -> err.println(ShownText.of(each)));
    if (emptyLines > 0) {
      err.println(
          "Skipped as empty: line "
              + firstEmptyLines
              + (emptyLines > NAMED_EMPTY_LINES
                  ? " and " + (emptyLines - NAMED_EMPTY_LINES) + " more"
                  : ""));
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
          } else if (buffer[i] == UNDECODED && !Character.isHighSurrogate(previous)) {
            throw invalid(
                "line "
                    + line
                    + " is not "
                    + charset
                    + ": name the encoding of the file, such as "
                    + FileEncodings.choices(path));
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

  /// Reports a doubt about the whole file.
  void warn(String text) {
    err.println("warning: " + text);
  }

  boolean hasQuotes() {
    return !Boolean.FALSE.equals(options.quotes);
  }

  /// Returns the text without its byte order mark.
  BufferedReader open() throws IOException {
    var decoder =
        charset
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
    refused++;
    note(line, reason);
  }

  /// Reports a fact about a line that is no error.
  public void note(long line, String text) {
    err.println("line " + line + ": " + ShownText.of(text));
  }

  void skipEmpty(long line) {
    if (++emptyLines <= NAMED_EMPTY_LINES) {
      firstEmptyLines.add(Long.toString(line));
    }
  }

  /// Ends the command with an error if a row was left out.
  public void failIfRefused() {
    if (refused > 0) {
      throw invalid("rejected rows: " + refused + ". Correct them, and import the file again");
    }
  }

  static CommandFailure invalid(String message) {
    return new CommandFailure(ExitCode.INVALID_INPUT, ShownText.of(message));
  }

  @Override
  public void close() throws IOException {
    if (copied) {
      Files.deleteIfExists(path);
    }
  }
}
