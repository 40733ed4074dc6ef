package io.concordkv.cli.transfer;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.CsvOutput;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ProgressBar;
import io.concordkv.cli.print.ShownText;
import io.concordkv.cli.rows.RowFields;
import io.concordkv.cli.rows.RowOptions;
import io.concordkv.cli.text.ByteText;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Prints the pairs below a prefix as rows.
@Command(
    name = "export",
    description = "Print all keys, or those with a prefix, as JSON Lines or CSV: [PREFIX]")
public final class ExportCommand extends ClientCommand {
  @Parameters(arity = "0..1", paramLabel = "PREFIX")
  private String prefix = "";

  @Option(
      names = "--format",
      paramLabel = "jsonl|csv",
      description = "default: jsonl, which keeps every byte")
  private RowOptions.@Nullable Format chosen;

  @Option(
      names = "--fields",
      split = ",",
      paramLabel = "PATH",
      description = "print CSV with these fields of JSON values")
  private List<String> fields = List.of();

  @Option(names = "--snapshot", description = "read all shards as of one point in time")
  private boolean snapshot;

  @Override
  public void run() {
    if (!wantsCsv()) {
      refuse(OutputFormat.TABLE, OutputFormat.FIELDS, OutputFormat.PROTOBUF);
    }
    if (chosen == RowOptions.Format.JSONL && !fields.isEmpty()) {
      throw badArguments("--fields prints CSV: omit --format=jsonl");
    }
    var range = PrefixRange.of(ByteText.encode(prefix));
    var pairs =
        snapshot ? client().kv().scanSnapshot(range) : client().kv().scan(range.key(), range.end());
    var csv =
        wantsCsv() || chosen == RowOptions.Format.CSV || !fields.isEmpty()
            ? new CsvOutput(out())
            : null;
    if (csv != null) {
      csv.row(
          Stream.concat(
                  Stream.of(PairRow.KEY),
                  fields.isEmpty() ? Stream.of(PairRow.VALUE) : fields.stream())
              .toList());
    }
    var progress = new ProgressBar(session().err(), "keys");
    long all =
        client()
            .kv()
            .range(
                RangeRequest.newBuilder()
                    .setKey(range.key())
                    .setRangeEnd(range.end())
                    .setCountOnly(true)
                    .build())
            .getCount();
    long done = 0;
    long leased = 0;
    var firstLeased = ByteString.EMPTY;
    for (var pair : pairs) {
      if (pair.getLease() != 0 && leased++ == 0) {
        firstLeased = pair.getKey();
      }
      if (csv == null) {
        out().foreignLine(PairRow.exported(pair.getKey(), pair.getValue(), pair.getLease() != 0));
      } else {
        csv.row(cells(pair.getKey(), pair.getValue()));
      }
      if (!out().isTerminal()) {
        progress.show(Math.min(++done, all), all);
      }
    }
    progress.end();
    if (!snapshot && pairs.cursor().size() > 1) {
      session()
          .err()
          .println(
              "warning: each shard was read at a different time, so the export can contain part of a transaction: use --snapshot for a consistent one");
    }
    if (leased > 0) {
      session()
          .err()
          .println(
              "warning: keys with a lease: %d, such as %s. After an import they never expire: remove locks and sessions from the file"
                  .formatted(leased, ShownText.of(ByteText.decode(firstLeased.toByteArray()))));
    }
  }

  private List<@Nullable Object> cells(ByteString key, ByteString value) {
    if (!key.isValidUtf8() || (fields.isEmpty() && !value.isValidUtf8())) {
      throw new CommandFailure(
          ExitCode.INVALID_INPUT,
          "the key-value pair "
              + ShownText.of(ByteText.decode(key.toByteArray()))
              + " is not text: use --format=jsonl");
    }
    var cells = new ArrayList<@Nullable Object>();
    cells.add(key.toStringUtf8());
    if (fields.isEmpty()) {
      cells.add(value.toStringUtf8());
      return cells;
    }
    var object = PairRow.object(value);
    for (var path : fields) {
      var field = object == null ? null : RowFields.find(object, path);
      cells.add(
          field == null ? null : field.isNumber() ? field.numberValue() : RowFields.text(field));
    }
    return cells;
  }
}
