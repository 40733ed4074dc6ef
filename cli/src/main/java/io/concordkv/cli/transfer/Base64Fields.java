package io.concordkv.cli.transfer;

import com.google.protobuf.ByteString;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.rows.FileRow;
import io.concordkv.cli.rows.RefusedRow;
import io.concordkv.cli.rows.RowFields;
import io.concordkv.cli.rows.RowFile;
import java.io.IOException;
import java.io.PrintStream;
import java.util.Base64;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/// Decodes the keys and values in the exports of other programs.
///
/// The fields of a row name its [ExportOrigin], but users also decode exports themselves, and
/// ordinary words such as `true` are valid base64. So a first pass counts the encoded cells of each
/// origin. An export is decoded if they confirm it, and stops the import if they have two readings.
/// Rows of an unknown origin stay unchanged unless their keys look encoded: applications store
/// base64 values, and `concord export` writes them as they are.
final class Base64Fields {
  /// The fields in base64.
  enum Choice {
    NONE,
    VALUES,
    ALL
  }

  /// Counts the non-empty cells of one field.
  private static final class Cells {
    long total;
    long valid;

    /// Valid cells that are unlikely to be words: they have padding, or they decode to text.
    long evident;

    void add(@Nullable JsonNode field) {
      var cell = field == null ? "" : RowFields.text(field);
      if (field == null || cell.isEmpty()) {
        return;
      }
      total++;
      var bytes = field.isString() ? decode(cell) : null;
      if (bytes != null) {
        valid++;
        evident += cell.endsWith("=") || isText(bytes) ? 1 : 0;
      }
    }

    boolean allValid() {
      return valid == total;
    }

    /// A few other cells are damaged, and are rejected later.
    boolean mayBeEncoded() {
      return allValid() || 2 * evident > total;
    }

    boolean looksEncoded() {
      return evident > 0 && mayBeEncoded();
    }
  }

  private record Survey(Cells keys, Cells values) {}

  private final Map<ExportOrigin, Choice> choices = new EnumMap<>(ExportOrigin.class);

  /// Reads the file once, unless `given` decides.
  Base64Fields(RowFile file, @Nullable Choice given, PrintStream err) throws IOException {
    if (given != null) {
      Stream.of(ExportOrigin.values()).forEach(origin -> choices.put(origin, given));
      return;
    }
    var surveys = new EnumMap<ExportOrigin, Survey>(ExportOrigin.class);
    file.checkWhile(row -> {
      boolean inDump = file.inDump();
      var source = row.source();
      if (RowFields.find(source, PairRow.KEY) == null) {
        return !surveys.isEmpty() || inDump || PairRow.hasKey(source);
      }
      var survey =
          surveys.computeIfAbsent(
              ExportOrigin.of(source, inDump), _ -> new Survey(new Cells(), new Cells()));
      survey.keys.add(RowFields.find(source, PairRow.KEY));
      survey.values.add(RowFields.find(source, PairRow.VALUE));
      return true;
    });
    surveys.forEach((origin, survey) -> choices.put(origin, choose(origin, survey, err)));
  }

  private static Choice choose(ExportOrigin origin, Survey survey, PrintStream err) {
    var keys = survey.keys;
    var values = survey.values;
    boolean encodesKeys = origin != ExportOrigin.CONSUL;
    boolean possible = values.mayBeEncoded() && (!encodesKeys || keys.mayBeEncoded());
    if (origin == ExportOrigin.UNKNOWN || !possible) {
      boolean doubtful =
          origin == ExportOrigin.UNKNOWN
              ? 2 * keys.evident > keys.total && values.mayBeEncoded()
              : values.looksEncoded() || (encodesKeys && keys.looksEncoded());
      if (doubtful) {
        throw RowFile.invalid(
            "the %s look like base64, as in an export of %s. %s"
                .formatted(
                    keys.looksEncoded() ? "keys" : "values",
                    origin.program,
                    advice(keys.looksEncoded())));
      }
      return Choice.NONE;
    }
    if (origin != ExportOrigin.RESPONSE
        && values.evident + (encodesKeys ? keys.evident : 0) == 0
        && (encodesKeys || values.total > 0)) {
      throw new CommandFailure(
          ExitCode.INVALID_INPUT,
          "the rows are from %s, and could be base64 or text. %s"
              .formatted(origin.program, advice(encodesKeys)));
    }
    if (encodesKeys && values.total == 0) {
      throw new CommandFailure(
          ExitCode.INVALID_INPUT,
          "all values are empty, as in an export with --keys-only. Export again with the values, or"
              + " add --base64=all to store empty ones");
    }
    err.printf(
        "Decoding the %s from base64, as in an export of %s%n",
        encodesKeys ? "keys and values" : "values", origin.program);
    return encodesKeys ? Choice.ALL : Choice.VALUES;
  }

  private static String advice(boolean keys) {
    return "Add --base64=%s to decode them, or --base64=none to keep them"
        .formatted(keys ? "all" : "values");
  }

  /// Returns the row with decoded fields. Binary data is in the fields that [PairRow] has for it.
  FileRow decode(FileRow row, ExportOrigin origin) {
    var choice = choices.getOrDefault(origin, Choice.NONE);
    if (choice == Choice.NONE) {
      return row;
    }
    var value = (ObjectNode) row.value().deepCopy();
    var source = (ObjectNode) row.source().deepCopy();
    if (choice == Choice.ALL) {
      replace(row.source(), PairRow.KEY, value, source);
    }
    replace(row.source(), PairRow.VALUE, value, source);
    return new FileRow(value, source);
  }

  /// etcd omits an empty value, and Consul's API writes it as null.
  private static void replace(JsonNode row, String name, ObjectNode... results) {
    var bytes = decode(ExportOrigin.text(row, name));
    if (bytes == null) {
      throw new RefusedRow("the " + name + " is not base64");
    }
    for (var result : results) {
      result.remove(
          result.propertyNames().stream().filter(each -> RowFields.same(each, name)).toList());
      PairRow.put(result, name, bytes);
    }
  }

  /// Returns null unless an encoder would write exactly this text.
  private static @Nullable ByteString decode(String text) {
    if (text.length() % 4 != 0) {
      return null;
    }
    try {
      var bytes = Base64.getDecoder().decode(text);
      return Base64.getEncoder().encodeToString(bytes).equals(text)
          ? ByteString.copyFrom(bytes)
          : null;
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  private static boolean isText(ByteString bytes) {
    return bytes.isValidUtf8()
        && bytes
            .toStringUtf8()
            .chars()
            .noneMatch(each -> Character.isISOControl(each) && !Character.isWhitespace(each));
  }
}
