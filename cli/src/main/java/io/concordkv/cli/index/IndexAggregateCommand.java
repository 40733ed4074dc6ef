package io.concordkv.cli.index;

import io.concordkv.base.text.ZoneNames;
import io.concordkv.cli.print.CsvOutput;
import io.concordkv.client.index.IndexAggregation;
import io.concordkv.proto.v1.AggregateRequest;
import io.concordkv.proto.v1.AggregateRow;
import io.concordkv.proto.v1.FieldGrouping;
import io.concordkv.proto.v1.GroupMeasure;
import io.concordkv.proto.v1.IndexField;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Prints numbers for the groups of the keys that match a query.
@Command(
    name = "aggregate",
    description = "Group matching keys, and compute numbers for each group; also -w csv")
final class IndexAggregateCommand extends OfIndexQuery {
  private static final List<String> UNITS =
      List.of("minute", "hour", "day", "week", "month", "quarter", "year");

  @Option(
      names = "--group-by",
      paramLabel = "FIELD[:STEP]",
      description = "STEP is a number, or minute, hour, day, week, month, quarter, year")
  List<String> groupings = new ArrayList<>();

  @Option(names = "--count", description = "the number of keys; the default")
  boolean count;

  @Option(names = "--sum", paramLabel = "FIELD", description = "the sum")
  List<String> sums = new ArrayList<>();

  @Option(names = "--min", paramLabel = "FIELD", description = "the smallest value")
  List<String> minima = new ArrayList<>();

  @Option(names = "--max", paramLabel = "FIELD", description = "the largest value")
  List<String> maxima = new ArrayList<>();

  @Option(names = "--avg", paramLabel = "FIELD", description = "the average")
  List<String> averages = new ArrayList<>();

  @Option(
      names = "--percentile",
      paramLabel = "FIELD:50,95",
      description = "percentiles, within 1 %%")
  List<String> percentiles = new ArrayList<>();

  @Option(
      names = "--order",
      paramLabel = "MEASURE[:desc]",
      description = "order by a column, such as count or avg(price)")
  String order = "";

  @Option(names = "--limit", description = "the number of rows; all by default")
  int limit;

  @Option(
      names = "--skip-invalid",
      description = "treat values that could not be indexed as absent")
  boolean skipsInvalid;

  @Override
  public void run() {
    var printer = queryPrinter();
    if (limit < 0) {
      throw badArguments("--limit cannot be negative");
    }
    var request =
        AggregateRequest.newBuilder()
            .setQuery(query())
            .setLimit(limit)
            .setSkipInvalid(skipsInvalid);
    groupings.forEach(
        list -> QuerySyntax.list(list).forEach(each -> request.addBy(grouping(each))));
    inTypedOrder(
        List.of("count", "sum", "min", "max", "avg", "percentile"),
        (function, value) ->
            request.addAllMeasures(measures(GroupMeasure.Function.valueOf(function), value)));
    if (request.getMeasuresCount() == 0) {
      request.addMeasures(GroupMeasure.getDefaultInstance());
    }
    var titles = request.getMeasuresList().stream().map(IndexAggregateCommand::title).toList();
    var answer =
        index().aggregate(new IndexAggregation(request.setOrderBy(orderBy(titles)).build()));
    printer.print(
        answer,
        () -> {
          var shownZone = ZoneNames.find(zone).orElse(ZoneOffset.UTC);
          var types = new HashMap<String, IndexField.Type>();
          declaredFields().stream()
              .filter(each -> each.getType() != IndexField.Type.TEXT)
              .forEach(each -> types.put(each.getPath(), each.getType()));
          printer.beginRows(
              Stream.concat(
                      request.getByList().stream().map(FieldGrouping::getField), titles.stream())
                  .toList());
          answer.getRowsList().forEach(row -> printer.row(cells(request, types, row, shownZone)));
          printer.endRows();
        });
  }

