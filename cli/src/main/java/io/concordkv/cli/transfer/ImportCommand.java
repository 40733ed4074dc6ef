package io.concordkv.cli.transfer;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.rows.RowFile;
import io.concordkv.cli.rows.RowOptions;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.internal.shard.ShardTable;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Stores the rows of a file as pairs.
@Command(
    name = "import",
    description = "Store each row of a CSV, JSON Lines or GeoJSON file: FILE [TEMPLATE]")
public final class ImportCommand extends ClientCommand {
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

  @Option(names = "--if-absent", description = "write only the keys that do not exist")
  private boolean ifAbsent;

  @Option(
      names = "--last-wins",
      description = "of several rows with the same key, store the last one; default: stop")
  private boolean lastWins;

  @Option(
      names = "--base64",
      paramLabel = "none|values|all",
      description =
          "decode the field value, or key and value; default: in exports of etcdctl, Consul and the console")
  private Base64Fields.@Nullable Choice base64;

  @Option(
      names = "--leased",
      paramLabel = "skip|permanent|TTL",
      description =
          "skip the keys that had a lease, store them without one, or give them this TTL; default: the TTL in the file")
  private @Nullable String leased;

  @Option(
      names = "--totals",
      paramLabel = "skip|keep",
      description = "how to treat a first or last row with the sums of the others; default: stop")
  private TotalsRow.@Nullable Choice totals;

  @Option(names = "--partial", description = "accept an export of etcdctl that --limit has cut")
  private boolean partial;

  @Mixin private final RowOptions rows = new RowOptions();

  @Override
  public void run() throws IOException {
    if (arguments.isEmpty() || arguments.size() > 2) {
      throw badArguments(
          "import needs a file and the template of the keys, as in: concord import shops.csv 'shop/{id}'");
    }
    var template = arguments.size() == 2 ? new KeyTemplate(arguments.getLast()) : null;
    var choices =
        new PairReader.Choices(
            template, valueField, base64, totals, LeasePolicy.parse(leased), lastWins, partial);
    try (var file = new RowFile(arguments.getFirst(), rows, session())) {
      var reader = new PairReader(file, choices, session().err());
      reader.check();
      if (dryRun) {
        print(reader);
      } else {
        store(reader, file);
      }
      file.failIfRefused();
    }
  }

  private void print(PairReader reader) throws IOException {
    reader.read(pair -> {
      var key = RangeRequest.newBuilder().setKey(pair.key()).setCountOnly(true).build();
      if (!ifAbsent || client().kv().range(key).getCount() == 0) {
        out().line(pair.json());
      }
    });
  }

  private void store(PairReader reader, RowFile file) throws IOException {
    var leases = new ImportedLeases(client().lease());
    var writer = new PairWriter(client().kv(), ifAbsent);
    var batches = new PairBatches(writer, leases, this::shards, file);
    try {
      reader.read(batches::add);
      batches.flush();
      leases.revokeUnused();
    } finally {
      out().line(writer.report(reader.skipped())).flush();
    }
  }

  /// Returns null if the user may not see the shards, or if the endpoint selects the keyspace.
  private @Nullable ShardTable shards() {
    var given = options().client(session());
    if (given.keyspace().isEmpty()) {
      return null;
    }
    try (var cluster = ConcordClient.open(given.withKeyspace("default"))) {
      var keyspace = cluster.keyspaces().describe(given.keyspace());
      return keyspace.hasPartitioning() ? new ShardTable(keyspace) : null;
    } catch (ClientException _) {
      return null;
    }
  }
}
