package io.concordkv.cli.index;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.rows.RowFields;
import io.concordkv.client.ClientException;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.v1.CreateIndexResponse;
import io.concordkv.proto.v1.DropIndexResponse;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.proto.v1.ListIndexesResponse;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.core.JacksonException;

/// Declares and queries indexes.
@Command(
    name = "index",
    description = "Manage and query indexes: full-text search, geo queries and aggregations",
    subcommands = {
      IndexCommand.Create.class,
      IndexSearchCommand.class,
      IndexAggregateCommand.class,
      IndexCommand.ListAll.class,
      IndexCommand.Describe.class,
      IndexCommand.Rebuild.class,
      IndexCommand.Drop.class
    })
public final class IndexCommand {
  @Command(
      name = "create",
      description = "Declare an index, and wait until it is ready",
      footer =
          "%nA PATH leads into a JSON value, as address.city; $ is the whole value. Commas separate several.")
  static final class Create extends OfIndex {
    /// The number of keys that show whether a colon belongs to the name of a field.
    private static final int SAMPLE_KEYS = 1000;

    @Option(names = "--prefix", description = "index only the keys with this prefix")
    String prefix = "";

    @Option(names = "--text", paramLabel = "PATH[:LANGUAGE]", description = "words to search for")
    List<String> texts = new ArrayList<>();

    @Option(
        names = "--keyword",
        paramLabel = "PATH",
        description = "a value that is compared as a whole")
    List<String> keywords = new ArrayList<>();

    @Option(names = "--number", paramLabel = "PATH", description = "a number")
    List<String> numbers = new ArrayList<>();

    @Option(
        names = "--time",
        paramLabel = "PATH",
        description = "RFC 3339, a date, or milliseconds since 1970")
    List<String> times = new ArrayList<>();

    @Option(
        names = "--geo",
        paramLabel = "PATH",
        description = "an object with lat and lon, [lon,lat], or a GeoJSON point")
    List<String> places = new ArrayList<>();

    @Option(names = "--no-wait", description = "return while the members build the index")
    boolean noWait;

    @Override
    public void run() {
      var fields = new ArrayList<IndexField>();
      inTypedOrder(
          List.of("text", "keyword", "number", "time", "geo"),
          (type, paths) ->
              QuerySyntax.list(paths)
                  .forEach(path -> fields.add(field(IndexField.Type.valueOf(type), path))));
      if (fields.isEmpty()) {
        throw badArguments("an index needs a field, such as --text=about or --number=price");
      }
      var printer = queryPrinter();
      declare(fields);
      if (noWait) {
        printer.done(CreateIndexResponse.getDefaultInstance(), "Index " + name + " is declared");
      } else {
        awaitReady();
      }
    }

    private void declare(List<IndexField> fields) {
      try {
        index().declare(ByteText.encode(prefix), fields);
      } catch (ClientException.Rejected e) {
        if (!String.valueOf(e.getMessage()).contains("cannot have the language")) {
          throw e;
        }
        throw new CommandFailure(
            ExitCode.ERROR,
            e.getMessage()
                + ". If the colon belongs to the field, add another one, as in --text=name:en:");
      }
    }

    /// Whether one of the first keys has a field with this name, such as `name:en`.
    private boolean isStoredField(String path) {
      var range = PrefixRange.of(ByteText.encode(prefix));
      return client().kv().scan(range.key(), range.end()).stream()
          .limit(SAMPLE_KEYS)
          .anyMatch(pair -> {
            try {
              return RowFields.find(RowFields.JSON.readTree(pair.getValue().toStringUtf8()), path)
                  != null;
            } catch (JacksonException _) {
              return false;
            }
          });
    }

    private IndexField field(IndexField.Type type, String path) {
      var parts =
          type == IndexField.Type.TEXT && path.contains(":") && !isStoredField(path)
              ? QuerySyntax.suffixed(path)
              : new QuerySyntax.Suffixed(path, "");
      return IndexField.newBuilder()
          .setType(type)
          .setPath(parts.field())
          .setLanguage(parts.suffix())
          .build();
    }
  }

  @Command(name = "list", description = "List the indexes of the keyspace")
  static final class ListAll extends ClientCommand {
    @Override
    public void run() {
      new QueryPrinter(out(), wantsCsv() ? null : format())
          .indexes(ListIndexesResponse.newBuilder().addAllIndexes(client().indexes()).build());
    }
  }

  @Command(name = "describe", description = "Print the fields and the status of an index")
  static final class Describe extends OfIndex {
    @Override
    public void run() {
      queryPrinter().description(index().describe());
    }
  }

  @Command(
      name = "rebuild",
      description = "Build an index again on all members; queries fail meanwhile")
  static final class Rebuild extends OfIndex {
    @Override
    public void run() {
      index().rebuild();
      awaitReady();
    }
  }

  @Command(name = "drop", description = "Delete an index; the keys stay")
  static final class Drop extends OfIndex {
    @Override
    public void run() {
      var printer = queryPrinter();
      index().drop();
      printer.done(DropIndexResponse.getDefaultInstance(), "Index " + name + " dropped");
    }
  }
}