  private FieldGrouping grouping(String text) {
    var parts = QuerySyntax.suffixed(text);
    var step = parts.suffix().toLowerCase(Locale.ROOT);
    var grouping = FieldGrouping.newBuilder().setField(parts.field()).setTimeZone(zone);
    if (!step.isEmpty() && isDeclared(text.strip())) {
      grouping.setField(text.strip());
    } else if (UNITS.contains(step)) {
      grouping.setUnit(FieldGrouping.Unit.valueOf(step.toUpperCase(Locale.ROOT)));
    } else if (step.matches("[\\d.]+")) {
      grouping.setInterval(QuerySyntax.number(step));
    } else if (!step.isEmpty()) {
      throw QuerySyntax.bad(step, "a positive number, or one of " + String.join(", ", UNITS));
    }
    return grouping.build();
  }

  private boolean isDeclared(String path) {
    return declaredFields().stream().anyMatch(each -> each.getPath().equals(path));
  }

  private static List<GroupMeasure> measures(GroupMeasure.Function function, String text) {
    var measure = GroupMeasure.newBuilder().setFunction(function);
    if (function == GroupMeasure.Function.COUNT) {
      return List.of(measure.build());
    }
    if (function != GroupMeasure.Function.PERCENTILE) {
      return QuerySyntax.list(text).stream().map(field -> measure.setField(field).build()).toList();
    }
    var parts = QuerySyntax.suffixed(text);
    if (parts.suffix().isEmpty()) {
      throw QuerySyntax.bad(text, "FIELD:PERCENT, such as price:95");
    }
    measure.setField(parts.field());
    return QuerySyntax.list(parts.suffix()).stream()
        .map(each ->
            measure.setPercent(QuerySyntax.number(each.replaceAll("^[pP]|\\s*%$", ""))).build())
        .toList();
  }

  private static String title(GroupMeasure measure) {
    var function =
        measure.getFunction() == GroupMeasure.Function.PERCENTILE
            ? "p" + CsvOutput.number(measure.getPercent())
            : measure.getFunction().name().toLowerCase(Locale.ROOT);
    return measure.getField().isEmpty() ? function : function + "(" + measure.getField() + ")";
  }

  private int orderBy(List<String> titles) {
    if (order.isEmpty()) {
      return 0;
    }
    var wanted = QuerySyntax.order(order);
    for (int i = 0; i < titles.size(); i++) {
      if (titles.get(i).matches("(?i)" + Pattern.quote(wanted.getField()) + "(\\(.*)?")) {
        return wanted.getDescending() ? -(i + 1) : i + 1;
      }
    }
    throw QuerySyntax.bad(order, "one of the measures " + String.join(", ", titles));
  }

  private static List<@Nullable Object> cells(
      AggregateRequest.Builder request,
      Map<String, IndexField.Type> types,
      AggregateRow row,
      ZoneId zone) {
    var cells = new ArrayList<@Nullable Object>();
    for (int i = 0; i < row.getGroupCount(); i++) {
      var group = row.getGroup(i);
      boolean number = types.get(request.getBy(i).getField()) == IndexField.Type.NUMBER;
      cells.add(
          group.getMissing()
              ? null
              : number ? QueryPrinter.number(group.getText()) : group.getText());
    }
    for (int i = 0; i < row.getValuesCount(); i++) {
      double value = row.getValues(i);
      var measure = request.getMeasures(i);
      boolean time =
          types.get(measure.getField()) == IndexField.Type.TIME
              && measure.getFunction() != GroupMeasure.Function.SUM;
      cells.add(
          Double.isNaN(value)
              ? null
              : time
                  ? time(Instant.ofEpochMilli((long) value), zone)
                  : row.containsExact(i)
                      ? new BigDecimal(row.getExactOrThrow(i))
                      : Double.valueOf(value));
    }
    return cells;
  }

  private static String time(Instant instant, ZoneId zone) {
    return zone.equals(ZoneOffset.UTC)
        ? instant.toString()
        : DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(instant.atZone(zone));
  }
}
