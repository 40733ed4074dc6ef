package io.concordkv.cli.transfer;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.CsvOutput;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ProgressBar;
import io.concordkv.cli.rows.RowFields;
import io.concordkv.cli.rows.RowOptions;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.member.print.ShownText;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Prints the pairs below a prefix as rows.
@Command(
    name = "export",
    description = "Print all keys, or those with a prefix, as JSON Lines or CSV: [PREFIX]")
public final class ExportCommand extends ClientCommand {
  /// The number of keys whose leases are looked up together.
  private static final int LOOKUP_KEYS = 32;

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
    var leases = new ExportedLeases(client().lease());
    requireFields(pairs);
    boolean leaseColumns =
        csv != null && fields.isEmpty() && pairs.stream().anyMatch(pair -> pair.getLease() != 0);
    if (csv != null) {
      var header = new ArrayList<>(List.of(PairRow.KEY));
      header.addAll(fields.isEmpty() ? List.of(PairRow.VALUE) : fields);
      header.addAll(leaseColumns ? List.of(PairRow.TTL, PairRow.LEASE) : List.of());
      csv.row(header);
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
    long ended = 0;
    var windows = pairs.stream().gather(Gatherers.windowFixed(LOOKUP_KEYS)).iterator();
    while (windows.hasNext()) {
      var window = windows.next();
      if (fields.isEmpty()) {
        leases.load(window);
      }
      for (var pair : window) {
        if (leases.hasEnded(pair)) {
          ended++;
        } else if (csv == null) {
          out().foreignLine(PairRow.exported(pair.getKey(), pair.getValue(), leases.of(pair)));
        } else {
          var cells = cells(pair.getKey(), pair.getValue());
          cells.addAll(leaseColumns ? leaseCells(leases.of(pair)) : List.of());
          csv.row(cells);
        }
      }
      done += window.size();
      if (!out().isTerminal()) {
        progress.show(Math.min(done, all), all);
      }
    }
    progress.end();
    if (!snapshot && pairs.cursor().size() > 1) {
      session()
          .err()
          .println(
              "warning: each shard was read at a different time, so the export can contain part of a transaction: use --snapshot for a consistent one");
    }
    if (ended > 0) {
      session().err().println("Keys omitted because their lease has ended: " + ended);
    }
    if (leases.wasDenied()) {
      session()
          .err()
          .println(
              "warning: this user may not read TTLs, so an import of the file needs --leased. To keep them, export as a user with a write permission");
    }
  }

  /// Fails before the first row if no key has one of the fields.
  private void requireFields(KeyScan pairs) {
    var unseen = new ArrayList<>(fields);
    boolean empty = true;
    for (var each = pairs.iterator(); !unseen.isEmpty() && each.hasNext(); empty = false) {
      var object = PairRow.object(each.next().getValue());
      unseen.removeIf(path -> object != null && RowFields.find(object, path) != null);
    }
    if (!empty && !unseen.isEmpty()) {
      throw badArguments(
          "no key has a value in the field %s. Correct it, or remove it from --fields"
              .formatted(ShownText.of(String.join(", ", unseen))));
    }
  }

  private static List<String> leaseCells(@Nullable RowLease lease) {
    return lease == null
        ? List.of("", "")
        : List.of(lease.ttlSeconds() == 0 ? "" : Long.toString(lease.ttlSeconds()), lease.id());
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
