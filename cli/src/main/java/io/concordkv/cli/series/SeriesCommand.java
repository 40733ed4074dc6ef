package io.concordkv.cli.series;

import io.concordkv.base.text.Periods;
import io.concordkv.cli.keyspace.TenantOptions;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.proto.v1.AppendSeriesRequest;
import io.concordkv.proto.v1.CreateSeriesRequest;
import io.concordkv.proto.v1.DeleteSeriesResponse;
import io.concordkv.proto.v1.SeriesKeyspace;
import io.concordkv.proto.v1.SeriesPoints;
import io.concordkv.proto.v1.SeriesSettings;
import io.concordkv.series.points.SelectorText;
import io.concordkv.series.points.SeriesName;
import java.time.ZoneOffset;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Creates keyspaces for series, and appends, lists and deletes series.
@Command(
    name = "series",
    description = "Store and read time series",
    subcommands = {
      SeriesCommand.Create.class,
      SeriesCommand.Alter.class,
      SeriesCommand.Append.class,
      SeriesImportCommand.class,
      SeriesRangeCommand.class,
      SeriesCommand.ListAll.class,
      SeriesCommand.Delete.class
    })
public final class SeriesCommand {
  abstract static class WithSettings extends OfSeries {
    @Option(
        names = "--retention",
        paramLabel = "DURATION",
        description = "the age at which points are deleted, such as 30d; 0: never")
    private @Nullable String retention;

    @Option(
        names = "--pack-after",
        paramLabel = "DURATION",
        description = "pack appends and delete the history of keys after this time; default: 5m")
    private @Nullable String packAfter;

    SeriesSettings settings() {
      var settings = SeriesSettings.newBuilder();
      if (retention != null) {
        settings.setRetentionMillis(SeriesTimes.duration("--retention", retention));
      }
      if (packAfter != null) {
        settings.setPackAfterMillis(SeriesTimes.duration("--pack-after", packAfter));
      }
      return settings.build();
    }
  }

  private static String describe(SeriesKeyspace keyspace) {
    long retention = keyspace.getSettings().getRetentionMillis();
    return "Keyspace "
        + keyspace.getName()
        + " keeps points "
        + (retention == 0 ? "forever" : "for " + Periods.format(retention))
        + (keyspace.getShards() > 1 ? ", in " + keyspace.getShards() + " shards" : "");
  }

  @Command(name = "create", description = "Create a keyspace for series: KEYSPACE")
  static final class Create extends WithSettings {
    @Option(names = "--shards", paramLabel = "N", description = "divide the series over N shards")
    private int shards;

    @Option(
        names = "--partitions",
        paramLabel = "N",
        description =
            "maximum number of shards for the series; default: 4 for each shard, at least 16")
    private @Nullable Integer partitions;

    @Mixin private final TenantOptions tenant = new TenantOptions();

    @Override
    public void run() {
      var name = arguments(1, 1, "KEYSPACE").getFirst();
      var request =
          CreateSeriesRequest.newBuilder().setName(name).setSettings(settings()).setShards(shards);
      if (partitions != null) {
        request.getSettingsBuilder().setPartitions(partitions);
      }
      var created = SeriesKeyspace.newBuilder();
      var _ =
          tenant.create(
              session(),
              this::cluster,
              name,
              shards > 0,
              () -> {
                created.mergeFrom(ofDefault().create(request.build()));
                return cluster().keyspaces().describe(name);
              });
      print(created.build(), describe(created.build()));
    }
  }

  @Command(name = "alter", description = "Change the settings of a keyspace for series: KEYSPACE")
  static final class Alter extends WithSettings {
    @Override
    public void run() {
      var altered = ofDefault().alter(arguments(1, 1, "KEYSPACE").getFirst(), settings());
      print(altered, describe(altered));
    }
  }

  @Command(name = "append", description = "Store a point: KEYSPACE SERIES VALUE")
  static final class Append extends OfSeries {
    @Option(
        names = "--time",
        paramLabel = "TIME",
        description = "such as -5m or 2026-01-31T12:00:00Z; default: now")
    private String time = "now";

    @Override
    public void run() {
      var words = arguments(3, 3, "KEYSPACE SERIES VALUE");
      var value = words.getLast().strip();
      if (!isNumber(value)) {
        throw badArguments(value + " is not a number such as 21.5");
      } else if (isOutOfRange(value)) {
        throw badArguments(value + " is out of the range of a double");
      }
      if (isRounded(value)) {
        session()
            .err()
            .printf("warning: %s is rounded. A series keeps integers exactly up to 2^53%n", value);
      }
      long millis = SeriesTimes.time("--time", time, ZoneOffset.UTC);
      if (SeriesTimes.isTruncated(time, millis)) {
        session()
            .err()
            .printf("warning: %s is truncated. A series keeps one point per millisecond%n", time);
      }
      var point =
          SelectorText.series(words.get(1))
              .message()
              .addTimes(millis)
              .addValues(Double.parseDouble(value));
      var answer =
          series()
              .append(
                  AppendSeriesRequest.newBuilder().addSeries(point).setSkipExpired(true).build());
      failIfExpired(answer.getExpired());
      print(answer, "OK");
    }
  }

  @Command(
      name = "list",
      description = "List the keyspaces for series, or the series of one: [KEYSPACE [SELECTOR]]")
  static final class ListAll extends OfSeries {
    @Override
    public void run() {
      refuse(OutputFormat.TABLE, OutputFormat.FIELDS, OutputFormat.PROTOBUF);
      var words = arguments(0, 2, "[KEYSPACE [SELECTOR]]");
      if (words.isEmpty()) {
        ofDefault().keyspaces().forEach(each -> print(each, describe(each)));
        return;
      }
      var sorted = new TreeMap<String, SeriesPoints>();
      series()
          .list(words.size() == 2 ? words.getLast() : "")
          .forEach(each -> sorted.put(SelectorText.of(SeriesName.of(each)), each));
      sorted.forEach((text, each) -> print(each, text));
    }
  }

  @Command(
      name = "delete",
      aliases = "del",
      description = "Delete series with all their points: KEYSPACE SELECTOR")
  static final class Delete extends OfSeries {
    @Override
    public void run() {
      var selector = arguments(2, 2, "KEYSPACE SELECTOR").getLast();
      long deleted = series().delete(selector);
      print(
          DeleteSeriesResponse.newBuilder().setDeleted(deleted).build(),
          "Series deleted: " + deleted);
    }
  }
}
