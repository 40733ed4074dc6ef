package io.concordkv.cli.transfer;

import com.google.protobuf.ByteString;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.rows.FileRow;
import io.concordkv.cli.rows.RefusedRow;
import io.concordkv.cli.rows.RepeatedItems;
import io.concordkv.cli.rows.RowFields;
import io.concordkv.cli.rows.RowFile;
import io.concordkv.member.text.ByteText;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/// Turns the rows of a file into key-value pairs. [#check] stops at each doubt, so [#read] has
/// none.
final class PairReader {
  /// The options of an import that decide what a row means.
  ///
  /// @param template the template of the keys, or null if the rows are key-value pairs
  /// @param valueField the field to store, or null for the default
  record Choices(
      @Nullable KeyTemplate template,
      @Nullable String valueField,
      Base64Fields.@Nullable Choice base64,
      TotalsRow.@Nullable Choice totals,
      LeasePolicy leased,
      boolean lastWins,
      boolean partial) {}

  private static final int SEEN_KEY_BYTES = 144;

  /// The servers grant at most 9,000,000,000 seconds.
  private static final Pattern TTL = Pattern.compile("([1-9]\\d{0,8}|[1-8]\\d{9}|90{9})(\\.0)?");

  private final RowFile file;
  private final Choices choices;

  /// The field to store, or null for the whole row.
  private final @Nullable String valueField;

  private final Base64Fields encoded;
  private final RepeatedItems<ByteString> repeated;

  private long skipped;

