package io.concordkv.cli.transfer;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.rows.RefusedRow;
import io.concordkv.cli.rows.RowFile;
import io.concordkv.cli.rows.RowOptions;
import io.concordkv.cli.text.ByteText;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/// Stores the rows of a file as pairs.
@Command(
    name = "import",
    description = "Store each row of a CSV, JSON Lines or GeoJSON file: FILE [TEMPLATE]")
public final class ImportCommand extends ClientCommand {
  /// Limit of the memory that finds repeated keys.
  private static final long MAX_SEEN_BYTES = Runtime.getRuntime().maxMemory() / 4;

  private static final int SEEN_KEY_BYTES = 128;
  private static final int MAX_IGNORED_FIELDS = 100;

  @Parameters(
      arity = "0..*",
      paramLabel = "FILE [TEMPLATE]",
      description =
          "the file, or - for standard input; the key, with {field} or {#} for the number of the row")
  private List<String> arguments = List.of();

  @Option(names = "--value", paramLabel = "FIELD", description = "store only this field, as it is")
  private @Nullable String valueField;

  @Option(names = "--dry-run", description = "print the key-value pairs without storing them")
  private boolean dryRun;

  @Option(
      names = "--last-wins",
      description = "let a row overwrite an earlier one with the same key; default: reject it")
  private boolean lastWins;

  @Option(
      names = "--base64",
      paramLabel = "none|values|all",
      description =
          "decode the field value, or key and value; default: in exports of etcdctl, Consul and the console")
  private Base64Fields.@Nullable Choice base64;

  @Mixin private final RowOptions rows = new RowOptions();

  private interface PairReceiver {
    void accept(long line, ByteString key, ByteString value, boolean repeated);
  }

  @Override
  public void run() throws IOException {
    if (arguments.isEmpty() || arguments.size() > 2) {
      throw badArguments(
          "import needs a file and the template of the keys, as in: concord import shops.csv 'shop/{id}'");
    }
    var template = arguments.size() == 2 ? new KeyTemplate(arguments.getLast()) : null;
    try (var file = new RowFile(arguments.getFirst(), rows, session())) {
      if (dryRun) {
        read(file, template, (_, key, value, _) -> out().line(PairRow.row(key, value).toString()));
      } else {
        var batches = new PairBatches(client().kv(), file);
        try {
          read(file, template, batches::add);
          batches.flush();
        } finally {
          out().line("Rows imported: " + batches.written()).flush();
        }
      }
      file.failIfRefused();
    }
  }

  private void read(RowFile file, @Nullable KeyTemplate template, PairReceiver receiver)
      throws IOException {
    var value = valueField == null && template == null ? PairRow.VALUE : valueField;
    var exact =
        Stream.of(template == null ? PairRow.KEY : null, value).filter(Objects::nonNull).toList();
    var needed =
        template == null
            ? exact
            : Stream.concat(template.fields().stream(), exact.stream()).toList();
    var seen = new HashMap<ByteString, Long>();
    var seenBytes = new AtomicLong();
    var ignored = new HashSet<String>();
    var warned = new HashSet<String>();
    var encoded = new Base64Fields(file, needed, exact, base64, session().err());
    var totals = new TotalsRow();
    file.readRows(
        needed,
        exact,
        (line, read) -> {
          var origin = ExportOrigin.of(read.source(), file.inDump());
          var both = encoded.decode(read, origin);
          var row = both.value();
          if (origin == ExportOrigin.UNKNOWN) {
            totals.add(line, row);
          }
          Consumer<String> warn =
              text -> {
                if (warned.add(text)) {
                  file.note(line, "warning: " + text);
                }
              };
          if (template == null) {
            checkPair(file, line, row, origin, ignored);
          }
          var key =
              template == null
                  ? PairRow.bytes(row, PairRow.KEY)
                  : ByteText.encode(template.key(both.source(), file.rows(), warn));
          var stored =
              value == null
                  ? ByteString.copyFromUtf8(PairRow.unicode(row.toString()))
                  : PairRow.bytes(row, value);
          var earlier = seen.get(key);
          if (earlier != null && !lastWins) {
            throw new RefusedRow(
                "line %d has the same key %.100s; add a field to the template, or --last-wins"
                    .formatted(earlier, key.toStringUtf8()));
          }
          if (earlier != null) {
            file.note(
                earlier,
                "replaced by line %d, which has the same key %.100s"
                    .formatted(line, key.toStringUtf8()));
          }
          if (earlier != null
              || seenBytes.addAndGet(SEEN_KEY_BYTES + key.size()) < MAX_SEEN_BYTES) {
            seen.put(key, line);
          }
          receiver.accept(line, key, stored, earlier != null);
        });
    totals.report(file);
    if (seenBytes.get() >= MAX_SEEN_BYTES) {
      session()
          .err()
          .println("warning: only the first " + seen.size() + " keys were checked for repetitions");
    }
  }

  /// Reports the parts of a row that an import without a template loses.
  ///
  /// @param ignored the fields that are reported already
  private void checkPair(
      RowFile file, long line, JsonNode row, ExportOrigin origin, Set<String> ignored) {
    if (file.rows() == 1 && !PairRow.hasKey(row)) {
      throw badArguments(
          "the rows have no field key: add the template of the keys, such as 'shop/{id}'");
    }
    if (origin.hadLease(row)) {
      file.note(
          line,
          "warning: the key %.100s had a lease, and now never expires"
              .formatted(PairRow.bytes(row, PairRow.KEY).toStringUtf8()));
    }
    for (var name : row.propertyNames()) {
      if (valueField == null
          && !PairRow.isField(name)
          && !origin.isMetadata(row, name)
          && ignored.size() < MAX_IGNORED_FIELDS
          && ignored.add(name)) {
        file.note(
            line,
            "warning: the field %.100s is not stored; the template '{key}' stores whole rows"
                .formatted(name));
      }
    }
  }
}