  PairReader(RowFile file, Choices choices, PrintStream err) throws IOException {
    this.file = file;
    this.choices = choices;
    var template = choices.template;
    valueField =
        choices.valueField == null && template == null ? PairRow.VALUE : choices.valueField;
    boolean storesValues = valueField != null && RowFields.same(valueField, PairRow.VALUE);
    if (template != null && !storesValues && !(choices.leased instanceof LeasePolicy.Restore)) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "--leased applies only to exported keys and their values. Add --value=value, or remove it");
    }
    var stored =
        Stream.concat(
                template == null ? Stream.of(PairRow.KEY) : Stream.empty(),
                Stream.ofNullable(valueField))
            .toList();
    file.analyze(
        concat(template == null ? List.of() : template.fields(), stored),
        concat(stored, valueField == null ? List.of() : List.of(PairRow.TTL, PairRow.LEASE)),
        List.of());
    if (choices.partial && file.isCsv()) {
      throw RowFile.invalid("--partial applies only to JSON, but the file is CSV");
    }
    encoded = new Base64Fields(file, choices.base64, err);
    repeated =
        new RepeatedItems<>(
            RepeatedItems.MAX_BYTES,
            key -> SEEN_KEY_BYTES + key.size(),
            choices.lastWins,
            key ->
                "key %.100s. Add a field to the template, or --last-wins"
                    .formatted(key.toStringUtf8()));
  }

  private static List<String> concat(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  /// Reads the whole file, and stops the import at the first doubt.
  void check() throws IOException {
    if (choices.totals == TotalsRow.Choice.SKIP) {
      var totals = new TotalsRow();
      file.check((line, row) -> observe(totals, line, row));
      file.skipTotalsRow(totals.rowToSkip(file.outerUntypedRows()));
    }
    repeated.find(() -> {
      var totals = new TotalsRow();
      file.check((line, row) -> {
        if (choices.totals == null) {
          observe(totals, line, row);
        }
        var pair = pair(line, row);
        if (pair != null) {
          repeated.add(line, pair.key());
        }
      });
      if (choices.totals == null) {
        totals.stopIfFound(file.outerUntypedRows());
      }
    });
    file.requireClearTypes();
    if (file.isPartial() && !choices.partial) {
      throw RowFile.invalid(
          "the export is incomplete, since it has \"more\":true. Repeat it without --limit, or add --partial to import this part");
    }
  }

  /// Key-value pairs have no totals row, even if one value is the sum of the others.
  private void observe(TotalsRow totals, long line, FileRow row) {
    if (!isPair(row.source())) {
      totals.add(line, file.rows(), row.value());
    }
  }

  /// Passes the pairs to `receiver`, each key once.
  void read(Consumer<ImportedPair> receiver) throws IOException {
    file.read((line, row) -> {
      var pair = pair(line, row);
      if (pair == null) {
        skipped++;
      } else if (repeated.nextIsSuperseded()) {
        file.note(
            line,
            "skipped, since a later row has the same key %.100s"
                .formatted(pair.key().toStringUtf8()));
      } else {
        receiver.accept(pair);
      }
    });
  }

  /// The number of keys that `--leased=skip` has left out in [#read].
  long skipped() {
    return skipped;
  }

  /// Whether the import stores the value of a key-value pair, perhaps under another key.
  private boolean isPair(JsonNode row) {
    return choices.template == null
        || (valueField != null && RowFields.same(valueField, PairRow.VALUE) && PairRow.hasKey(row));
  }

  /// Returns null for a row that `--leased=skip` leaves out.
  private @Nullable ImportedPair pair(long line, FileRow read) {
    var origin = ExportOrigin.of(read.source(), file.inDump());
    var both = encoded.decode(read, origin);
    var row = both.value();
    var template = choices.template;
    var leaseId = isPair(read.source()) ? origin.lease(read.source()) : null;
    if (template == null) {
      checkFields(line, row, origin, leaseId != null);
    }
    var key =
        template == null
            ? PairRow.bytes(row, PairRow.KEY)
            : ByteText.encode(template.key(both.source(), file.rows(), line));
    var value =
        valueField == null
            ? ByteString.copyFromUtf8(PairRow.unicode(row.toString()))
            : PairRow.bytes(row, valueField);
    if (leaseId == null) {
      return new ImportedPair(line, key, value, null);
    }
    return switch (choices.leased) {
      case LeasePolicy.Skip _ -> null;
      case LeasePolicy.Permanent _ -> new ImportedPair(line, key, value, null);
      case LeasePolicy.Expire(long ttlSeconds) ->
          new ImportedPair(line, key, value, new RowLease(leaseId, ttlSeconds));
      case LeasePolicy.Restore _ ->
          new ImportedPair(line, key, value, new RowLease(leaseId, ttlSeconds(line, key, row)));
    };
  }

  private static long ttlSeconds(long line, ByteString key, JsonNode row) {
    var text = ExportOrigin.text(row, PairRow.TTL).strip();
    if (text.isEmpty()) {
      throw RowFile.doubt(
          line,
          "the key %.100s had a lease, but the file has no TTL for it. Add --leased=skip, --leased=permanent, or a TTL as in --leased=60s"
              .formatted(key.toStringUtf8()));
    }
    var ttl = TTL.matcher(text);
    if (!ttl.matches()) {
      throw new RefusedRow("the ttl %.60s is not 1 to 9,000,000,000 seconds".formatted(text));
    }
    return Long.parseLong(ttl.group(1));
  }

  /// Stops an import without a template if it would lose a field of the row.
  private void checkFields(long line, JsonNode row, ExportOrigin origin, boolean leased) {
    if (file.rows() == 1 && !PairRow.hasKey(row)) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "the rows have no field key: add the template of the keys, such as 'shop/{id}'");
    } else if (choices.valueField != null || !PairRow.hasKey(row)) {
      return;
    }
    for (var name : row.propertyNames()) {
      if (!PairRow.isField(name)
          && !origin.isMetadata(row, name)
          && !(leased && RowFields.same(name, PairRow.TTL))
          && !ExportOrigin.text(row, name).isBlank()) {
        throw RowFile.doubt(
            line,
            "the field %.100s would be lost. Add the template '{key}' to store whole rows, or --value=value to store only the values"
                .formatted(name));
      }
    }
  }
}
